"""Conversation queries: messages, latest seqs, read marks and the desk's conversation lists."""

from __future__ import annotations

import collections
import hashlib
import re
from collections.abc import Collection, Iterator, Sequence
from datetime import datetime
from typing import Any

import peewee
from msgspec.structs import replace
from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol import client_events
from zmqchat.protocol.client_events import MAX_NUMBER, iso_time
from zmqchat.protocol.delivery import DeliveryState, FailureReason
from zmqchat.store.cases.topics import has_label, narrow_to_rare_label
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched, first_page
from zmqchat.store.db.records import ConversationHead, ConversationState, Page
from zmqchat.store.db.rows import CASE_ROW, IS_SNOOZED, MESSAGE_ROW, MessageRow, make_case
from zmqchat.store.db.visibility import IS_LISTED, UNRESTRICTED, Viewer, visible
from zmqchat.store.models import (
    ConversationTable,
    DeliveryStateTable,
    MessageEditTable,
    MessageTable,
    fetch_rows,
)

OWN_MESSAGES = 200
_BATCH_ROWS = 50  # kept small, since each row can hold 64 KiB of text
_CURSOR = re.compile("([0-9]{1,18})-([0-9]{1,18})")  # each fits a BIGINT
_WAKE_CURSOR = re.compile("w([0-9]{1,18})-(.+)")  # the time, and the conversation
_NEVER_MS = 2**53 - 1  # for a snooze without a time; the desk's ``inbox.js`` must agree
# A subquery with ">= 0" makes the database use the index on `snoozed_at`, instead of scanning all
# conversations in list order. COALESCE hides the other columns, whose indexes SQLite would prefer.
SNOOZED_IDS = ConversationTable.select(ConversationTable.id).where(
    ConversationTable.snoozed_at >= 0, fn.COALESCE(IS_SNOOZED, 0)
)


def read_page(
    database: Database,
    conversation: str,
    *,
    before: int | None = None,
    after: int | None = None,
    limit: int = 200,
) -> Page:
    """Return the newest ``limit`` messages, or those directly before or after a seq.

    ``after`` takes precedence. The page may be shorter if messages are long; see `first_page`.
    """
    if limit < 1:
        raise ValueError(f"limit {limit}; expected at least 1")
    candidates = _iter_messages(database, conversation, before, after, min(limit + 1, _BATCH_ROWS))
    messages, has_more = first_page(candidates, limit)
    return Page(messages if after is not None else messages[::-1], has_more)


def _iter_messages(
    database: Database,
    conversation: str,
    before_seq: int | None,
    after_seq: int | None,
    batch_size: int,
) -> Iterator[client_events.Message]:
    """Yield the messages before or after a seq, in small batches because messages may be long."""
    order = MessageTable.seq.desc() if after_seq is None else MessageTable.seq
    while True:
        where = ConversationTable.customer == conversation
        if before_seq is not None:
            where &= MessageTable.seq < _clamp(before_seq)
        if after_seq is not None:
            where &= MessageTable.seq > _clamp(after_seq)
        rows = message_rows(database, where, order, batch_size)
        yield from (row.to_message() for row in rows)
        if len(rows) < batch_size:
            return
        if after_seq is None:
            before_seq = rows[-1].seq
        else:
            after_seq = rows[-1].seq


def read_range(
    database: Database, conversation: str, first: int, last: int
) -> list[client_events.Message]:
    """Return the messages ``first`` to ``last`` that exist, oldest first."""
    in_range = MessageTable.seq.between(_clamp(first), _clamp(last))
    where = (ConversationTable.customer == conversation) & in_range
    return [row.to_message() for row in message_rows(database, where, MessageTable.seq)]


def messages_by_id(database: Database, message_id: int) -> list[client_events.Message]:
    """Return the message with this id, if there is one."""
    return [row.to_message() for row in message_rows(database, MessageTable.id == message_id, None)]


def message_rows(
    database: Database, where: Any, order_by: Any, limit: int | None = None
) -> list[MessageRow]:
    query = (
        MessageTable.select(*MESSAGE_ROW).join(ConversationTable).where(where).order_by(order_by)
    )
    return [MessageRow._make(row) for row in fetch_rows(database, query.limit(limit))]


def list_own_seqs(database: Database, conversation: str, author: str) -> list[int]:
    """Return the seqs of an account's messages among the newest `OWN_MESSAGES`, in order."""
    query = (
        MessageTable.select(MessageTable.seq)
        .join(ConversationTable)
        .where(ConversationTable.customer == conversation, MessageTable.author == author)
        .where(MessageTable.seq > last_seq(database, conversation) - OWN_MESSAGES)
    )
    return [seq for (seq,) in fetch_rows(database, query.order_by(MessageTable.seq))]


