"""Recovery of stored messages whose frames were lost."""

import asyncio
import contextlib
import math
import sqlite3
import time
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

import zmqchat.chat.messages.recovery
from tests.chat.two_nodes import Node, two_nodes
from tests.support.client import DESK, until
from tests.support.jobs import finish_woken_jobs, keep_running
from tests.support.memory_bus import FrameClass, MemoryNetwork, first
from zmqchat.errors import StoreUnavailable
from zmqchat.store.messages import conversations, versions

NEVER_S = 3600.0
COMMIT_DELAY_S = 5


@pytest.fixture
def no_periodic_recheck(monkeypatch: pytest.MonkeyPatch) -> None:
    """Disable periodic rechecks, so that only triggered ones run."""
    monkeypatch.setattr(zmqchat.chat.messages.recovery, "RECHECK_S", NEVER_S)


@contextlib.asynccontextmanager
async def rechecking_nodes(folder: Path) -> AsyncIterator[tuple[Node, Node, MemoryNetwork]]:
    """Run two nodes; the second one rechecks."""
    async with two_nodes(folder) as (here, there, network):
        there.repeat(there.recovery.recheck, has_timer=True)
        yield here, there, network


def run_sql(folder: Path, sql: str) -> None:
    """Change the database directly."""
    with contextlib.closing(sqlite3.connect(folder / "chat.db", isolation_level=None)) as database:
        database.execute(sql)


async def introduce(here: Node, there: Node) -> None:
    """Complete the recheck that the first frame of a new node triggers."""
    there.take_beat(here)
    tracker = there.recovery.tracker
    await until("the origin is known", lambda: tracker.next_due == math.inf, lambda: tracker)


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_beat_reveals_a_lost_last_message(tmp_path: Path) -> None:
    async with rechecking_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "one")
        await desk.shows(["one"])
        here.cluster.start()
        await until("a heartbeat", lambda: there.cluster.active_peer_count == 1, str)
        await introduce(here, there)
        await finish_woken_jobs(SimpleNamespace(tasks=[there.recovery.recheck]))
        network.cut(1, 2, [FrameClass.CHAT])
        await here.say(customer, "two")
        await desk.shows(["one", "two"])


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_frame_of_another_conversation_reveals_a_loss(tmp_path: Path) -> None:
    async with rechecking_nodes(tmp_path) as (here, there, network):
        phone, other = await here.enter("u1"), await here.enter("u2")
        laptop = await there.enter("u1")
        await here.say(phone, "one")
        await laptop.shows(["one"])
        await introduce(here, there)
        network.drop(1, 2, first(1))
        await here.say(phone, "two")
        await here.say(other, "not for the laptop")
        await laptop.shows(["one", "two"])


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_lost_first_frame_of_a_conversation_is_recovered(tmp_path: Path) -> None:
    """The agent gets no older messages."""
    async with rechecking_nodes(tmp_path) as (here, there, network):
        old, new = await here.enter("old"), await here.enter("new")
        await here.say(old, "before the agent came")
        await asyncio.sleep(0.005)  # createTime has millisecond resolution
        desk = await there.enter(DESK)
        await introduce(here, there)
        network.drop(1, 2, first(1))
        await here.say(new, "first")
        there.take_beat(here)
        await desk.shows(["first"])


