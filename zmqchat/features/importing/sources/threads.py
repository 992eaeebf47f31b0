"""Joins a customer's *threads*, the conversations of another system, into one history.

Each thread becomes a topic. Threads follow each other even if their times overlap, and open ones
come last, since only the last topic of a conversation can be open.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple

from msgspec import UNSET, UnsetType
from msgspec.structs import replace

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.source import History
from zmqchat.features.importing.format.spool import Spool

ThreadItem = records.Message | records.Entry


class _SpooledItem(NamedTuple):
    """An item in a form that can be decoded: one of the two is set."""

    message: records.Message | None
    entry: records.Entry | None


@dataclass(kw_only=True)
class OutsideThread:
    """A conversation, a ticket or an e-mail thread."""

    id: str
    items: Iterable[ThreadItem]  # without seqs; read once, and sorted stably by time
    is_open: bool = False
    closed_at: datetime | None = None  # by default, the time of its last message
    labels: Sequence[str] = ()
    assignee: str | None = None
    is_urgent: bool = False
    waiting_since: datetime | UnsetType | None = UNSET  # by default, derived from its messages


@dataclass
class _Outline:
    """A thread whose items are in the spool."""

    thread: OutsideThread
    started_at: datetime
    last_at: datetime
    message_count: int = 0
    waiting_since: datetime | None = None


@contextmanager
def join_threads(customer: str, threads: Iterable[OutsideThread]) -> Iterator[History]:
    """Read the threads, in any order. The history can be read until the block ends."""
    with closing(Spool(_SpooledItem)) as spool:
        outlines = [found for thread in threads if (found := _store(spool, thread, customer))]
        outlines.sort(key=lambda one: (one.thread.is_open, one.started_at, one.thread.id))
        yield History(
            conversation=_build_case(customer, outlines),
            messages=(one for one in _number(spool, outlines) if isinstance(one, records.Message)),
            entries=(one for one in _number(spool, outlines) if isinstance(one, records.Entry)),
            topics=list(_build_topics(outlines)),
        )


def attach_files(message: records.Message, files: Sequence[records.File]) -> list[records.Message]:
    """Return one message per file, of which the first has the text."""
    if not files:
        return [message]
    further = (
        replace(message, id=f"{message.id}/{number}", msg="", formatted=None, file=file)
        for number, file in enumerate(files[1:], 2)
    )
    return [replace(message, file=files[0]), *further]


def _store(spool: Spool[_SpooledItem], thread: OutsideThread, customer: str) -> _Outline | None:
    earliest = None
    for item in thread.items:
        pair = (item, None) if isinstance(item, records.Message) else (None, item)
        spool.add(thread.id, _SpooledItem(*pair), records.to_ms(item.create_time))
        earliest = min(earliest or item.create_time, item.create_time)
    if earliest is None:
        return None
    outline = _Outline(thread, earliest, earliest)
    for message, _ in spool.read(thread.id):
        if message is None:
            continue
        outline.message_count += 1
        outline.last_at = message.create_time
        if message.author == customer:
            outline.waiting_since = outline.waiting_since or message.create_time
        elif not message.interim:
            outline.waiting_since = None
    if thread.waiting_since is not UNSET:
        outline.waiting_since = thread.waiting_since
    return outline


def _number(spool: Spool[_SpooledItem], outlines: list[_Outline]) -> Iterator[ThreadItem]:
    seq = 0
    for outline in outlines:
        for message, entry in spool.read(outline.thread.id):
            seq += message is not None
            if item := message or entry:
                item.seq = seq
                yield item


def _build_case(customer: str, outlines: list[_Outline]) -> records.Conversation:
    """The customer waits if any open thread is unanswered."""
    pending = [outline for outline in outlines if outline.thread.is_open]
    return records.Conversation(
        conversation=customer,
        done=not pending,
        assignee=next(filter(None, (one.thread.assignee for one in reversed(pending))), None),
        urgent=any(one.thread.is_urgent for one in pending),
        waiting_since=min(filter(None, (one.waiting_since for one in pending)), default=None),
    )


def _build_topics(outlines: list[_Outline]) -> Iterator[records.Topic]:
    is_open = any(outline.thread.is_open for outline in outlines)
    shown = [outline for outline in outlines if outline.message_count]
    first_seq = 1
    for outline in shown:
        ended_at = max(outline.last_at, outline.thread.closed_at or outline.last_at)
        yield records.Topic(
            id=outline.thread.id,
            first_seq=first_seq,
            started_at=outline.started_at,
            ended_at=None if is_open and outline is shown[-1] else ended_at,
            labels=list(outline.thread.labels),
        )
        first_seq += outline.message_count