def last_seq(database: Database, conversation: str, before_ms: int | None = None) -> int:
    """Return the highest seq, or 0; with ``before_ms``, consider only earlier messages."""
    if before_ms is not None:
        return _last_seq_before(database, conversation, _clamp(before_ms))
    query = ConversationTable.select(ConversationTable.last_seq)
    query = query.where(ConversationTable.customer == conversation)
    return int(query.bind(database).scalar() or 0)


def _last_seq_before(database: Database, conversation: str, before_ms: int) -> int:
    in_conversation = ConversationTable.customer == conversation
    seqs = MessageTable.select(MessageTable.seq).join(ConversationTable).where(in_conversation)
    older = seqs.where(MessageTable.create_time < before_ms).order_by(MessageTable.seq.desc())
    newest = older.limit(1).bind(database).scalar()
    if newest is not None:
        return int(newest)
    # If older messages have been purged, return the seq before the oldest remaining one.
    # Read the latest seq first, so that it excludes messages that arrive between the two reads.
    latest_seq = last_seq(database, conversation)
    oldest = seqs.order_by(MessageTable.seq).limit(1).bind(database).scalar()
    return latest_seq if oldest is None else int(oldest) - 1


def changed_since(database: Database, since_ms: int, limit: int) -> list[ConversationState]:
    """List conversations that have changed since ``since_ms``, oldest change first.

    A change becomes visible some time after its timestamp, so callers that poll must look back by
    `LOOK_BACK_MS`.
    """
    query = ConversationTable.select(*_STATE_ROW).where(
        ConversationTable.updated_at >= _clamp(since_ms)
    )
    query = query.order_by(ConversationTable.updated_at, ConversationTable.id).limit(limit)
    return _read_states(database, query)


def get_states(database: Database, conversations: Collection[str]) -> list[ConversationState]:
    """Return the states of these conversations, skipping unknown ones.

    This runs for each customer who connects. It is plain SQL, because peewee takes longer to build
    a statement than SQLite takes to run it.
    """
    states: list[ConversationState] = []
    for batch in batched(conversations):
        names = ", ".join([database.param] * len(batch))
        sql = f"SELECT {_STATE_COLUMNS} FROM conversation WHERE customer IN ({names})"  # nosec B608 # noqa: S608 - placeholders only
        states += map(_state_from_row, database.execute_sql(sql, batch).fetchall())
    return states


def is_visible(database: Database, conversation: str, viewer: Viewer) -> bool:
    """Whether a conversation exists and the viewer may see it."""
    query = ConversationTable.select().where(ConversationTable.customer == conversation)
    return bool(query.where(visible(viewer)).bind(database).exists())


def list_customers(
    database: Database, limit: int = 1000, viewer: Viewer = UNRESTRICTED
) -> list[str]:
    """List customers who have written, most recent first; a ``limit`` of 0 returns all."""
    customer_messages = MessageTable.select(MessageTable.id).where(
        MessageTable.conversation == ConversationTable.id,
        MessageTable.author == ConversationTable.customer,
    )
    query = ConversationTable.select(ConversationTable.customer)
    query = query.where(visible(viewer), fn.EXISTS(customer_messages))
    if limit and isinstance(database, peewee.MySQLDatabase):
        # A database server might sort all rows instead of reading the newest from the index.
        index_hint = peewee.SQL("FORCE INDEX (conversation_updated_at)")
        query = query.from_(peewee.NodeList((ConversationTable, index_hint)))
    query = query.order_by(ConversationTable.updated_at.desc(), ConversationTable.id.desc())
    return [name for (name,) in fetch_rows(database, query.limit(limit or None))]


def list_heads(
    database: Database,
    *,
    before: str | None,
    limit: int,
    assignee: str | None = None,
    only_snoozed: bool = False,
    customers: Any = None,
    label: int | None = None,
    conditions: Sequence[Any] = (),
    viewer: Viewer = UNRESTRICTED,
) -> list[ConversationHead]:
    """List conversations, most recent first; ``before`` is a pagination cursor.

    ``assignee`` restricts the list to that agent's open conversations, and ``customers`` to a list
    or a query of names.
    """
    sort_column = ConversationTable.updated_at
    query = _heads_query(viewer, label).where(IS_LISTED, *conditions)
    query = query.order_by(sort_column.desc(), ConversationTable.id.desc()).limit(limit)
    if assignee is not None:
        query = query.where(ConversationTable.assignee == assignee, ConversationTable.is_done == 0)
    if customers is not None:
        query = query.where(ConversationTable.customer.in_(customers))
    if only_snoozed:
        query = query.where(ConversationTable.id.in_(SNOOZED_IDS))
    elif label is not None:
        query = narrow_to_rare_label(database, query, label)
    if before is not None:
        updated_at, row_id = _resolve_cursor(database, before, sort_column, viewer)
        # Split into two conditions so that the first can use an index range scan.
        query = query.where(sort_column <= updated_at)
        if row_id is not None:
            query = query.where((sort_column < updated_at) | (ConversationTable.id < row_id))
    return _read_heads(database, query, sort_column, viewer)