async def test_periodic_recheck_finds_an_unpublished_message(tmp_path: Path) -> None:
    keep_running("check for missed messages")
    async with rechecking_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        await here.say(customer, "one")
        await desk.shows(["one"])


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_partitioned_node_polls_the_database(tmp_path: Path) -> None:
    """Twice per second, until a link is up again."""
    async with rechecking_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        there.quiet.is_partitioned = True
        there.recovery.recheck.run_soon()
        await here.say(customer, "one")
        await desk.shows(["one"])
        await here.say(customer, "two")
        await desk.shows(["one", "two"])
        there.quiet.is_partitioned = False
        network.heal(1, 2)
        await here.say(customer, "three")
        await desk.shows(["one", "two", "three"])


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_recheck_repeats_soon_after_finding_a_message(tmp_path: Path) -> None:
    """Undetected loss delays messages by half a second instead of five."""
    async with rechecking_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        await here.say(customer, "one")
        there.recovery.recheck.run_soon()
        await desk.shows(["one"])
        await here.say(customer, "two")
        await desk.shows(["one", "two"])
        await here.say(customer, "three")
        await desk.shows(["one", "two", "three"])


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_recheck_catches_up_after_a_database_outage(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with rechecking_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        asked = 0
        read = there.store.read

        async def away(*_: object) -> Any:
            nonlocal asked
            asked += 1
            raise StoreUnavailable("away")

        monkeypatch.setattr(there.store, "read", away)
        there.quiet.is_partitioned = True
        there.recovery.recheck.run_soon()
        await here.say(customer, "one")
        await until("it was asked twice", lambda: asked >= 2, lambda: asked)
        monkeypatch.setattr(there.store, "read", read)
        await desk.shows(["one"])


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_deleted_messages_do_not_block_a_feed(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "one")
        await desk.shows(["one"])
        network.cut(1, 2)
        for text in ("two", "three", "four"):
            await here.say(customer, text)
        run_sql(tmp_path, "DELETE FROM message WHERE seq IN (2, 4)")
        there.repeat(
            there.recovery.recheck
        )  # not earlier, or it may find them before they are deleted
        there.recovery.recheck.run_soon()
        await desk.shows(["one", "three"])
        network.heal(1, 2)
        await here.say(customer, "five")
        await desk.shows(["one", "three", "five"])


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_large_backlog_is_delivered_in_pages(tmp_path: Path) -> None:
    """The backlog is three times the size of an outbox."""
    async with rechecking_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "0")
        await desk.shows(["0"])
        network.cut(1, 2)
        texts = [f"{n} {'x' * 60_000}" for n in range(50)]
        for text in texts:
            await here.say(customer, text)
        there.recovery.recheck.run_soon()
        await until("all came", lambda: len(desk.texts()) == 51, lambda: len(desk.texts()))
        assert desk.texts() == ["0", *texts]
        assert desk.ended_with is None


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_recheck_pages_through_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also if more than a page of rows has the same timestamp."""
    monkeypatch.setattr(zmqchat.chat.messages.recovery, "BATCH_ROWS", 2)
    async with rechecking_nodes(tmp_path) as (here, there, network):
        desk = await there.enter(DESK)
        network.cut(1, 2)
        customers = [await here.enter(f"u{n}") for n in range(12)]
        for customer in customers[:6]:
            await here.say(customer, customer.session.user)
        await asyncio.gather(*(here.say(each, each.session.user) for each in customers[6:]))
        there.recovery.recheck.run_soon()
        await until("all came", lambda: len(desk.texts()) == 12, desk.texts)
        assert sorted(desk.texts()) == sorted(each.session.user for each in customers)


async def test_followed_conversation_is_rechecked_whatever_its_timestamp(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each rotation finds the commits that took longer than the look-back period."""
    monkeypatch.setattr(zmqchat.chat.messages.recovery, "CONVERSATIONS_PER_RECHECK", 2)
    async with two_nodes(tmp_path) as (here, there, network):
        phones = [await here.enter(user) for user in ("u1", "u3")]
        first_one, silent, last_one = [await there.enter(user) for user in ("u1", "u2", "u3")]
        network.cut(1, 2)
        for texts in (["one"], ["one", "two"], ["one", "two", "three"]):
            for phone in phones:
                await here.say(phone, texts[-1])
            run_sql(tmp_path, "UPDATE conversation SET updated_at = 5")
            for laptop in (first_one, last_one):
                await there.recovery.recheck.run_once()
                await laptop.shows(texts)
        assert silent.texts() == []


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_idle_node_does_not_recheck(tmp_path: Path) -> None:
    async with rechecking_nodes(tmp_path) as (here, there, network):
        customer = await here.enter("u1")
        there.quiet.is_partitioned = True
        there.recovery.recheck.run_soon()
        await here.say(customer, "one")
        assert there.recovery.recheck_count == 0
        network.cut(1, 2)
        laptop = await there.enter("u1")
        await here.say(customer, "two")
        await laptop.shows(["two"])


@pytest.mark.usefixtures("no_periodic_recheck")
async def test_former_agent_session_does_not_widen_the_recheck(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with rechecking_nodes(tmp_path) as (_, there, __):
        there.close((await there.enter(DESK)).session)
        there.feeds._agents_since_ms -= 3_600_000
        asked: list[int] = []
        read = there.store.read

        async def watched(function: Any, *args: Any) -> Any:
            if function is versions.changed_since:
                asked.append(args[0])
            return await read(function, *args)

        monkeypatch.setattr(there.store, "read", watched)
        await there.enter("u1")
        there.recovery.recheck.run_soon()
        await until("a recheck", lambda: bool(asked), lambda: asked)
        assert await there.store.time_ms() - asked[0] < 60_000


@contextlib.contextmanager
def clock_ahead() -> Iterator[None]:
    """A message stored after this block is dated before it, as if its commit had stalled."""
    real_ns = time.time_ns
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(time, "time_ns", lambda: real_ns() + COMMIT_DELAY_S * 10**9)
        yield


async def test_agent_gets_a_late_commit_that_is_dated_before_the_session(tmp_path: Path) -> None:
    async with two_nodes(tmp_path) as (here, there, _):
        customer = await here.enter("u1")
        await here.say(customer, "in the history")
        with clock_ahead():
            desk = await there.enter(DESK)
        await here.say(customer, "late")
        await desk.shows(["late"])


async def test_recheck_finds_a_late_commit_that_is_dated_before_the_last_one(
    tmp_path: Path,
) -> None:
    async with two_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        network.cut(1, 2)
        with clock_ahead():
            await there.recovery.recheck.run_once()
        await here.say(customer, "late")
        with clock_ahead():
            await there.recovery.recheck.run_once()
        await desk.shows(["late"])


async def test_failed_read_of_a_gap_is_repeated(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with two_nodes(tmp_path) as (here, there, network):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        await here.say(customer, "one")
        await desk.shows(["one"])
        failures, read_range = [StoreUnavailable("away")], conversations.read_range

        def fail_once(*args: Any) -> Any:
            if failures:
                raise failures.pop()
            return read_range(*args)

        monkeypatch.setattr(conversations, "read_range", fail_once)
        network.drop(1, 2, first(1))
        await here.say(customer, "two")
        await here.say(customer, "three")
        await desk.shows(["one", "two", "three"])
        assert not failures
