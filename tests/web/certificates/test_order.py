"""Failures of the authority that Pebble cannot produce."""

import base64
import http.server
import ssl
import threading
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from msgspec.structs import replace

from tests.outbound.proxy import Proxy
from tests.support.certificates import make_certificates
from tests.support.ports import free_ports
from zmqchat.config.sections.acme import Acme
from zmqchat.web.certificates import order_process, transport
from zmqchat.web.certificates.order import place_order
from zmqchat.web.certificates.order_process import OrderRequest, run_order


class RateLimiting(http.server.BaseHTTPRequestHandler):
    """An authority that refuses every request for a day, or with the status in the query."""

    def do_GET(self):
        if status := self.path.partition("?")[2]:
            self.send_error(int(status))
            return
        body = b'{"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too\\nmany"}'
        self.send_response(429)
        self.send_header("Retry-After", "86400")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture(scope="module")
def order(tmp_path_factory):
    folder = tmp_path_factory.mktemp("authority")
    make_certificates(folder)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.pem", folder / "server.key")
    with http.server.HTTPServer(("127.0.0.1", 0), RateLimiting) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        acme = Acme(directory=f"https://localhost:{server.server_port}/dir")
        yield OrderRequest(str(folder), acme, str(folder / "ca.pem"), None)
        server.shutdown()
        thread.join()


def test_a_rate_limit_gives_its_cause_and_delay(order):
    result = place_order(order)
    assert result.error.endswith("refused the order (rateLimited): too many")
    assert result.retry_after_ms == pytest.approx(86_400_000, rel=0.05)


@pytest.mark.parametrize(
    ("status", "cause"),
    [(404, "check acme.directory"), (409, "an earlier order"), (503, "busy or unavailable")],
)
def test_a_status_without_details_is_explained(order, status, cause):
    acme = Acme(directory=f"{order.acme.directory}?{status}")
    assert cause in place_order(replace(order, acme=acme)).error


def test_an_untrusted_authority_is_rejected(order):
    assert "set tls.ca" in place_order(replace(order, ca_file=None)).error


@pytest.mark.long
async def test_the_child_process_trusts_ssl_cert_file(order, monkeypatch):
    monkeypatch.setenv("SSL_CERT_FILE", order.ca_file)
    assert "rateLimited" in (await run_order(replace(order, ca_file=None))).error


async def test_a_slow_order_is_ended(order, monkeypatch):
    monkeypatch.setattr(order_process, "ORDER_TIMEOUT_S", 0)
    assert "did not finish" in (await run_order(order)).error


def test_only_a_public_authority_is_reached_through_the_proxy(order, monkeypatch):
    with_stopped_proxy = replace(order, proxy_url=f"http://127.0.0.1:{free_ports(1)[0]}")
    assert "rateLimited" in place_order(with_stopped_proxy).error
    monkeypatch.setattr(transport, "_is_internal", lambda _: False)
    assert "through outgoing_proxy" in place_order(with_stopped_proxy).error


# Runs at the child's start: no name can be resolved, as in a network that has only a proxy.
WITHOUT_DNS = """
import functools, socket
socket.getaddrinfo = functools.partial(socket.getaddrinfo, flags=socket.AI_NUMERICHOST)
"""


@pytest.mark.parametrize("suffix", ["", "_FILE"])
@pytest.mark.long
async def test_the_child_process_signs_in_at_the_proxy(order, tmp_path, monkeypatch, suffix):
    (tmp_path / "sitecustomize.py").write_text(WITHOUT_DNS)
    monkeypatch.syspath_prepend(tmp_path)
    password, file = "p@ss:/ä密", tmp_path / "password"
    file.write_text(password)
    monkeypatch.setenv(f"ZMQCHAT_PROXY_PASSWORD{suffix}", str(file) if suffix else password)
    async with Proxy(urlsplit(order.acme.directory).port).serving() as proxy:
        result = await run_order(replace(order, proxy_url=proxy.url.replace("//", "//a%40b@")))
    assert "rateLimited" in result.error
    credentials = base64.b64encode(f"a@b:{password}".encode()).decode()
    assert f"Proxy-Authorization: Basic {credentials}\r\n" in proxy.requests[0]


def test_an_account_key_is_replaced_only_if_damaged(order):
    file = Path(order.folder) / "account.key"
    file.write_text("damaged")
    place_order(order)
    key = file.read_text()
    assert "PRIVATE KEY" in key
    place_order(order)
    assert file.read_text() == key