def list_waiting(
    database: Database,
    *,
    before: str | None,
    limit: int,
    label: int | None = None,
    conditions: Sequence[Any] = (),
    viewer: Viewer = UNRESTRICTED,
) -> list[ConversationHead]:
    """List conversations whose customers are waiting for a reply, longest wait first."""
    since = ConversationTable.waiting_since
    query = _heads_query(viewer, label).where(since.is_null(False), *conditions)
    query = query.order_by(since, ConversationTable.id).limit(limit)
    if before is not None:
        from_ms, row_id = _resolve_cursor(database, before, since, viewer)
        query = query.where(since >= from_ms)
        if row_id is not None:
            query = query.where((since > from_ms) | (ConversationTable.id > row_id))
    return _read_heads(database, query, since, viewer)


def list_snoozed(
    database: Database,
    *,
    before: str | None,
    limit: int,
    label: int | None = None,
    conditions: Sequence[Any] = (),
    viewer: Viewer = UNRESTRICTED,
) -> list[ConversationHead]:
    """List snoozed conversations by wake-up time. Those without one come last."""
    table = ConversationTable
    wakes_at = fn.COALESCE(table.snoozed_until, _NEVER_MS)
    query = _heads_query(viewer, label).where(table.id.in_(SNOOZED_IDS), IS_LISTED, *conditions)
    query = query.order_by(wakes_at, table.customer).limit(limit)
    if before is not None:
        match = _WAKE_CURSOR.fullmatch(before)
        if match is None:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"before: invalid cursor {before!r}")
        from_ms = int(match[1])
        query = query.where(wakes_at >= from_ms, (wakes_at > from_ms) | (table.customer > match[2]))
    heads = _read_heads(database, query, table.updated_at, viewer)
    return [replace(head, cursor=_wake_cursor(head)) for head in heads]


def _wake_cursor(head: ConversationHead) -> str:
    until = head.case.snoozed_until
    wakes_at = round(datetime.fromisoformat(until).timestamp() * 1000) if until else _NEVER_MS
    return f"w{wakes_at}-{head.conversation}"


def get_heads(
    database: Database, conversations: Collection[str], viewer: Viewer
) -> dict[str, ConversationHead]:
    """Return the list rows of those conversations that exist and are visible."""
    heads: list[ConversationHead] = []
    for batch in batched(conversations):
        query = _heads_query(viewer, None).where(ConversationTable.customer.in_(batch))
        heads += _read_heads(database, query, ConversationTable.updated_at, viewer)
    return {head.conversation: head for head in heads}


def _heads_query(viewer: Viewer, label: int | None) -> Any:
    newest = (MessageTable.conversation == ConversationTable.id) & (
        MessageTable.seq == ConversationTable.last_seq
    )
    query = ConversationTable.select(ConversationTable.id, *_STATE_ROW, *MESSAGE_ROW)
    if label is not None:
        query = query.where(has_label(label))
    return query.join(MessageTable, peewee.JOIN.LEFT_OUTER, on=newest).where(visible(viewer))


def _read_heads(
    database: Database, query: Any, sort_column: Any, viewer: Viewer
) -> list[ConversationHead]:
    sort_index = 1 + [column.name for column in _STATE_ROW].index(sort_column.name)
    rows = list(fetch_rows(database, query))
    withdrawn = _find_withdrawn_unread(database, [row[0] for row in rows])
    heads = [_head_from_row(row, row[sort_index], viewer, withdrawn[row[0]]) for row in rows]
    failures, unconfirmed = _find_undelivered(database, heads)
    questions = _find_questions(database, heads)
    return [
        replace(
            head,
            failure=failures.get(head.conversation),
            question=questions.get(head.conversation),
            unconfirmed=head.conversation in unconfirmed,
        )
        for head in heads
    ]


def _find_questions(
    database: Database, heads: list[ConversationHead]
) -> dict[str, client_events.Message]:
    """Return, by conversation, the message before the last one, if the last is an away reply."""
    names = [
        head.conversation
        for head in heads
        if (message := head.last_message) and message.interim and message.agent is None
    ]
    is_previous = MessageTable.seq == ConversationTable.last_seq - 1
    return {
        row.conversation: row.to_message()
        for batch in batched(names)
        for row in message_rows(database, ConversationTable.customer.in_(batch) & is_previous, None)
    }


