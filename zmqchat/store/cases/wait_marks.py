"""Stores and reads the marks of waits; see `case_state.WaitMark`.

Marks have their own table, so the writer ends a wait without knowing about them. Most waits have
none.
"""

import collections
from collections.abc import Iterable
from typing import Any

from peewee import Case, fn

from zmqchat.protocol.cases import CaseAction
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, MarkKind, WaitMark
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    MessageTable,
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
    query = WaitMarkTable.select(ConversationTable.customer, *_COLUMNS).join(ConversationTable)
    return query.where(ConversationTable.customer.in_(customers))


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


def has_any(condition: Any = True) -> Any:
    """Match conversations that have a mark that meets the condition."""
    return fn.EXISTS(_select(WaitMarkTable.id).where(condition))


def is_marked() -> Any:
    """Match waiting cases that have got a mark during their wait."""
    return has_any(WaitMarkTable.at >= ConversationTable.waiting_since)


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
