"""Messages and edits still arrive after an interruption of the mesh, the database or the desk."""

import time
from types import SimpleNamespace

import pytest

from tests.chat.sessions.team_shop import receive
from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK, identity_of
from zmqchat.chat import poll_position
from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.client_events import Key, Send
from zmqchat.store.messages import scheduled_claims

U1 = identity_of("u1")
OUTAGE_S = 600


async def test_broken_link_starts_the_recovery_before_the_next_poll(tmp_path):
    async with two_nodes(tmp_path) as (here, there, network):
        there.repeat(there.recovery.recheck)
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        await here.say(customer, "lost")
        there.on_link(1, up=False)
        await desk.shows(["lost"])


async def test_customer_gets_answers_after_the_last_agent_leaves_their_node(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        customer, desk = await here.enter("u1"), await here.enter(DESK)
        await here.say(customer, "question")
        desk.leave()
        await there.scheduled.send(Send("answer", DESK, "u1"), identity_of(DESK))
        await customer.shows(["question", "answer"])


async def test_edit_arrives_after_a_long_database_outage(tmp_path, monkeypatch):
    async def fail():
        raise StoreUnavailable("gone")

    async def read_later_time():
        return await here.store.time_ms() + OUTAGE_S * 1000

    async with two_nodes(tmp_path) as (here, there, _):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "typo")
        await here.edits.change(U1, "u1", 1, "fixed")
        later = SimpleNamespace(monotonic=lambda: time.monotonic() + OUTAGE_S)
        monkeypatch.setattr(poll_position, "time", later)
        monkeypatch.setattr(there.store, "time_ms", fail)
        with pytest.raises(StoreUnavailable):
            await there.edits.recheck.run_once()
        monkeypatch.setattr(there.store, "time_ms", read_later_time)
        await there.edits.recheck.run_once()
        assert [edit["msg"] for edit in await receive(desk, Key.EDIT)] == ["fixed"]


async def test_scheduled_message_is_retried_after_a_full_write_queue(tmp_path, monkeypatch):
    monkeypatch.setattr(scheduled_claims, "TAKEOVER_DELAY_MS", 0)
    async with two_nodes(tmp_path) as (here, there, _):
        desk = await there.enter(DESK)
        await here.scheduled.send(Send("due", "u1", DESK), U1, await here.store.time_ms())
        with monkeypatch.context() as full_queue:
            full_queue.setattr(here.store, "append", lambda *_: False)
            await here.scheduled.recheck.run_once()
        assert desk.texts() == []
        await here.scheduled.recheck.run_once()
        await desk.shows(["due"])
