"""What was stored but never heard of, between two nodes over a bus that loses."""

from __future__ import annotations

import asyncio
import contextlib
import math
import sqlite3
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest

import zmqchat.chat.recovery
from tests.chat.two_nodes import Node, two_nodes
from tests.support.client import DESK, until
from tests.support.memory_bus import MemoryNetwork, first
from zmqchat.errors import StoreUnavailable
from zmqchat.store import conversations

NEVER_S = 3600.0


@pytest.fixture
def no_periodic_recheck(monkeypatch: pytest.MonkeyPatch) -> None:
    """No recheck comes by itself, so that what asks for one must do its work."""
    monkeypatch.setattr(zmqchat.chat.recovery, "RECHECK_S", NEVER_S)


def run_scenario(
    folder: Path, scenario: Callable[[Node, Node, MemoryNetwork], Awaitable[None]]
) -> None:
    """Run a story of two nodes, the second of which rechecks."""

    async def main() -> None:
        async with two_nodes(folder) as (here, there, network):
            there.repeat(there.recovery.recheck)
            await scenario(here, there, network)

    asyncio.run(main())


def run_sql(folder: Path, sql: str) -> None:
    """Change the database behind everybody's back."""
    with contextlib.closing(sqlite3.connect(folder / "chat.db", isolation_level=None)) as database:
        database.execute(sql)


async def introduce(here: Node, there: Node) -> None:
    """Let the second node get over the first word of the first one, which asks for a recheck."""
    there.take_beat(here)
    tracker = there.recovery.tracker
    await until("the origin is known", lambda: tracker.next_due == math.inf, lambda: tracker)


@pytest.mark.usefixtures("rarely")
def test_a_lost_last_message_is_found_by_the_beat(tmp_path: Path) -> None:
    """Nothing follows it in the conversation, but its origin tells how many frames there are."""

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "one")
        await desk.shows(["one"])
        await introduce(here, there)
        network.drop(1, 2, first(1))
        await here.say(customer, "two")
        there.take_beat(here)
        await desk.shows(["one", "two"])

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
def test_a_lost_message_is_found_by_that_of_another_conversation(tmp_path: Path) -> None:
    """The next frame of the same origin is enough, whoever it is for."""

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        phone, other = await here.enter("u1"), await here.enter("u2")
        laptop = await there.enter("u1")
        await here.say(phone, "one")
        await laptop.shows(["one"])
        await introduce(here, there)
        network.drop(1, 2, first(1))
        await here.say(phone, "two")
        await here.say(other, "not for the laptop")
        await laptop.shows(["one", "two"])

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
def test_a_conversation_that_was_never_heard_of_is_found(tmp_path: Path) -> None:
    """An agent is given a customer's first message though its frame was lost, and no older ones."""

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        old, new = await here.enter("old"), await here.enter("new")
        await here.say(old, "before the agent came")
        await asyncio.sleep(0.005)  # the clock of createTime counts milliseconds
        desk = await there.enter(DESK)
        await introduce(here, there)
        network.drop(1, 2, first(1))
        await here.say(new, "first")
        there.take_beat(here)
        await desk.shows(["first"])

    run_scenario(tmp_path, scenario)


def test_what_nobody_tells_of_is_found_by_the_audit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A node that stored a message and died says no more; the database is asked all the same."""
    monkeypatch.setattr(zmqchat.chat.recovery, "RECHECK_S", 0.2)

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        await here.say(customer, "one")
        await desk.shows(["one"])

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
def test_with_no_link_at_all_messages_come_through_the_database(tmp_path: Path) -> None:
    """A node that hears nobody asks twice a second, and stops when it hears again."""

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        there.quiet.partitioned = True
        there.recovery.recheck.soon()
        await here.say(customer, "one")
        await desk.shows(["one"])
        await here.say(customer, "two")
        await desk.shows(["one", "two"])
        there.quiet.partitioned = False
        network.heal(1, 2)
        await here.say(customer, "three")
        await desk.shows(["one", "two", "three"])

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
def test_a_recheck_that_found_something_comes_again_soon(tmp_path: Path) -> None:
    """A link that loses without anybody's knowledge costs half a second, not five."""

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        await here.say(customer, "one")
        there.recovery.recheck.soon()
        await desk.shows(["one"])
        await here.say(customer, "two")
        await desk.shows(["one", "two"])

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
def test_a_database_that_is_away_is_asked_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """What was written while no recheck could be made is found by the first one that can."""

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        asked = 0
        read = there.store.read

        async def away(*_: object) -> Any:
            nonlocal asked
            asked += 1
            raise StoreUnavailable("away")

        monkeypatch.setattr(there.store, "read", away)
        there.quiet.partitioned = True
        there.recovery.recheck.soon()
        await here.say(customer, "one")
        await until("it was asked twice", lambda: asked >= 2, lambda: asked)
        monkeypatch.setattr(there.store, "read", read)
        await desk.shows(["one"])

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
async def test_rows_that_are_gone_stop_no_conversation(tmp_path: Path) -> None:
    """The head tells of messages that were deleted since: what is left is delivered."""
    async with two_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "one")
        await desk.shows(["one"])
        network.cut(1, 2)
        for text in ("two", "three", "four"):
            await here.say(customer, text)
        run_sql(tmp_path, "DELETE FROM message WHERE seq IN (2, 4)")
        there.repeat(there.recovery.recheck)  # not before, or it may find them while they are there
        there.recovery.recheck.soon()
        await desk.shows(["one", "three"])
        network.heal(1, 2)
        await here.say(customer, "five")
        await desk.shows(["one", "three", "five"])


