"""Which scheduled messages a node must deliver, and when.

The node that accepted a message also delivers it. Any other node takes over once the message is
`TAKEOVER_DELAY_MS` late, for example after a node failure.

An answer with ``hold_if_answered`` becomes a held message if a colleague has answered first; see
`scheduled_answers.hold_overtaken`.
"""

import functools
import math
from collections.abc import Collection
from typing import Any

from peewee import SQL, Select, fn

from zmqchat.store.cases import case_history
from zmqchat.store.db.dialects.base import Clock, Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages.scheduled import (
    DueMessage,
    delete_rows,
    read_and_lock,
    start_delivery,
)
from zmqchat.store.models import MessageTable, ScheduledMessageTable

TAKEOVER_DELAY_MS = 500
BATCH_ROWS = 500  # matches the writer's batch size

_author, _client_id = ScheduledMessageTable.author, ScheduledMessageTable.client_id
_due_at, _is_held = ScheduledMessageTable.due_at, ScheduledMessageTable.is_held


def is_any_due(database: Database, within_ms: int, clock: Clock, now_sql: str | None) -> bool:
    start_ms = 0 if now_sql else clock(database.cursor())
    return bool(_prepare_any_due(now_sql)(database, start_ms + within_ms))


@functools.cache
def _prepare_any_due(now_sql: str | None) -> PreparedQuery[int]:
    query = ScheduledMessageTable.select(_due_at).limit(1)
    return PreparedQuery(lambda ms: query.where(_due_at <= SQL(now_sql or "0") + ms))


def seconds_until_due(database: Database, node: int, clock: Clock, now_sql: str | None) -> float:
    """Return the seconds until a node must deliver its next message, or infinity.

    With ``now_sql``, the same statement reads the time, and ``clock`` is not needed.
    """
    ((first_due_at, local_due_at, now_ms),) = _prepare_first_due(now_sql)(database, node)
    if first_due_at is None:
        return math.inf
    due_at = (
        first_due_at + TAKEOVER_DELAY_MS
        if local_due_at is None
        else min(local_due_at, first_due_at + TAKEOVER_DELAY_MS)
    )
    if now_ms is None:
        now_ms = clock(database.cursor())
    return float(due_at - now_ms) / 1000


@functools.cache
def _prepare_first_due(now_sql: str | None) -> PreparedQuery[int]:
    """Select the first time on any node, the first on this one, and the current time."""

    def build(node: int) -> Any:
        first = ScheduledMessageTable.select(fn.MIN(_due_at))
        local = first.where(ScheduledMessageTable.node == node)
        return Select(columns=[first, local, SQL(now_sql or "NULL")])

    return PreparedQuery(build)


def claim_due(
    transactions: Transactions, node: int, processed: Collection[DueMessage]
) -> list[DueMessage]:
    """Claim the messages that a node must deliver now, and delete those already ``processed``.

    Held messages that have expired are discarded.
    """
    database = transactions.database
    with transactions.write() as now_ms:
        # SQLite may have reused the row ids of delivered messages.
        same_message = _author.in_([message.draft.author for message in processed])
        same_message &= _client_id.in_([message.draft.client_id for message in processed])
        delete_rows(
            database,
            [message.row for message in processed],
            same_message & ScheduledMessageTable.node.is_null(),
        )
        late_ms = now_ms - TAKEOVER_DELAY_MS
        is_due = _is_due(node, now_ms, late_ms)
        ids = [row_id for (row_id,) in _select_due(database, node, now_ms, late_ms, BATCH_ROWS)]
        # Lock by primary key; otherwise, concurrent nodes would wait for every row.
        rows = read_and_lock(database, ScheduledMessageTable.id.in_(ids) & is_due) if ids else []
        delete_rows(database, [row_id for row_id, is_held, *_ in rows if is_held], _is_held)
        rows.sort(key=lambda row: ids.index(row[0]))
        return start_delivery(database, now_ms, [row for row in rows if not row[1]])


def _is_due(node: int, now_ms: int, late_ms: int) -> Any:
    return (_due_at <= now_ms) & ((ScheduledMessageTable.node == node) | (_due_at <= late_ms))


@PreparedQuery
def _select_due(node: int, now_ms: int, late_ms: int, limit: int) -> Any:
    query = ScheduledMessageTable.select(ScheduledMessageTable.id).where(
        _is_due(node, now_ms, late_ms), ~is_overtaken(), ~_follows_colleague(now_ms)
    )
    return query.order_by(_due_at, ScheduledMessageTable.id).limit(limit)


def is_overtaken() -> Any:
    """Match the answers that must be held when due, because a colleague has answered."""
    table, message = ScheduledMessageTable, MessageTable
    is_by_colleague = (message.author != _author) & (message.create_time >= table.written_at)
    answers = case_history.select_human_answers(table.receiver).where(
        message.seq > table.after_seq, is_by_colleague
    )
    return _may_be_held() & fn.EXISTS(answers)


def _follows_colleague(now_ms: int) -> Any:
    """Match answers that are due together with a colleague's, which may be about to overtake."""
    table, other = ScheduledMessageTable, ScheduledMessageTable.alias()
    others = other.select(other.id).where(
        other.receiver == table.receiver,
        other.author != _author,
        other.written_at.is_null(False),
        other.due_at + 0 <= now_ms,
        other.node.is_null() | (other.id + 0 < table.id),
    )
    return _may_be_held() & fn.EXISTS(others)


def _may_be_held() -> Any:
    table = ScheduledMessageTable
    is_answer = table.written_at.is_null(False)  # a notice stores `start_done` in the same column
    return is_answer & table.hold_if_answered & ~_is_held & table.node.is_null(False)