def _find_undelivered(
    database: Database, heads: list[ConversationHead]
) -> tuple[dict[str, str], set[str]]:
    """Return the conversations whose unread last message failed (and why), or is unconfirmed."""
    table, failures, unconfirmed = DeliveryStateTable, {}, set()
    unread = {
        int(message.id, 16): head.conversation
        for head in heads
        if (message := head.last_message)
        and message.sender != head.conversation
        and message.seq > head.customer_read_seq
        and not message.withdrawn
    }
    for ids in batched(unread):
        query = table.select(table.message, table.state, table.reason).where(table.message.in_(ids))
        for message_id, state, reason in fetch_rows(database, query):
            if state == DeliveryState.FAILED:
                failures[unread[message_id]] = reason or FailureReason.REFUSED.value
            elif state == DeliveryState.UNKNOWN:
                unconfirmed.add(unread[message_id])
    return failures, unconfirmed


def _find_withdrawn_unread(database: Database, row_ids: list[int]) -> dict[int, set[int]]:
    """Return, by conversation id, the seqs of the withdrawn messages that the desk has not read."""
    edit = MessageEditTable  # far smaller than the message table
    query = (
        edit.select(edit.conversation, MessageTable.seq)
        .join(MessageTable)
        .join(ConversationTable)
        .where(MessageTable.is_withdrawn, MessageTable.seq > ConversationTable.desk_read_seq)
    )
    seqs = collections.defaultdict(set)
    for ids in batched(row_ids):
        for row_id, seq in fetch_rows(database, query.where(edit.conversation.in_(ids))):
            seqs[row_id].add(seq)
    return seqs


def _head_from_row(
    row: tuple[Any, ...], sort_value: int, viewer: Viewer, withdrawn: set[int]
) -> ConversationHead:
    row_id, state = row[0], _state_from_row(row[1 : 1 + len(_STATE_ROW)])
    newest = MessageRow._make(row[1 + len(_STATE_ROW) :])
    # A message may have arrived, and been withdrawn, since the row was read.
    withdrawn_seqs = tuple(sorted(seq for seq in withdrawn if seq <= state.last_seq))
    return ConversationHead(
        conversation=state.conversation,
        last_seq=state.last_seq,
        customer_read_seq=state.customer_read_seq,
        desk_read_seq=state.desk_read_seq,
        unread=state.last_seq - state.desk_read_seq - len(withdrawn_seqs),
        last_message=None if newest.id is None else newest.to_message(),
        updated_at=iso_time(state.updated_at_ms),
        case=state.case,
        cursor=f"{sort_value}-{_cursor_key(state.conversation) if viewer.restricted else row_id}",
        withdrawn_seqs=withdrawn_seqs,
    )


def _cursor_key(conversation: str) -> int:
    """Return a substitute for the row id, since gaps between ids reveal hidden conversations."""
    return int.from_bytes(hashlib.sha256(conversation.encode()).digest()[:7])


def _resolve_cursor(
    database: Database, cursor: str, sort_column: Any, viewer: Viewer
) -> tuple[int, int | None]:
    """Return a cursor's time and row id; the id is None if the row has moved or become hidden."""
    time_ms, key = _parse_cursor(cursor)
    if not viewer.restricted:
        return time_ms, key
    query = ConversationTable.select(ConversationTable.customer, ConversationTable.id)
    rows = fetch_rows(database, query.where(sort_column == time_ms, visible(viewer)))
    return time_ms, next((row_id for name, row_id in rows if _cursor_key(name) == key), None)


def _parse_cursor(cursor: str) -> tuple[int, int]:
    match = _CURSOR.fullmatch(cursor)
    if match is None:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"before: invalid cursor {cursor!r}")
    return int(match[1]), int(match[2])


_STATE_ROW = (  # in the order of `ConversationState`
    ConversationTable.customer,
    ConversationTable.last_seq,
    ConversationTable.customer_read_seq,
    ConversationTable.desk_read_seq,
    ConversationTable.updated_at,
    *CASE_ROW,
)
_STATE_COLUMNS = ", ".join(column.column_name for column in _STATE_ROW)


def _read_states(database: Database, query: Any) -> list[ConversationState]:
    return [_state_from_row(row) for row in fetch_rows(database, query)]


def _state_from_row(row: tuple[Any, ...]) -> ConversationState:
    customer, last_seq, customer_read_seq, desk_read_seq, updated_at, *case = row
    read_seqs = (customer_read_seq, desk_read_seq)
    return ConversationState(customer, last_seq, *read_seqs, updated_at, make_case(*case))


def _clamp(number: int) -> int:
    """Clamp a number from a client to the range that the database can compare."""
    return max(0, min(number, MAX_NUMBER))
