"""The rows of the desk's lists, and their cursors. `store.queue` has the order of the queue."""

import collections
import hashlib
import re
from collections.abc import Collection, Sequence
from typing import Any

import peewee
from msgspec.structs import replace
from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol import client_events
from zmqchat.protocol.client_events import iso_time, parse_iso_time
from zmqchat.protocol.delivery import TEMPLATE_PREFIX, DeliveryState, FailureReason
from zmqchat.store.cases.case_history import is_notice
from zmqchat.store.cases.topics import (
    had_label,
    has_label,
    narrow_to_rare_label,
    select_earlier_labels,
)
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import ConversationHead
from zmqchat.store.db.rows import IS_SNOOZED, MESSAGE_ROW, MessageRow
from zmqchat.store.db.visibility import IS_LISTED, UNRESTRICTED, Viewer, visible
from zmqchat.store.messages.conversations import STATE_ROW, message_rows, state_from_row
from zmqchat.store.models import (
    ConversationTable,
    DeliveryStateTable,
    MessageEditTable,
    MessageTable,
    fetch_rows,
)

_CURSOR = re.compile("([0-9]{1,18})-([0-9]{1,18})")  # each fits a BIGINT
_WAKE_CURSOR = re.compile("w([0-9]{1,18})-(.+)")  # the time, and the conversation
_NEVER_MS = 2**53 - 1  # for a snooze without a time; the desk's ``inbox.js`` must agree
# A subquery with ">= 0" makes the database use the index on `snoozed_at`, instead of scanning all
# conversations in list order. COALESCE hides the other columns, whose indexes SQLite would prefer.
SNOOZED_IDS = ConversationTable.select(ConversationTable.id).where(
    ConversationTable.snoozed_at >= 0, fn.COALESCE(IS_SNOOZED, 0)
)


def list_heads(
    database: Database,
    *,
    before: str | None,
    limit: int,
    assignee: str | None = None,
    only_snoozed: bool = False,
    label: int | None = None,
    conditions: Sequence[Any] = (),
    viewer: Viewer = UNRESTRICTED,
) -> list[ConversationHead]:
    """List conversations, most recent first; ``before`` is a pagination cursor.

    ``assignee`` restricts the list to that agent's open conversations. ``label`` then matches the
    current topic, and otherwise any topic.
    """
    sort_column = ConversationTable.updated_at
    query = _heads_query(viewer).where(IS_LISTED, *conditions)
    if label is not None:
        query = query.where(had_label(label) if assignee is None else has_label(label))
    query = query.order_by(sort_column.desc(), ConversationTable.id.desc()).limit(limit)
    if assignee is not None:
        query = query.where(ConversationTable.assignee == assignee, ConversationTable.is_done == 0)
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
    query = _heads_query(viewer).where(since.is_null(False), *conditions)
    if label is not None:
        query = query.where(has_label(label))
    query = query.order_by(since, ConversationTable.id).limit(limit)
    if before is not None:
        from_ms, row_id = _resolve_cursor(database, before, since, viewer)
        query = _continue_after(query, (since, from_ms), (ConversationTable.id, row_id))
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
    query = _heads_query(viewer).where(table.id.in_(SNOOZED_IDS), IS_LISTED, *conditions)
    if label is not None:
        query = query.where(had_label(label))
    query = query.order_by(wakes_at, table.customer).limit(limit)
    if before is not None:
        match = _WAKE_CURSOR.fullmatch(before)
        if match is None:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"before: invalid cursor {before!r}")
        query = _continue_after(query, (wakes_at, int(match[1])), (table.customer, match[2]))
    heads = _read_heads(database, query, table.updated_at, viewer)
    return [replace(head, cursor=_wake_cursor(head)) for head in heads]


