"""Scheduled and held messages on two nodes, one of which may crash at any step."""

import contextlib
import sqlite3
import time
from pathlib import Path
from typing import Any

import pytest

from tests.chat.two_nodes import Node, two_nodes
from tests.support.client import DESK, identity_of, until
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Send
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries
from zmqchat.store.messages import scheduled
from zmqchat.store.messages.scheduled import DueMessage

U1 = identity_of("u1")
HOUR_MS = 3600 * 1000


async def hold(node: Node, client_id: str) -> None:
    """Send a held message."""
    send = Send("held", "u1", DESK, client_id)
    receipt = await node.scheduled.send(send, U1, now_ms() + HOUR_MS, is_held=True)
    assert receipt.held_until is not None


def now_ms() -> int:
    """The store's time: SQLite uses the system clock."""
    return time.time_ns() // 1_000_000


async def test_scheduled_message_reaches_both_nodes_when_due(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        for node in (here, there):
            node.repeat(node.scheduled.recheck, has_timer=True)
        much_later, later = (Send("later", "u1", DESK, name) for name in ("c1", "c2"))
        receipt = await here.scheduled.send(much_later, U1, now_ms() + HOUR_MS)
        assert (receipt.message, receipt.duplicate) == (None, False)
        again = await there.scheduled.send(much_later, U1)
        assert (again.due_at, again.duplicate) == (receipt.due_at, True)
        due_at = now_ms() + 300
        await here.scheduled.send(later, U1, due_at)
        await desk.shows(["later"])
        await customer.shows(["later"])
        assert now_ms() >= due_at
        known = await there.scheduled.send(later, U1, due_at)
        assert known.duplicate
        assert known.message is not None


async def test_scheduled_answer_leaves_a_later_question_waiting(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, _, _):
        customer = await here.enter("u1")
        await here.store.write(accounts.save_customer, "u1", "u1")
        await here.scheduled.send(Send("later", DESK, "u1", "c1"), identity_of(DESK), now_ms())
        await here.say(customer, "question")
        await customer.shows(["question"])
        waiting = await here.store.read(case_entries.read_case, "u1")
        here.repeat(here.scheduled.recheck, has_timer=True)
        await nothing_left(tmp_path)
        await customer.shows(["question", "later"])
        case = await here.store.read(case_entries.read_case, "u1")
        assert case.waiting_since == waiting.waiting_since is not None


@pytest.mark.parametrize("step", ["held", "on its way", "stored"])
async def test_held_message_survives_a_node_crash(tmp_path: Path, step: str) -> None:
    """Another node delivers it exactly once."""
    async with two_nodes(tmp_path) as (here, there, network):
        desk = await there.enter(DESK)
        await hold(here, "c1")
        network.cut(1, 2)
        if step != "held":
            due = await here.store.write(scheduled.release, "u1", "c1")
            assert isinstance(due, DueMessage)
            if step == "stored":
                await here.delivery.store(due.draft)
        receipts = [await there.scheduled.release(U1, "c1") for _ in range(2)]
        assert [one.duplicate for one in receipts] == [step == "stored", True]
        assert receipts[0].message == receipts[1].message
        await desk.shows(["held"])
        there.repeat(there.scheduled.recheck, has_timer=True)
        await nothing_left(tmp_path)
        assert desk.texts() == ["held"]


async def test_pending_messages_of_a_disabled_user_are_dropped(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        desk = await there.enter(DESK)
        await hold(here, "c1")
        await here.scheduled.send(Send("later", "u1", DESK, "c2"), U1, now_ms() + 1)
        await here.store.write(accounts.save_customer, "u1", "u1")
        await here.store.write(accounts.disable_user, "u1")
        with pytest.raises(Refused) as refused:
            await there.scheduled.release(U1, "c1")
        assert refused.value.code is ErrorCode.DISABLED
        there.repeat(there.scheduled.recheck, has_timer=True)
        await nothing_left(tmp_path)
        await here.say(await here.enter("u2"), "hi")
        await desk.shows(["hi"])


async def nothing_left(folder: Path) -> None:
    """Wait until no message is pending."""

    def rows() -> list[Any]:
        with contextlib.closing(sqlite3.connect(folder / "chat.db")) as connection:
            return connection.execute("SELECT * FROM scheduled_message").fetchall()

    await until("nothing left", lambda: not rows(), rows)


@pytest.mark.parametrize("has_arrived", [True, False])
async def test_only_a_final_cancel_stops_a_late_request(tmp_path: Path, has_arrived: bool) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        agent = identity_of(DESK)
        await here.store.write(accounts.save_customer, "u1", "u1")
        send = Send("later", DESK, "u1", "c1")
        if has_arrived:
            await here.scheduled.send(send, agent, now_ms() + HOUR_MS)
            await there.scheduled.cancel(agent, "c1")
            reused = await here.scheduled.send(send, agent, now_ms() + HOUR_MS)
            assert not reused.duplicate
        for node in (there, here):
            await node.scheduled.cancel(agent, "c1", final=True)
        for due_at in (now_ms() + HOUR_MS, None):  # an overdue request has no time
            with pytest.raises(Refused, match="was cancelled"):
                await here.scheduled.send(send, agent, due_at)
        await nothing_left(tmp_path)


async def test_a_message_that_was_cancelled_too_late_stays_a_duplicate(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, _, _):
        agent = identity_of(DESK)
        await here.store.write(accounts.save_customer, "u1", "u1")
        send = Send("now", DESK, "u1", "c1")
        await here.scheduled.send(send, agent)
        with pytest.raises(Refused, match=ErrorCode.DELIVERED.text):
            await here.scheduled.cancel(agent, "c1", final=True)
        assert (await here.scheduled.send(send, agent)).duplicate


async def test_due_message_is_delivered_and_deleted_without_a_poll(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        here.repeat(here.scheduled.recheck)
        desk = await there.enter(DESK)
        await here.scheduled.send(Send("due", "u1", DESK, "c1"), U1, now_ms())
        await desk.shows(["due"])
        await nothing_left(tmp_path)
