"""Reads and writes case entries, together with the version of their case."""

import functools
from collections.abc import Callable
from typing import Any

import peewee
from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import (
    ArticleReason,
    AssignmentReason,
    BotReason,
    Case,
    ClosingReason,
    Entry,
    HoldReason,
    ReferenceReason,
    RequeueReason,
    VisitorReason,
)
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.cases import topics
from zmqchat.store.cases.case_state import NewEntry
from zmqchat.store.cases.entry_ids import EntryInsertion
from zmqchat.store.cases.imported import IS_IMPORTED
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.rows import CASE_ROW, make_case
from zmqchat.store.db.visibility import Viewer, may_change
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    fetch_rows,
)

_IS_IN_IMPORTED_HISTORY = IS_IMPORTED & (CaseEntryTable.seq <= ConversationTable.imported_seq)
_ENTRY_ROW = (
    CaseEntryTable.id,
    CaseEntryTable.kind,
    CaseEntryTable.author,
    CaseEntryTable.agent,
    CaseEntryTable.assignee,
    CaseEntryTable.msg,
    CaseEntryTable.create_time,
    CaseEntryTable.team,
    fn.COALESCE(CaseEntryTable.reason, CaseEntryTable.added_reason),
    peewee.Case(None, [(_IS_IN_IMPORTED_HISTORY, CaseEntryTable.seq)]),
    CaseEntryTable.by_program,
)
ADDED_REASONS = (
    RequeueReason.WITHDRAWN,
    RequeueReason.CANCELLED,
    RequeueReason.UNDELIVERED,
    RequeueReason.UNREAD,
    RequeueReason.COPY_FAILED,
    RequeueReason.NOT_SENT,
    RequeueReason.MAYBE_SENT,
    RequeueReason.NOT_CHANGED,
    ClosingReason.NO_ANSWER_NEEDED,
    ClosingReason.SOLVED,
    ClosingReason.UNCONFIRMED,
    ClosingReason.SPAM,
    ClosingReason.DUPLICATE,
    ClosingReason.CONTINUED,
    ClosingReason.REDIRECTED,
    AssignmentReason.SAME_CONTACT,
    *ReferenceReason,
    *ArticleReason,
    *BotReason,
    *HoldReason,
    *VisitorReason,
)

MAX_ENTRIES = 500  # a query returns at most this many entries, the newest ones


def lock_case(database: Database, conversation: str) -> None:
    """Lock a conversation's row, if it exists, until the transaction ends."""
    _touch_row.defer(database, conversation)


@PreparedQuery
def _touch_row(conversation: str) -> Any:
    table = ConversationTable
    return table.update(entries=table.entries).where(table.customer == conversation)


def check_access(database: Database, viewer: Viewer, conversation: str) -> None:
    """Lock a conversation against transfers; raise `Refused` if the viewer may not change it."""
    if viewer.restricted or viewer.auditor:
        lock_case(database, conversation)
        row = topics.find_conversation(database, conversation)
        if row is None or not may_change(viewer, row.team, row.assignee):
            raise Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {conversation!r}")


def list_entries(database: Database, conversation: str, after_id: int = 0) -> list[Entry]:
    """Return the newest `MAX_ENTRIES` entries with an id above ``after_id``, oldest first."""
    rows = _select_after(database, conversation, after_id, MAX_ENTRIES)
    return [_entry_from_row(*row) for row in reversed(rows)]


@PreparedQuery
def _select_after(conversation: str, after_id: int, limit: int) -> Any:
    return _select_entries(conversation, CaseEntryTable.id > after_id, limit)


def update_case(
    database: Database, now_ms: int, where: Any, values: dict[Any, Any], *, new_entries: int = 1
) -> int:
    """Update the matching cases, advancing their entry count and version; return how many."""
    return int(_build_update(now_ms, where, values, new_entries).execute(database))


def update_case_by_id(
    database: Database, now_ms: int, row_id: int, values: dict[str, Any], *, new_entries: int
) -> None:
    """Like `update_case`, as a prepared query. The values reach the driver unconverted."""
    update = _prepare_update(tuple(values))
    update.defer(database, now_ms, row_id, new_entries, *values.values())