def _continue_after(query: Any, time: tuple[Any, int], key: tuple[Any, object]) -> Any:
    """Restrict an ascending list to the rows after a cursor, given as columns with their values.

    Without a key's value, all rows of that time are repeated. The time has a condition of its own,
    so that it can use an index.
    """
    (time_column, time_ms), (key_column, last_key) = time, key
    query = query.where(time_column >= time_ms)
    if last_key is None:
        return query
    return query.where((time_column > time_ms) | (key_column > last_key))


def _wake_cursor(head: ConversationHead) -> str:
    until = head.case.snoozed_until
    wakes_at = parse_iso_time(until) if until else _NEVER_MS
    return f"w{wakes_at}-{head.conversation}"


def get_heads(
    database: Database, conversations: Collection[str], viewer: Viewer
) -> dict[str, ConversationHead]:
    """Return the list rows of those conversations that exist and are visible."""
    heads: list[ConversationHead] = []
    for batch in batched(conversations):
        query = _heads_query(viewer).where(ConversationTable.customer.in_(batch))
        heads += _read_heads(database, query, ConversationTable.updated_at, viewer)
    return {head.conversation: head for head in heads}


def list_named(database: Database, conversations: Collection[str]) -> list[ConversationHead]:
    """Return the rows of the listed conversations among these. The caller checks visibility."""
    rows = [row for batch in batched(conversations) for row in _select_named(database, list(batch))]
    return _make_heads(database, rows, ConversationTable.updated_at, UNRESTRICTED)


@PreparedQuery
def _select_named(names: list[str]) -> Any:
    return _heads_query(UNRESTRICTED).where(ConversationTable.customer.in_(names), IS_LISTED)


def _is_answer(message: Any) -> Any:
    """Match the messages to the customer, except automatic ones and notices."""
    is_template = fn.SUBSTR(message.client_id, 1, len(TEMPLATE_PREFIX)) == TEMPLATE_PREFIX
    return (message.receiver == ConversationTable.customer) & (~message.is_interim | is_template)


def _select_answered_seq() -> Any:
    """Select the seq of the newest answer, or of the automatic messages that directly follow it.

    Desks count these as read, while an answer moves the stored read mark only if nothing before it
    is unread. The desk's ``roster.js`` applies the same rule to events.
    """
    table, answer, later = ConversationTable, MessageTable.alias(), MessageTable.alias()
    questions = later.select(later.seq).where(
        later.conversation == table.id, later.seq > answer.seq, later.receiver != table.customer
    )
    end = fn.COALESCE(questions.order_by(later.seq).limit(1), table.last_seq + 1)
    answers = answer.select(end - 1).where(answer.conversation == table.id, _is_answer(answer))
    newest = fn.COALESCE(answers.order_by(answer.seq.desc()).limit(1), 0)
    return peewee.Case(None, [(table.last_seq > table.desk_read_seq, newest)], 0)


# Without an alias, peewee guesses a type from the SQL text, which MySQL uses as the name.
_COMPUTED_ROW = (_select_answered_seq(), select_earlier_labels().alias("earlier_labels"))


def _heads_query(viewer: Viewer) -> Any:
    newest = (MessageTable.conversation == ConversationTable.id) & (
        MessageTable.seq == ConversationTable.last_seq
    )
    query = ConversationTable.select(ConversationTable.id, *STATE_ROW, *MESSAGE_ROW, *_COMPUTED_ROW)
    return query.join(MessageTable, peewee.JOIN.LEFT_OUTER, on=newest).where(visible(viewer))


def _read_heads(
    database: Database, query: Any, sort_column: Any, viewer: Viewer
) -> list[ConversationHead]:
    return _make_heads(database, list(fetch_rows(database, query)), sort_column, viewer)


