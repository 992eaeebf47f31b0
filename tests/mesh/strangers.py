"""Raw sockets that send invalid traffic to the mesh."""

import asyncio
import contextlib
import socket
from collections.abc import Callable, Iterator

import zmq

from tests.support.ports import free_endpoint
from tests.support.processes import PATIENCE_S

HUGE = b"m/" + bytes(10_000_000)


@contextlib.contextmanager
def raw_socket(kind: zmq.SocketType) -> Iterator[zmq.SyncSocket]:
    """A ZeroMQ socket with a separate context and default options."""
    with zmq.Context() as context, context.socket(kind) as raw:
        raw.setsockopt(zmq.LINGER, 0)
        yield raw


def bind_anywhere(raw: zmq.SyncSocket) -> str:
    """Bind to a free port on loopback and return the endpoint."""
    endpoint = free_endpoint()
    raw.bind(endpoint)
    return endpoint


@contextlib.contextmanager
def watching_losses(raw: zmq.SyncSocket) -> Iterator[Callable[[], bool]]:
    """Yield a function that returns whether the socket has lost a connection."""
    monitor = raw.get_monitor_socket(zmq.EVENT_DISCONNECTED)
    try:
        yield lambda: bool(monitor.poll(0))
    finally:
        raw.disable_monitor()
        monitor.close()


async def wait_for_subscription(publisher: zmq.SyncSocket, topic: bytes) -> None:
    """Wait until an XPUB receives a subscription to a topic."""
    heard = []
    async with asyncio.timeout(PATIENCE_S):
        while b"\x01" + topic not in heard:
            while publisher.poll(0):
                heard.append(publisher.recv())
            await asyncio.sleep(0.01)


@contextlib.contextmanager
def listening(endpoint: str | None = None) -> Iterator[tuple[socket.socket, str]]:
    """A plain TCP socket that listens, and its endpoint; a free one by default."""
    host, port = (endpoint or free_endpoint()).removeprefix("tcp://").split(":")
    server = socket.create_server((host, int(port)))
    server.setblocking(False)
    with server:
        yield server, "tcp://{}:{}".format(*server.getsockname())
