"""The Python client reacts to each event without waiting for a ping, a check or a timeout."""

import asyncio
import contextlib
import json

import pytest

from tests.client.reading import next_events, texts
from tests.support.client import DESK, until
from tests.support.processes import PATIENCE_S
from tests.web.one_node import one_node
from zmqchat.client import Client, Message, Name, Welcome
from zmqchat.client.connection import Connection
from zmqchat.client.events import Ack, Drain, Erased, Pong, decode

NEVER_S = 3600


class Wire:
    """Records the events that reach all clients, and loses those that ``loses`` selects."""

    def __init__(self):
        self.events = []
        self.loses = lambda _event: False

    def count(self, kind):
        return sum(isinstance(event, kind) for event in self.events)

    async def carries(self, kind):
        await until(kind.__name__, lambda: self.count(kind), lambda: self.events)


@pytest.fixture
def wire(monkeypatch):
    wire, receive = Wire(), Connection.receive

    async def receive_some(connection):
        while (text := await receive(connection)) is not None:
            wire.events.append(event := decode(text))
            if isinstance(event, Welcome):
                frame = json.loads(text)
                frame["data"]["pingIntervalMs"] = NEVER_S * 1000
                return json.dumps(frame)
            if not wire.loses(event):
                return text
        return None

    monkeypatch.setattr(Connection, "receive", receive_some)
    return wire


@contextlib.asynccontextmanager
async def connected(folder, user="u1", **options):
    async with (
        one_node(folder) as node,
        Client.connect(node.record.url, Name(user), **options) as client,
        asyncio.timeout(PATIENCE_S),
    ):
        yield client


async def test_gap_in_live_messages_is_filled(tmp_path, wire):
    async with connected(tmp_path) as client:
        await client.send("1")
        assert await texts(client, 1) == ["1"]
        wire.loses = lambda event: isinstance(event, Message)
        await client.send("2")
        await until("the loss", lambda: wire.count(Message) == 2, lambda: wire.events)
        wire.loses = lambda _event: False
        await client.send("3")
        assert await texts(client, 2) == ["2", "3"]
        assert wire.count(Welcome) == 1


async def test_late_ack_causes_a_ping(tmp_path, wire):
    wire.loses = lambda event: isinstance(event, Ack) and not wire.count(Pong)
    async with connected(tmp_path, timeout=0.1, retries=10_000) as client:
        assert (await client.send("hello")).seq == 1
        assert wire.count(Pong)


async def test_lost_connection_repeats_an_unconfirmed_message(tmp_path, wire):
    wire.loses = lambda event: isinstance(event, Ack) and wire.count(Welcome) == 1
    async with connected(tmp_path, timeout=NEVER_S) as client:
        sending = asyncio.create_task(client.send("hello"))
        await wire.carries(Ack)
        await client.reconnect()
        assert (await sending).seq == 1
        assert not wire.count(Pong)


@pytest.mark.usefixtures("wire")
async def test_drain_causes_a_new_connection(tmp_path):
    async with connected(tmp_path) as client:
        session = await client._reconnector.session()
        session._on_event(Drain("n1", client.welcome.nodes[0], after_ms=0))
        first, second = await next_events(client, Welcome, 2)
        assert first.session != second.session
        assert session.is_closed


async def test_erasure_lets_only_that_conversation_start_again(tmp_path):
    async with connected(tmp_path, DESK) as desk:
        for user in ("u1", "u2"):
            await desk.send(f"to {user}", to=user)
        kept, erased = sorted(await next_events(desk, Message, 2), key=lambda one: one.conversation)
        session = await desk._reconnector.session()
        for event in (Erased(conversation="u2"), kept, erased):
            session._on_event(event)
        assert await texts(desk, 1) == ["to u2"]


async def test_closing_ends_a_waiting_reader(tmp_path):
    async with connected(tmp_path) as client:
        await next_events(client, Welcome, 1)
        reading = asyncio.create_task(texts(client, 1))
        await until("the reader", lambda: client._readers, lambda: reading)
        assert not reading.done()
    assert await asyncio.wait_for(reading, PATIENCE_S) == []