@pytest.mark.usefixtures("rarely")
def test_long_messages_that_were_missed_come_in_pieces(tmp_path: Path) -> None:
    """Three times what an outbox holds reaches a client that reads, all of it and in order."""

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "0")
        await desk.shows(["0"])
        network.cut(1, 2)
        texts = [f"{n} {'x' * 60_000}" for n in range(50)]
        for text in texts:
            await here.say(customer, text)
        there.recovery.recheck.soon()
        await until("all came", lambda: len(desk.texts()) == 51, lambda: len(desk.texts()))
        assert desk.texts() == ["0", *texts]
        assert desk.ended_with is None

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
def test_more_than_one_page_has_changed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Pages follow each other by their stamps, also where one stamp fills more than a page."""
    monkeypatch.setattr(zmqchat.chat.recovery, "BATCH_ROWS", 2)

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        desk = await there.enter(DESK)
        network.cut(1, 2)
        customers = [await here.enter(f"u{n}") for n in range(12)]
        for customer in customers[:6]:
            await here.say(customer, customer.session.user)
        await asyncio.gather(*(here.say(each, each.session.user) for each in customers[6:]))
        there.recovery.recheck.soon()
        await until("all came", lambda: len(desk.texts()) == 12, desk.texts)
        assert sorted(desk.texts()) == sorted(each.session.user for each in customers)

    run_scenario(tmp_path, scenario)


def test_a_conversation_that_is_followed_is_looked_up_whatever_its_stamp(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A commit that took longer than a recheck looks back is found in the end."""
    monkeypatch.setattr(zmqchat.chat.recovery, "RECHECK_S", 0.1)
    monkeypatch.setattr(zmqchat.chat.recovery, "STATES_PER_RECHECK", 1)

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        phone = await here.enter("u3")
        sessions = [await there.enter(user) for user in ("u1", "u2", "u3", "u4")]
        network.cut(1, 2)
        await here.say(phone, "late")
        run_sql(tmp_path, "UPDATE conversation SET updated_at = 5")
        await sessions[2].shows(["late"])

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
def test_a_node_without_sessions_asks_nothing(tmp_path: Path) -> None:
    """Nobody here wants anything, so the database is left alone; who comes begins at the head."""

    async def scenario(here: Node, there: Node, network: MemoryNetwork) -> None:
        customer = await here.enter("u1")
        there.quiet.partitioned = True
        there.recovery.recheck.soon()
        await here.say(customer, "one")
        assert there.recovery.rechecks == 0
        network.cut(1, 2)
        laptop = await there.enter("u1")
        await here.say(customer, "two")
        await laptop.shows(["two"])

    run_scenario(tmp_path, scenario)


@pytest.mark.usefixtures("rarely")
def test_an_agent_who_left_long_ago_makes_no_audit_longer(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Who comes to an idle node wants what is written from then on, not since that agent came."""

    async def scenario(_: Node, there: Node, __: MemoryNetwork) -> None:
        there.close((await there.enter(DESK)).session)
        there.feeds._agents_since_ms -= 3_600_000
        asked: list[int] = []
        read = there.store.read

        async def watched(function: Any, *args: Any) -> Any:
            if function is conversations.changed:
                asked.append(args[0])
            return await read(function, *args)

        monkeypatch.setattr(there.store, "read", watched)
        await there.enter("u1")
        there.recovery.recheck.soon()
        await until("a recheck", lambda: bool(asked), lambda: asked)
        assert await there.store.time_ms() - asked[0] < 60_000

    run_scenario(tmp_path, scenario)
