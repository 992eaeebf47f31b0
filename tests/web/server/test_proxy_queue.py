"""The order in which a busy node reads the new connections of a proxy."""

import asyncio
import socket
import sys

import pytest

from zmqchat.web.limits.slots import Slot, SlotCounter
from zmqchat.web.server.proxy_queue import LATE_S, Accepted, ProxyQueue


@pytest.fixture
def connect():
    sockets = []

    def connect(name, request=b"GET /", *, leaves=False):
        client, server = socket.socketpair()
        sockets.extend((client, server))
        client.sendall(request)
        if leaves:
            client.shutdown(socket.SHUT_WR if sys.platform == "linux" else socket.SHUT_RDWR)
        return Accepted(server, name, (Slot(), Slot()), since=0)

    yield connect
    for one in sockets:
        one.close()


async def serve(connections, *, waited_s, count):
    served = asyncio.Queue()
    queue = ProxyQueue(served.put_nowait, lambda: waited_s)
    for one in connections:
        queue.add(one)
    return [(await served.get()).address for _ in range(count)]


async def test_connections_are_read_in_order(connect):
    assert await serve(map(connect, range(12)), waited_s=0, count=12) == list(range(12))


async def test_late_queue_prefers_the_newest_without_starving_the_oldest(connect):
    order = await serve(map(connect, range(12)), waited_s=LATE_S + 1, count=12)
    assert order == [0, 11, 10, 9, 8, 7, 6, 5, 1, 4, 3, 2]


async def test_late_queue_drops_an_abandoned_read_but_no_change(connect):
    counter = SlotCounter()
    read = connect("read", leaves=True)
    read.slots[0].take(counter, "", 1)
    connections = [read, connect("change", b"POST /", leaves=True), connect("patient")]
    assert await serve(connections, waited_s=LATE_S + 1, count=2) == ["change", "patient"]
    assert counter.count("") == 0


async def test_readiness_check_goes_first(connect):
    connections = [connect("old"), connect("check", b"GET /readyz HTTP/1.1"), connect("new", b"")]
    assert await serve(connections, waited_s=0, count=3) == ["check", "old", "new"]
