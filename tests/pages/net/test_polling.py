"""A customer behind a proxy that refuses WebSockets."""

import contextlib
import select
import socket
import socketserver
import threading

import pytest
from playwright.sync_api import expect

from tests.support.cluster_processes import ClusterProcesses
from tests.support.ports import free_ports

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

HOST = "127.0.0.1"
SOCKET_RETRY_MS = 60_000


class Forwarder(socketserver.BaseRequestHandler):
    """Relays one connection to the node."""

    def handle(self):
        proxy = self.server
        with contextlib.suppress(OSError), socket.create_connection((HOST, proxy.target)) as node:
            targets = {self.request: node, node: self.request}
            while True:
                source = select.select(list(targets), [], [])[0][0]
                data = source.recv(65536)
                if not data:
                    return
                if proxy.refuses and data.startswith(b"GET /websocket/"):
                    source.sendall(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n")
                    return
                targets[source].sendall(data)


@pytest.fixture
def proxy(tmp_path):
    """A proxy whose address is the `url` of a node."""
    with socketserver.ThreadingTCPServer((HOST, 0), Forwarder) as server:
        (server.target,) = free_ports(1)
        server.refuses = False
        server.url = f"http://{HOST}:{server.server_address[1]}"
        node = {"name": "n1", "http": f"{HOST}:{server.target}", "url": server.url}
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            with ClusterProcesses(tmp_path, nodes=1, own_config=lambda _, c: c | {"nodes": [node]}):
                yield server
        finally:
            server.shutdown()
            thread.join()


def test_customer_chats_by_rest_until_a_socket_works(proxy, windows):
    windows.expect_outage()
    desk = windows.desk(proxy.url)
    desk.is_connected("n1")
    proxy.refuses = True
    customer = windows.named_customer(
        proxy.url, "Polly", "Anybody there?", prepare=lambda page: page.clock.install()
    )
    expect(customer.status).to_have_text("Connected")
    file = {"name": "order.txt", "mimeType": "text/plain", "buffer": b"order 42"}
    customer.page.locator("#picker").set_input_files(file)
    customer.say("My order")
    desk.open_tab("Waiting")
    desk.select("Polly")
    expect(desk.page.locator("#log")).to_contain_text("order.txt")
    desk.say("Yes")
    customer.sees("Yes")
    expect(desk.bubble("Yes").locator(".note")).to_contain_text("Read")

    proxy.refuses = False
    with customer.page.expect_websocket():
        customer.page.clock.fast_forward(SOCKET_RETRY_MS)
    customer.say("Thanks a lot")
    desk.sees("Thanks a lot")
    desk.open_tab("Online")
    expect(desk.person("Polly")).to_be_visible()
