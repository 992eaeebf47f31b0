"""Open sessions get each change once, although the database's clock is set back."""

import asyncio
import contextlib
import sqlite3

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK, until
from tests.support.wrong_clock import HOUR_S, control_clock
from zmqchat.chat.presence.hint_log import Hint, HintLog
from zmqchat.protocol.client_events import Key, Ping
from zmqchat.store.db import key_values


@pytest.fixture
def set_lead(monkeypatch):
    return control_clock(monkeypatch)


async def write(node, user, text):
    customer = await node.enter(user)
    await node.say(customer, text)
    customer.leave()


async def recheck(node):
    await node.recovery.recheck.run_once()
    await until("no feed waits", lambda: not node.feeds.is_waiting(), node.feeds.conversations)
    await asyncio.sleep(0)  # the clients read their outboxes


async def test_an_agent_from_before_the_correction_gets_a_lost_message(tmp_path, set_lead):
    async with two_nodes(tmp_path) as (here, there, network):
        set_lead(8 * HOUR_S)
        desk = await there.enter(DESK)
        await recheck(there)
        set_lead(0)
        network.cut(1, 2)
        await write(here, "new", "lost")
        await recheck(there)
        assert desk.texts() == ["lost"]


@pytest.mark.parametrize("lead_s", [8 * HOUR_S + 60, 0], ids=["before", "after"])
async def test_history_that_is_dated_ahead_is_not_delivered(tmp_path, set_lead, lead_s):
    """The agent connects before or after the correction."""
    async with two_nodes(tmp_path) as (here, there, network):
        network.cut(1, 2)
        set_lead(8 * HOUR_S)
        await write(here, "old", "history")
        set_lead(lead_s)
        desk = await there.enter(DESK)
        set_lead(0)
        await recheck(there)
        await write(here, "old", "new")
        await recheck(there)
        assert desk.texts() == ["new"]


async def test_history_is_not_delivered_after_a_start_has_pulled_its_row_back(tmp_path):
    async with two_nodes(tmp_path) as (here, there, network):
        network.cut(1, 2)
        await write(here, "old", "history")
        with contextlib.closing(sqlite3.connect(tmp_path / "chat.db")) as database, database:
            database.execute("UPDATE message SET create_time = create_time * 2")
        desk = await there.enter(DESK)
        await write(here, "old", "new")
        await recheck(there)
        assert desk.texts() == ["new"]


async def test_one_pong_has_the_corrected_time(tmp_path, set_lead):
    async with two_nodes(tmp_path) as (here, _, _):
        set_lead(HOUR_S)
        desk = await here.enter(DESK)
        desk.session.since_ms = fast_ms = await here.store.time_ms()
        here.on_event(desk.session, Ping())
        set_lead(0)
        now_ms = await here.store.time_ms()
        await until("it is noticed", lambda: desk.session.since_ms < fast_ms, lambda: desk.session)
        for _ in range(2):
            here.on_event(desk.session, Ping())
        before, corrected, after = desk.of(Key.PING)
        assert before == after == {}
        assert now_ms <= corrected["now"] < fast_ms


async def test_a_checkpoint_falls_with_the_clock(tmp_path, set_lead):
    async with two_nodes(tmp_path) as (here, _, _):
        desk = await here.enter(DESK)
        set_lead(HOUR_S)
        await here.store.time_ms()
        for poll in (*here.checkpoints._polls, here.checkpoints.recheck):
            await poll.run_once()
        fast = here.checkpoints.get(desk.session)
        set_lead(0)
        await here.store.time_ms()
        corrected = here.checkpoints.get(desk.session)
        assert corrected.time <= await here.store.time_ms() < fast.time


def end_import(transactions, time_ms):
    with transactions.write():
        key_values.put(transactions.database, key_values.IMPORTED_AT, str(time_ms))


async def test_an_import_is_reported_although_it_is_dated_before_the_last(tmp_path):
    async with two_nodes(tmp_path) as (here, _, _):
        desk = await here.enter(DESK)
        await here.imports.check()
        now_ms = await here.store.time_ms()
        for count, imported_ms in enumerate((now_ms + HOUR_S * 1000, now_ms), 1):
            await here.store.write(end_import, imported_ms)
            for _ in range(2):
                await here.imports.check()
            assert len(desk.of(Key.HIDDEN)) == count


def test_the_hint_log_starts_again():
    log = HintLog(9_000_000)
    log.add(Hint("ann", Key.CUSTOMER, b"", 9_000_001))
    log.on_heartbeat(2, 1, 9_000_001)
    log.on_set_back(1000)
    assert log.list_since(0) == []
    assert not log.holds_all(5000, 6000, [2])
    log.on_heartbeat(2, 1, 6000)
    assert log.holds_all(5000, 6000, [2])
    assert not log.holds_all(500, 6000, [2])