def _make_heads(
    database: Database, rows: Sequence[Any], sort_column: Any, viewer: Viewer
) -> list[ConversationHead]:
    sort_index = 1 + [column is sort_column for column in STATE_ROW].index(True)
    uncounted = _find_uncounted(database, [row[0] for row in rows])
    heads = [_head_from_row(row, row[sort_index], viewer, uncounted[row[0]]) for row in rows]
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
    """Return, by conversation, the message before the away replies and notices that end it."""
    names = [
        head.conversation for head in heads if (message := head.last_message) and message.interim
    ]
    earlier, table = MessageTable.alias(), ConversationTable
    is_automatic = earlier.is_interim & earlier.agent.is_null() & (earlier.author != table.customer)
    seqs = earlier.select(earlier.seq).where(
        earlier.conversation == table.id, ~is_automatic, ~is_notice(earlier)
    )
    is_previous = MessageTable.seq == seqs.order_by(earlier.seq.desc()).limit(1)
    is_previous &= MessageTable.seq + 0 < table.last_seq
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


def _find_uncounted(database: Database, row_ids: list[int]) -> dict[int, dict[int, bool]]:
    """Return, by conversation id, the seqs after the desk's read mark that don't count as unread.

    A seq's value is True for a withdrawn message, and False for a notice.
    """
    seqs: dict[int, dict[int, bool]] = collections.defaultdict(dict)
    for ids in batched(row_ids):
        for row_id, seq, is_withdrawn in _select_uncounted(database, list(ids)):
            seqs[row_id][seq] = bool(is_withdrawn)
    return seqs


@PreparedQuery
def _select_uncounted(row_ids: list[int]) -> Any:
    return _select_withdrawn_unread(row_ids).union_all(_select_unread_notices(row_ids))


def _select_unread_notices(row_ids: list[int]) -> Any:
    """Search only after the newest answer: the read mark of a bot's conversation may never move."""
    table, message, answer = ConversationTable, MessageTable, MessageTable.alias()
    answers = answer.select(answer.seq).where(
        answer.conversation == table.id, answer.seq > table.desk_read_seq, _is_answer(answer)
    )
    start = fn.COALESCE(answers.order_by(answer.seq.desc()).limit(1), table.desk_read_seq)
    return (
        table.select(table.id, message.seq, message.is_withdrawn)
        .join(message, on=message.conversation == table.id)
        .where(table.id.in_(row_ids), table.last_seq > table.desk_read_seq, message.seq > start)
        .where(message.receiver == table.customer)
    )


def _select_withdrawn_unread(row_ids: list[int]) -> Any:
    edit = MessageEditTable  # far smaller than the message table
    return (
        edit.select(edit.conversation, MessageTable.seq, MessageTable.is_withdrawn)
        .join(MessageTable)
        .join(ConversationTable)
        .where(MessageTable.is_withdrawn, MessageTable.seq > ConversationTable.desk_read_seq)
        .where(edit.conversation.in_(row_ids))
    )


def _head_from_row(
    row: tuple[Any, ...], sort_value: int, viewer: Viewer, uncounted: dict[int, bool]
) -> ConversationHead:
    row_id, state = row[0], state_from_row(row[1 : 1 + len(STATE_ROW)])
    newest = MessageRow._make(row[1 + len(STATE_ROW) : -len(_COMPUTED_ROW)])
    answered_seq, earlier_labels = row[-len(_COMPUTED_ROW) :]
    # A message may have arrived, and been withdrawn, since the row was read.
    seqs = sorted(seq for seq in uncounted if seq <= state.last_seq)
    return ConversationHead(
        conversation=state.conversation,
        last_seq=state.last_seq,
        customer_read_seq=state.customer_read_seq,
        desk_read_seq=state.desk_read_seq,
        unread=state.last_seq - state.desk_read_seq - len(seqs),
        last_message=None if newest.id is None else newest.to_message(),
        updated_at=iso_time(state.updated_at_ms),
        case=state.case,
        cursor=f"{sort_value}-{_cursor_key(state.conversation) if viewer.restricted else row_id}",
        withdrawn_seqs=tuple(seq for seq in seqs if uncounted[seq]),
        notice_seqs=tuple(seq for seq in seqs if not uncounted[seq]),
        answered_seq=answered_seq if answered_seq > state.desk_read_seq else 0,
        earlier_labels=tuple(sorted(map(int, earlier_labels.split(",")))) if earlier_labels else (),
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