@functools.cache
def _prepare_update(names: tuple[str, ...]) -> PreparedQuery[...]:
    def build(now_ms: int, row_id: int, new_entries: int, *values: object) -> Any:
        columns = dict(zip(names, values, strict=True))
        return _build_update(now_ms, ConversationTable.id == row_id, columns, new_entries)

    return PreparedQuery(build)


def _build_update(now_ms: int, where: Any, values: dict[Any, Any], new_entries: int) -> Any:
    version = ConversationTable.case_version
    next_version = peewee.Case(None, [(version >= now_ms, version + 1)], now_ms)
    updated_at = ConversationTable.updated_at
    values |= {
        ConversationTable.case_version: next_version,
        ConversationTable.entries: ConversationTable.entries + new_entries,
        updated_at: peewee.Case(None, [(updated_at > now_ms, updated_at)], now_ms),
    }
    return ConversationTable.update(values).where(where)


def add_entry(
    database: Database, now_ms: int, row_id: int, conversation: str, new: NewEntry
) -> Entry:
    """Store an entry after `update_case`."""
    table, kind, reason = CaseEntryTable, str(new.kind), new.reason and str(new.reason)
    if new.replaces is not None:
        table.update(kind=kind, msg=new.msg).where(table.id == new.replaces).execute(database)
        return read_entries(database, conversation, table.id == new.replaces)[0]
    insertion = EntryInsertion(database, row_id)
    row = topics.find_conversation(database, conversation)
    if row is None:
        raise RuntimeError("an entry needs a locked conversation")
    values = {
        "conversation": row.id,
        "seq": row.last_seq,
        "kind": kind,
        "author": new.by.account,
        "agent": new.by.display_name,
        "assignee": new.to,
        "msg": new.msg,
        "client_id": new.client_id,
        "create_time": now_ms,
        "team": new.team,
        "by_program": new.by_program or None,
        "added_reason" if reason in ADDED_REASONS else "reason": reason,
    }
    entry_id = insertion.run(values)
    topics.on_entry(database, row, kind)
    seq = row.last_seq if row.last_seq == row.imported_seq > 0 else None
    return _entry_from_row(
        entry_id, kind, *new.by, new.to, new.msg, now_ms, new.team, reason, seq, new.by_program
    )


def read_case(database: Database, conversation: str) -> Case:
    (row,) = _select_case(database, conversation)
    return make_case(*row)


@PreparedQuery
def _select_case(conversation: str) -> Any:
    return ConversationTable.select(*CASE_ROW).where(ConversationTable.customer == conversation)


def read_entries(
    database: Database, conversation: str, where: Any, limit: int = MAX_ENTRIES
) -> list[Entry]:
    rows = fetch_rows(database, _select_entries(conversation, where, limit))
    return [_entry_from_row(*row) for row in reversed(rows)]


class EntryFinder:
    """Decorates a function that builds a condition on entries, as for a `PreparedQuery`."""

    def __init__(self, build: Callable[..., Any]) -> None:
        def select(conversation: str, *args: object) -> Any:
            return _select_entries(conversation, build(*args), 1)

        self._select = PreparedQuery(select)

    def __call__(self, database: Database, conversation: str, *args: object) -> Entry | None:
        """Return the conversation's newest entry that matches."""
        rows = self._select(database, conversation, *args)
        return _entry_from_row(*rows[0]) if rows else None


def _select_entries(conversation: str, where: Any, limit: int) -> Any:
    return (
        CaseEntryTable.select(*_ENTRY_ROW)
        .join(ConversationTable)
        .where((ConversationTable.customer == conversation) & where)
        .order_by(CaseEntryTable.id.desc())
        .limit(limit)
    )


def _entry_from_row(*row: Any) -> Entry:
    row_id, kind, author, agent, to, msg, create_time, team, reason, seq, by_program = row
    time = iso_time(create_time)
    return Entry(row_id, kind, author, agent, to, msg, time, team, reason, seq, bool(by_program))
