"""Stores and reads the marks of waits; see `case_state.WaitMark`.

Marks have their own table, so the writer ends a wait without knowing about them. Most waits have
none.
"""

from __future__ import annotations

import collections
from collections.abc import Iterable
from typing import Any

from peewee import Case, fn

from zmqchat.protocol.cases import CaseAction
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, MarkKind, WaitMark
from zmqchat.store.cases.wait_clock import WaitClock
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    MessageTable,
    fetch_rows,
)
from zmqchat.store.models.desk import WaitMarkTable

MIN_DELAY_MS = 60_000  # a shorter one is ordinary polling, or a difference between two clocks

_COLUMNS = tuple(getattr(WaitMarkTable, name) for name in WaitMark._fields)


def read_own(database: Database, conversation_id: int) -> frozenset[WaitMark]:
    rows = _select_own(database, conversation_id)
    return frozenset(WaitMark(MarkKind(kind), *times) for kind, *times in rows)


@PreparedQuery
def _select_own(conversation_id: int) -> Any:
    return WaitMarkTable.select(*_COLUMNS).where(WaitMarkTable.conversation == conversation_id)


def read(database: Database, customers: Iterable[str]) -> dict[str, list[WaitMark]]:
    marks: dict[str, list[WaitMark]] = {}
    for batch in batched(customers):
        marks |= _group(_select_named(database, list(batch)))
    return marks


@PreparedQuery
def _select_named(customers: list[str]) -> Any:
    return _select_marks(ConversationTable.customer.in_(customers))


def read_since(database: Database, first_ms: int) -> WaitClock:
    """Return a clock for the current waits, and for those that have ended since a time."""
    table = ConversationTable
    is_changed = (table.updated_at + 0 >= first_ms) | (table.case_version >= first_ms)
    return WaitClock(_group(fetch_rows(database, _select_marks(is_changed | ~table.is_done))))


def _select_marks(where: Any) -> Any:
    query = WaitMarkTable.select(ConversationTable.customer, *_COLUMNS).join(ConversationTable)
    return query.where(where)


def _group(rows: Iterable[tuple[Any, ...]]) -> dict[str, list[WaitMark]]:
    marks = collections.defaultdict(list)
    for customer, kind, *times in rows:
        marks[customer].append(WaitMark(MarkKind(kind), *times))
    return marks


def save(
    database: Database,
    conversation_id: int,
    before: frozenset[WaitMark],
    after: frozenset[WaitMark],
) -> None:
    table = WaitMarkTable
    for mark in before - after:
        is_same = (table.kind == str(mark.kind), table.since == mark.since, table.at == mark.at)
        table.delete().where(table.conversation == conversation_id, *is_same).execute(database)
    for mark in after - before:
        _insert(database, conversation_id, mark)


def _insert(database: Database, conversation_id: int, mark: WaitMark) -> None:
    values = mark._asdict() | {"kind": str(mark.kind), "conversation": conversation_id}
    WaitMarkTable.insert(values).execute(database)


def add_arrival(database: Database, customer: str, read_at: int, received_at: int) -> None:
    """Record when the mail server received a mail, if it was read noticeably later."""
    if read_at - received_at < MIN_DELAY_MS:
        return
    query = ConversationTable.select(ConversationTable.id)
    conversation_id = query.where(ConversationTable.customer == customer).scalar(database)
    _insert(database, conversation_id, WaitMark(MarkKind.ARRIVAL, read_at, read_at, received_at))


def copy(database: Database, source_id: int, target_id: int, since: int) -> None:
    """Let a wait that moves to another conversation keep its measured start."""
    for mark in read_own(database, source_id) - read_own(database, target_id):
        if mark.since == since and mark.kind is not MarkKind.SNOOZE:
            _insert(database, target_id, mark)


def move(database: Database, conversation_id: int, since: int, new_since: int) -> None:
    """Let the marks of a wait follow it to an earlier time, at which they all apply."""
    table = WaitMarkTable
    start = Case(None, [(table.start > new_since, new_since)], table.start)
    update = table.update(since=new_since, at=new_since, start=start)
    update.where(table.conversation == conversation_id, table.since == since).execute(database)


# SQL for queries that include `ConversationTable`.


def _select(*columns: Any) -> Any:
    return WaitMarkTable.select(*columns).where(WaitMarkTable.conversation == ConversationTable.id)


def is_marked() -> Any:
    """Match waiting cases that have got a mark during their wait."""
    mark = WaitMarkTable
    return fn.EXISTS(_select(mark.id).where(mark.at >= ConversationTable.waiting_since))


def restarted_since(since: Any, at: Any) -> Any:
    """Return a wait's start for programs. Unlike in `WaitClock`, only a follow-up moves it."""
    mark = WaitMarkTable
    is_restart = mark.kind == str(MarkKind.FOLLOW_UP)
    latest = _select(fn.MAX(mark.start)).where(is_restart, mark.since == since, mark.at <= at)
    return fn.COALESCE(latest, since)


def is_handed_over() -> Any:
    """Match rows of `EndedWaitTable` that a bot answered, and that were queued again for a person.

    For programs, such an answer ends no wait: the next wait has the same start, and replaces it.
    """
    mark = WaitMarkTable
    wait = EndedWaitTable
    other = EndedWaitTable.alias()
    # Several waits can share a start, and a mark concerns only the last one before it.
    between = other.select(other.id).where(
        other.conversation == wait.conversation,
        other.since == wait.since,
        (other.ended_at + 0).between(wait.ended_at + 1, mark.at - 1),  # "+ 0" avoids its index
    )
    restarts = _select(mark.id).where(
        mark.kind == str(MarkKind.RESTART), mark.since == wait.since, mark.at > wait.ended_at
    )
    return fn.EXISTS(restarts.where(~fn.EXISTS(between)))


def is_follow_up() -> Any:
    """Match rows of `EndedWaitTable` in which no answer was owed: the team queued the case."""
    mark = WaitMarkTable
    wait = EndedWaitTable
    written_at = fn.COALESCE(MessageTable.edit_time, MessageTable.create_time)
    questions = MessageTable.select(MessageTable.id).where(
        MessageTable.conversation == wait.conversation,
        MessageTable.author == ConversationTable.customer,
        MessageTable.create_time.between(mark.at, wait.ended_at)
        | written_at.between(mark.at, wait.ended_at),
    )
    marked_unanswered = CaseEntryTable.select(CaseEntryTable.id).where(
        CaseEntryTable.conversation == wait.conversation,
        # COALESCE and "+ 0" avoid the large indexes of these columns.
        fn.COALESCE(CaseEntryTable.kind, "") == str(CaseAction.WAIT),
        (CaseEntryTable.create_time + 0).between(mark.at, wait.ended_at),
        CaseEntryTable.author != SYSTEM_AUTHOR.account,
    )
    follow_ups = _select(mark.id).where(
        mark.kind == str(MarkKind.FOLLOW_UP), mark.since == wait.since, mark.at <= wait.ended_at
    )
    return fn.EXISTS(follow_ups.where(~fn.EXISTS(questions), ~fn.EXISTS(marked_unanswered)))
