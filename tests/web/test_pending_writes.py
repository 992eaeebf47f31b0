"""Messages that wait in an outbox reach the socket, even if no further event follows."""

import asyncio
import contextlib
import socket

from tests.support.client import DESK, V1, V1Client, identity_of, socket_address, until
from tests.support.processes import PATIENCE_S
from tests.web.one_node import one_node
from tests.web.raw_sockets import raw_connection
from zmqchat.chat.sessions import batching
from zmqchat.protocol.client_events import Key, Send


async def answer_until(node, condition, padding=""):
    """Send numbered answers to u1 until the condition holds, and return the last one's text."""
    for number in range(100):
        text = f"{padding}answer {number}."
        await node.services.chat.scheduled.send(Send(text, DESK, "u1"), identity_of(DESK))
        if condition():
            return text
    raise AssertionError("no answer had to wait")


async def test_slow_reader_gets_the_messages_queued_behind_a_write(tmp_path):
    async with one_node(tmp_path) as node:
        reader, writer = await raw_connection(node.record.url, "u1")
        with contextlib.closing(writer):
            writer.transport.pause_reading()
            await until("an open socket", lambda: len(node._sockets), str)
            (handler,), (session,) = node._sockets._open.values(), node.services.chat.hub.sessions
            handler.ws_connection.stream.socket.setsockopt(
                socket.SOL_SOCKET, socket.SO_SNDBUF, 4096
            )
            last = await answer_until(
                node, lambda: session.in_flight_bytes and len(session.outbox), "x" * 16_000
            )
            writer.transport.resume_reading()
            received = b""
            async with asyncio.timeout(PATIENCE_S):
                while last.encode() not in received:
                    received += await reader.readuntil(b".")


async def test_stopping_node_writes_the_messages_that_wait_for_the_tick(tmp_path, monkeypatch):
    monkeypatch.setattr(batching, "BURST_EVENTS", 0.0)
    monkeypatch.setattr(batching, "TICK_S", 3600.0)
    desk = V1Client(DESK)
    async with one_node(tmp_path) as node:
        await desk.open(socket_address(node.record.url, DESK) + "?batch=1", V1)
        await desk.send({"key": Key.PING, "data": {}})
        await desk.wait_for(Key.PING)
        (session,) = node.services.chat.hub.sessions
        last = await answer_until(node, lambda: session.is_held)
    await desk.ended()
    assert last in [event["data"]["msg"] for event in desk.of(Key.MESSAGE)]
