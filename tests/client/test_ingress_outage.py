"""The Python client behind a proxy that responds like an ingress without a ready node."""

import asyncio
import contextlib

import pytest

from tests.support.ports import free_ports
from tests.support.processes import PATIENCE_S
from tests.web.one_node import one_node
from zmqchat.client import Client, Name, reconnecting
from zmqchat.config import Node

HOST = "127.0.0.1"


class Ingress:
    """Forwards connections, and responds itself to requests that contain `refused_text`."""

    def __init__(self, node_port, status):
        self.refused_text = None
        self.refusals = asyncio.Queue()
        self._node_port = node_port
        self._response = (
            b'HTTP/1.1 %d No\r\nConnection: close\r\n\r\n{"message": "no route"}' % status
        )
        self._clients = set()
        self._tasks = []

    def accept(self, reader, writer):
        self._clients.add(writer)
        self._tasks.append(asyncio.create_task(self._serve(reader, writer)))

    def disconnect(self):
        while self._clients:
            self._clients.pop().close()

    async def close(self):
        self.disconnect()
        await asyncio.gather(*self._tasks)

    async def _serve(self, reader, writer):
        from_node, to_node = await asyncio.open_connection(HOST, self._node_port)
        await asyncio.gather(self._copy(reader, to_node, writer), self._copy(from_node, writer))

    async def _copy(self, source, target, client=None):
        with contextlib.closing(target), contextlib.suppress(OSError):
            while data := await source.read(2**16):
                if client and self.refused_text and self.refused_text in data:
                    client.write(self._response)
                    self.refusals.put_nowait(None)
                    return
                target.write(data)


@pytest.mark.parametrize("status", [404, 503])
@pytest.mark.parametrize("refused_text", [b"HTTP/1.1", b"Upgrade: websocket"])
async def test_client_returns_and_sends(tmp_path, monkeypatch, status, refused_text):
    monkeypatch.setattr(reconnecting, "retry_delay_s", lambda _: 0)
    port, node_port = free_ports(2)
    url, ingress = f"http://{HOST}:{port}", Ingress(node_port, status)
    async with (
        asyncio.timeout(PATIENCE_S),
        one_node(tmp_path, nodes=[Node(name="n1", http=f"{HOST}:{node_port}", url=url)]),
        await asyncio.start_server(ingress.accept, HOST, port),
        contextlib.AsyncExitStack() as stack,
    ):
        stack.push_async_callback(ingress.close)
        customer = await stack.enter_async_context(Client.connect(url, Name("ann")))
        await customer.send("before")
        ingress.refused_text = refused_text
        ingress.disconnect()
        await ingress.refusals.get()
        sending = asyncio.create_task(customer.send("during"))
        for _ in range(10):  # more than one request's retries
            await ingress.refusals.get()
        assert not sending.done()

        ingress.refused_text = None
        assert (await sending).seq == 2
