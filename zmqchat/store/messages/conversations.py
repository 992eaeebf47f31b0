"""Conversation queries: messages, latest seqs and read marks."""

import sys
from collections.abc import Collection, Iterator
from typing import Any

import peewee
from peewee import fn

from zmqchat.protocol import client_events
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched, first_page
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import ConversationState, Page
from zmqchat.store.db.rows import (
    CASE_ROW,
    IS_BLOCKED,
    IS_BLOCKED_SQL,
    MESSAGE_ROW,
    MessageRow,
    make_case,
)
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer, may_see, visible
from zmqchat.store.messages import owners
from zmqchat.store.models import (
    ConversationTable,
    MessageTable,
    fetch_rows,
)

OWN_MESSAGES = 200
_BATCH_ROWS = 50  # kept small, since each row can hold 64 KiB of text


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


def _prepare_range(order: Any) -> PreparedQuery[[str, int, int, int]]:
    def select(conversation: str, after_seq: int, before_seq: int, limit: int) -> Any:
        query = MessageTable.select(*MESSAGE_ROW).join(ConversationTable)
        is_between = (MessageTable.seq > after_seq) & (MessageTable.seq < before_seq)
        query = query.where(ConversationTable.customer == conversation, is_between)
        return query.order_by(order).limit(limit)

    return PreparedQuery(select)


_select_forwards = _prepare_range(MessageTable.seq)
_select_backwards = _prepare_range(MessageTable.seq.desc())


def _iter_messages(
    database: Database,
    conversation: str,
    before_seq: int | None,
    after_seq: int | None,
    batch_size: int,
) -> Iterator[client_events.Message]:
    """Yield the messages before or after a seq, in small batches because messages may be long."""
    select = _select_backwards if after_seq is None else _select_forwards
    while True:
        low = 0 if after_seq is None else _clamp(after_seq)
        high = _clamp(sys.maxsize if before_seq is None else before_seq)
        found = select(database, conversation, low, high, batch_size)
        rows = [MessageRow._make(row) for row in found]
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
    query = select_messages(where, order_by)
    return [MessageRow._make(row) for row in fetch_rows(database, query.limit(limit))]


def select_messages(where: Any, order_by: Any) -> Any:
    return MessageTable.select(*MESSAGE_ROW).join(ConversationTable).where(where).order_by(order_by)


def list_own_seqs(database: Database, conversation: str, author: str) -> list[int]:
    """Return the seqs of an account's messages among the newest `OWN_MESSAGES`, in order."""
    return [seq for (seq,) in _select_own_seqs(database, conversation, author, OWN_MESSAGES)]


@PreparedQuery
def _select_own_seqs(conversation: str, author: str, count: int) -> Any:
    return (
        MessageTable.select(MessageTable.seq)
        .join(ConversationTable)
        .where(ConversationTable.customer == conversation, MessageTable.author == author)
        .where(MessageTable.seq > ConversationTable.last_seq - count)
        .order_by(MessageTable.seq)
    )


def last_seq(database: Database, conversation: str, before_ms: int | None = None) -> int:
    """Return the highest seq, or 0; with ``before_ms``, consider only earlier messages."""
    if before_ms is not None:
        return _last_seq_before(database, conversation, _clamp(before_ms))
    rows = _select_last_seq(database, conversation)
    return int(rows[0][0]) if rows else 0


@PreparedQuery
def _select_last_seq(conversation: str) -> Any:
    query = ConversationTable.select(ConversationTable.last_seq)
    return query.where(ConversationTable.customer == conversation)


def _last_seq_before(database: Database, conversation: str, before_ms: int) -> int:
    in_conversation = ConversationTable.customer == conversation
    seqs = MessageTable.select(MessageTable.seq).join(ConversationTable).where(in_conversation)
    # A message that is dated after its conversation's last change is from before a set-back.
    time = MessageTable.create_time
    is_older = (time < before_ms) | (time > ConversationTable.updated_at)
    older = seqs.where(is_older).order_by(MessageTable.seq.desc())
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
    query = ConversationTable.select(*STATE_ROW).where(
        ConversationTable.updated_at >= _clamp(since_ms)
    )
    query = query.order_by(ConversationTable.updated_at, ConversationTable.id).limit(limit)
    return _read_states(database, _force_updated_at_index(database, query))


def get_states(database: Database, conversations: Collection[str]) -> list[ConversationState]:
    """Return the states of these conversations, skipping unknown ones.

    This runs for each customer who connects. It is plain SQL, because peewee takes longer to build
    a statement than SQLite takes to run it.
    """
    states: list[ConversationState] = []
    for batch in batched(conversations):
        names = ", ".join([database.param] * len(batch))
        sql = f"SELECT {_STATE_COLUMNS} FROM conversation WHERE customer IN ({names})"  # noqa: S608 - placeholders only
        states += map(state_from_row, database.execute_sql(sql, batch).fetchall())
    return states


def read_marks(database: Database, conversation: str) -> tuple[int, int, int]:
    """Return the last seq, the customer's read mark and the desk's; 0 without a conversation."""
    rows = _select_marks(database, conversation)
    return rows[0] if rows else (0, 0, 0)


@PreparedQuery
def _select_marks(conversation: str) -> Any:
    table = ConversationTable
    query = table.select(table.last_seq, table.customer_read_seq, table.desk_read_seq)
    return query.where(table.customer == conversation)


def is_visible(database: Database, conversation: str, viewer: Viewer) -> bool:
    """Whether a conversation exists and the viewer may see it."""
    found = owners.read(database, [conversation])
    return any(may_see(viewer, *owner) for owner in found.values())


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
    if limit:
        query = _force_updated_at_index(database, query)
    query = query.order_by(ConversationTable.updated_at.desc(), ConversationTable.id.desc())
    return [name for (name,) in fetch_rows(database, query.limit(limit or None))]


def _force_updated_at_index(database: Database, query: Any) -> Any:
    """A database server might sort all rows, or read the index from its start."""
    if not isinstance(database, peewee.MySQLDatabase):
        return query
    index_hint = peewee.SQL("FORCE INDEX (conversation_updated_at)")
    return query.from_(peewee.NodeList((ConversationTable, index_hint)))


STATE_ROW: tuple[Any, ...] = (  # in the order of `ConversationState`
    ConversationTable.customer,
    ConversationTable.last_seq,
    ConversationTable.customer_read_seq,
    ConversationTable.desk_read_seq,
    ConversationTable.updated_at,
    *CASE_ROW,
)
_STATE_COLUMNS = ", ".join(
    IS_BLOCKED_SQL if column is IS_BLOCKED else column.column_name for column in STATE_ROW
)


def _read_states(database: Database, query: Any) -> list[ConversationState]:
    return [state_from_row(row) for row in fetch_rows(database, query)]


def state_from_row(row: tuple[Any, ...]) -> ConversationState:
    customer, last_seq, customer_read_seq, desk_read_seq, updated_at, *case = row
    read_seqs = (customer_read_seq, desk_read_seq)
    return ConversationState(customer, last_seq, *read_seqs, updated_at, make_case(*case))


def _clamp(number: int) -> int:
    """Clamp a number from a client to the range that the database can compare."""
    return max(0, min(number, MAX_NUMBER))
