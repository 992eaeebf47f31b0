"""Negative controls: disabling any delivery safeguard makes the judge report a violation.

Two nodes share a slow, lossy bus, with a customer on both and the desk on one. The judge is the
one used by the fault runs.
"""

import asyncio
from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec
import pytest

from tests.chat.two_nodes import Client, Node, two_nodes
from tests.support.client import DESK, Event
from tests.support.jobs import keep_running
from tests.support.memory_bus import MemoryNetwork
from tests.tools.faults.checker import Verdict, Where, check
from tests.tools.faults.databases import rows_of
from tests.tools.faults.history import Entry, History
from zmqchat.chat.messages.reorder import ReorderBuffers
from zmqchat.store.db.records import Draft, Outcome

USER = "u1"
SLOW_S = 0.1  # long enough for another client's message to overtake
REORDER_WINDOW_S = 1.0  # slower messages may be read from the database first
QUIET_S = 2.0  # after this long without a message, none is expected

Break = Callable[[Node, Node], None]


def nothing(_here: Node, _there: Node) -> None:
    """Disable nothing."""


def without_rechecks(_here: Node, there: Node) -> None:
    """Stop the second node from checking the database for missed messages."""

    async def find_nothing() -> None:
        pass

    there.recovery.recheck._work = find_nothing


def without_hold_back(_here: Node, there: Node) -> None:
    """Make the second node deliver any seq above the last delivered one."""

    class Eager(ReorderBuffers[bytes]):
        """Treats every higher seq as the next one."""

        def offer(self, conversation: str, seq: int, item: bytes, now: float) -> Sequence[bytes]:
            buffer = self._buffers[conversation]
            buffer.next_seq = max(buffer.next_seq, seq)
            return super().offer(conversation, seq, item, now)

    there.feeds._buffers = Eager(REORDER_WINDOW_S)


def without_order(_here: Node, there: Node) -> None:
    """Make the second node deliver messages in arrival order."""

    class Careless(ReorderBuffers[bytes]):
        """Ignores seqs."""

        def offer(self, conversation: str, seq: int, item: bytes, now: float) -> Sequence[bytes]:
            super().offer(conversation, seq, item, now)
            return (item,)

    there.feeds._buffers = Careless(REORDER_WINDOW_S)


def without_duplicate_check(here: Node, there: Node) -> None:
    """Make both nodes store every copy as a separate message."""
    for node in (here, there):
        append = node.store.append

        def append_without_id(
            draft: Draft,
            done: Callable[[Outcome], None],
            *viewer: object,
            append: Callable[..., bool] = append,
        ) -> bool:
            return append(msgspec.structs.replace(draft, client_id=None), done, *viewer)

        node.store.append = append_without_id  # type: ignore[method-assign]


class Story:
    """The scenario, and what each client saw."""

    def __init__(self, here: Node, there: Node, network: MemoryNetwork) -> None:
        self._here, self._there, self._network = here, there, network
        self._clients: list[Client] = []
        self._sent: list[str] = []

    async def happen(self) -> None:
        """Write from both nodes over a slow link, retry on the other node, lose the last one."""
        phone, laptop = await self._here.enter(USER), await self._there.enter(USER)
        self._clients = [phone, laptop, await self._there.enter(DESK)]
        self._network.delay(1, 2, SLOW_S)
        for number in range(5):
            await self._write(self._here, phone, f"slow-{number}")
            await self._write(self._there, laptop, f"quick-{number}")
        await self._write(self._here, phone, "retried-1")
        await self._write(self._there, laptop, "retried-1")
        await asyncio.sleep(2 * SLOW_S)
        self._network.cut(1, 2)
        await self._write(self._here, phone, "last-1")

    async def judged(self, file: Path) -> Verdict:
        """Wait until all messages have arrived or traffic stops, then judge."""
        rows = rows_of(file)
        loop = asyncio.get_running_loop()
        seen: list[int] = []
        deadline = loop.time() + QUIET_S
        while loop.time() < deadline:
            before, seen = seen, [len(client.texts()) for client in self._clients]
            if min(seen) >= len(rows):
                break
            if seen != before:
                deadline = loop.time() + QUIET_S
            await asyncio.sleep(0.01)
        return check(self._history(), rows)

    async def _write(self, node: Node, client: Client, text: str) -> None:
        if text not in self._sent:
            self._sent.append(text)
        await node.say(client, text, text)

    def _history(self) -> History:
        history = History()
        history.sent = self._sent
        for number, client in enumerate(self._clients):
            sees = None if client.session.is_agent else USER
            view = history.observer(f"client {number}", sees).view(USER)
            for event in client.events:
                if event["key"] == 3:
                    view.take(_entry(event["data"], event["data"]["msg"]))
                elif event["key"] == 5:
                    history.acks.append(_entry(event["data"], event["data"]["clientId"]))
        return history


def _entry(data: Event, text: str) -> Entry:
    return Entry(USER, data["seq"], data["id"], text)


@pytest.fixture(autouse=True)
def _often() -> None:
    """Recheck often, so that lost messages are soon read from the database."""
    keep_running("check for missed messages")


def judged(folder: Path, break_: Break) -> Verdict:
    """Run the scenario with one safeguard disabled, and judge it."""

    async def main() -> Verdict:
        async with two_nodes(folder) as (here, there, network):
            for node in (here, there):
                node.feeds._buffers = ReorderBuffers(REORDER_WINDOW_S)
            break_(here, there)
            there.repeat(there.recovery.recheck)
            story = Story(here, there, network)
            await story.happen()
            return await story.judged(folder / "chat.db")

    return asyncio.run(main())


def test_no_violations_with_all_safeguards_enabled(tmp_path: Path) -> None:
    assert judged(tmp_path, nothing).clean


def test_without_rechecks_the_end_is_lost(tmp_path: Path) -> None:
    """No later message reveals the gap."""
    verdict = judged(tmp_path, without_rechecks)
    assert {(lost.entry.text, lost.where) for lost in verdict.lost} == {("last-1", Where.END)}


@pytest.mark.long
def test_without_hold_back_the_middle_is_lost(tmp_path: Path) -> None:
    """Messages on the slow link are skipped, and dropped when they arrive."""
    verdict = judged(tmp_path, without_hold_back)
    assert {lost.where for lost in verdict.lost} & {Where.MIDDLE, Where.PREFIX}
    assert {lost.entry.text.split("-")[0] for lost in verdict.lost} <= {"slow", "last", "retried"}


def test_without_order_messages_come_late_and_twice(tmp_path: Path) -> None:
    """Late over the slow link; twice, as the retry is published again."""
    verdict = judged(tmp_path, without_order)
    assert verdict.out_of_order
    assert verdict.doubled


def test_without_the_duplicate_check_a_retry_is_a_second_message(tmp_path: Path) -> None:
    """It is duplicated in the database and for every client."""
    verdict = judged(tmp_path, without_duplicate_check)
    assert {finding.entry.text for finding in verdict.doubled} == {"retried-1"}
