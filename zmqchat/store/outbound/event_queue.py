"""The queue of events for webhooks and e-mail.

Each conversation's events are delivered in order, so a failure delays that conversation's later
events. Retries use exponential backoff. Events that keep failing for `MAX_AGE_MS` are discarded;
that period restarts when a paused receiver resumes.

Notices (mail to many) are delivered after other events, and expire after `MAX_NOTICE_AGE_MS`. A
conversation that also has another event is treated like any other.
"""

from collections.abc import Collection, Iterator, Sequence
from typing import Any, NamedTuple

import peewee
from peewee import fn

from zmqchat import backoff
from zmqchat.protocol import webhooks
from zmqchat.protocol.cases import Case
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.delivery import EMAIL_CHANNEL, DeliveryState, FailureReason
from zmqchat.protocol.webhooks import ConversationLabel, EventKind, RatingDetails
from zmqchat.store.cases import topics
from zmqchat.store.channels import contacts
from zmqchat.store.db import audit_log, believed_date, key_values
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import clean_cause
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.rows import CASE_ROW, MESSAGE_ROW, MessageRow, make_case
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs.leases import RECEIVER_PREFIX
from zmqchat.store.messages import customer_profile, delivery_states, scheduled_review
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    DeliveryStateTable,
    EventTable,
    MessageTable,
    SettingTable,
    UserTable,
    fetch_rows,
)

MAX_AGE_MS = 24 * 3600 * 1000
MAX_NOTICE_AGE_MS = 7 * 24 * 3600 * 1000
MAX_BACKOFF_MS = 10 * 60 * 1000
MAX_DEFERRAL_MS = 30 * 60_000  # the longest delay that a sender chooses
BATCH_EVENTS = 20  # events read per conversation; kept small, since messages may be long
LISTED_EVENTS = 200  # per conversation, if their content is not read
CHAT_MAIL_RECEIVER = "mail"
IS_ANSWER = EventTable.kind == str(EventKind.ANSWER)
IS_CHANNEL_ANSWER = IS_ANSWER & (EventTable.receiver != CHAT_MAIL_RECEIVER)
CHANNEL_EDIT = "channel edit"  # the ``target`` of an edit that a channel must follow
_PAUSE_PREFIX = "paused_"
_QUEUE_COLUMNS = (EventTable.id, EventTable.at, EventTable.tries, EventTable.kind)
_MESSAGE_KINDS = (EventKind.MESSAGE, EventKind.EDITED, EventKind.ANSWER)


def is_notice(event: Any = EventTable) -> Any:
    """Match the events that send a message of ``/api/notices`` to its customer."""
    message = MessageTable.alias()
    notices = message.select(message.id).where(message.id == event.about, message.is_agent_notice)
    return (event.kind == str(EventKind.ANSWER)) & fn.EXISTS(notices)


class QueuedEvent(NamedTuple):
    """An event awaiting delivery."""

    row: int  # the id in the event table
    at_ms: int
    tries: int  # failed attempts
    kind: str
    event: webhooks.Event | None = None  # None if not read, or if its subject has been deleted
    is_notice: bool = False  # False if not read


class DeliveryFailure(NamedTuple):
    """A failed delivery of an event."""

    conversation: int
    row: int  # the id of the failed event
    tries: int  # failed attempts, including this one
    only_rows: Sequence[int] = ()  # the events to postpone, if not all of the conversation's


class Deferral(NamedTuple):
    """A later attempt for a conversation whose events do not count as failed or late."""

    conversation: int
    delay_ms: int
    only_rows: Sequence[int] = ()  # as in `DeliveryFailure`


def due_conversations(
    database: Database,
    receiver: str,
    now_ms: int,
    in_flight: Collection[int],
    limit: int,
    max_notices: int | None = None,
) -> list[int]:
    """Return the row ids of conversations with events that are due.

    Conversations that are ``in_flight``, or backing off after a failure, are omitted. Those with
    only notices come last, and at most ``max_notices`` of them.
    """
    omitted = list(in_flight) or [0]  # no row has this id; an empty list would omit all
    due = _select_due(database, receiver, now_ms, omitted, limit)
    personal = [row for row, notice in due if not notice]
    if len(personal) < len(due) == limit:  # the notices may hide further events
        personal = [row for row, _ in _select_personal(database, receiver, now_ms, omitted, limit)]
    notices = [row for row, notice in due if notice and row not in personal]
    return [*personal, *notices[:max_notices]][:limit]


@PreparedQuery
def _select_personal(receiver: str, now_ms: int, omitted: list[int], limit: int) -> Any:
    return _build_due(receiver, now_ms, omitted, limit).where(~is_notice())


@PreparedQuery
def _select_due(receiver: str, now_ms: int, omitted: list[int], limit: int) -> Any:
    return _build_due(receiver, now_ms, omitted, limit)


def _build_due(receiver: str, now_ms: int, omitted: list[int], limit: int) -> Any:
    other = EventTable.alias()
    in_backoff = other.select(other.id).where(
        other.conversation == EventTable.conversation,
        other.receiver == receiver,
        other.due_at > now_ms,
        other.tries > 0,
        ~is_notice(other),  # a new answer does not wait for a notice's next attempt
    )
    query = EventTable.select(EventTable.conversation, is_notice()).distinct()
    query = query.where(
        EventTable.receiver == receiver, EventTable.due_at <= now_ms, ~fn.EXISTS(in_backoff)
    )
    return query.where(EventTable.conversation.not_in(omitted)).limit(limit)


def count(database: Database, receiver: str) -> int:
    return sum(rows for (rows,) in _select_count(database, receiver))


@PreparedQuery
def _select_count(receiver: str) -> Any:
    """Grouped, so that an empty queue has no row; see `Store.poll`."""
    query = EventTable.select(fn.COUNT(EventTable.id)).where(EventTable.receiver == receiver)
    return query.group_by(EventTable.receiver)


def read_due(
    database: Database,
    receiver: str,
    now_ms: int,
    in_flight: Collection[int],
    limit: int,
    max_notices: int | None = None,
) -> dict[int, list[QueuedEvent]]:
    """Return the oldest events of each of the `due_conversations`."""
    due = due_conversations(database, receiver, now_ms, in_flight, limit, max_notices)
    oldest = {
        conversation: _select_oldest(database, receiver, conversation, BATCH_EVENTS)
        for conversation in due
    }
    events = read_rows(database, [row for rows in oldest.values() for row, *_ in rows])
    return {
        conversation: [events[row] for row, *_ in rows if row in events]
        for conversation, rows in oldest.items()
    }


def list_due(
    database: Database, receiver: str, now_ms: int, in_flight: Collection[int], limit: int
) -> dict[int, list[QueuedEvent]]:
    """Like `read_due`, but return more events, without reading their content."""
    return {
        conversation: [
            QueuedEvent(*row)
            for row in _select_oldest(database, receiver, conversation, LISTED_EVENTS)
        ]
        for conversation in due_conversations(database, receiver, now_ms, in_flight, limit)
    }


@PreparedQuery
def _select_oldest(receiver: str, conversation: int, limit: int) -> Any:
    query = EventTable.select(*_QUEUE_COLUMNS).order_by(EventTable.id).limit(limit)
    return query.where(EventTable.conversation == conversation, EventTable.receiver == receiver)


def read_rows(database: Database, rows: Collection[int]) -> dict[int, QueuedEvent]:
    """Return those of the events that are still queued, by their row ids."""
    return {one.row: one for batch in batched(rows) for one in _read_events(database, list(batch))}


class _EventRow(NamedTuple):
    """A row of `_select_events`."""

    id: int
    at_ms: int
    tries: int
    kind: EventKind
    is_notice: int
    about: Any  # the id of the event's message, rating or delivery state, or None
    display_name: str | None
    customer: str
    case: Sequence[Any]  # the columns of `CASE_ROW`


@PreparedQuery
def _select_events(rows: list[int]) -> Any:
    customer = UserTable.name == ConversationTable.customer
    columns = (is_notice(), EventTable.about, UserTable.display_name, ConversationTable.customer)
    query = EventTable.select(*_QUEUE_COLUMNS, *columns, *CASE_ROW)
    query = query.join(ConversationTable).join(UserTable, peewee.JOIN.LEFT_OUTER, on=customer)
    return query.where(EventTable.id.in_(rows))


def _read_events(database: Database, rows: list[int]) -> list[QueuedEvent]:
    case_start = _EventRow._fields.index("case")
    found = [
        _EventRow._make((*row[:case_start], row[case_start:]))
        for row in _select_events(database, rows)
    ]
    messages = _read_messages(database, [row.about for row in found if row.kind in _MESSAGE_KINDS])
    ratings = _read_ratings(database, [row.about for row in found if row.kind == EventKind.RATED])
    state_ids = [row.about for row in found if row.kind == EventKind.DELIVERY]
    states = delivery_states.read_by_id(database, state_ids)
    headings = contacts.read_headings(database, {row.customer for row in found})
    labelled = {row.customer for row in found if row.kind == EventKind.CASE}
    labels = topics.read_label_names(database, labelled)
    queued = []
    for row_id, at_ms, tries, kind, notice, about, display_name, name, case_row in found:
        case = make_case(*case_row)
        message = messages.get(about) if kind in _MESSAGE_KINDS else None
        rating = ratings.get(about) if kind == EventKind.RATED else None
        delivery = states.get(about) if kind == EventKind.DELIVERY else None
        profile = customer_profile.find(database, name) if kind == EventKind.CUSTOMER else None
        heading = headings.get(name, contacts.NO_HEADING)
        event = webhooks.Event(
            id=f"{at_ms:x}-{row_id}",
            kind=kind,
            time=iso_time(at_ms),
            conversation=name,
            display_name=display_name or name,
            message=message,
            case=case if about is None else None,
            rating=rating,
            delivery=delivery,
            email=None if profile is None else profile.preferred_email,
            subject=heading.subject,
            contact=heading.contact,
            labels=_describe_labels(labels[name], case) if kind == EventKind.CASE else None,
        )
        is_complete = about is None or any((message, rating, delivery))
        content = event if is_complete else None
        queued.append(QueuedEvent(row_id, at_ms, tries, kind, content, bool(notice)))
    return queued


def _describe_labels(names: dict[int, str], case: Case) -> list[ConversationLabel]:
    """Include earlier topics, since a new one may have begun while the event was queued."""
    return [ConversationLabel(label, name, label in case.labels) for label, name in names.items()]


@PreparedQuery
def _select_messages(ids: list[int]) -> Any:
    return MessageTable.select(*MESSAGE_ROW).join(ConversationTable).where(MessageTable.id.in_(ids))


def _read_messages(database: Database, ids: list[int]) -> dict[int, Any]:
    if not ids:
        return {}
    rows = map(MessageRow._make, _select_messages(database, ids))
    return {row.id: row.to_message() for row in rows}


def _read_ratings(database: Database, ids: Sequence[int]) -> dict[int, RatingDetails]:
    if not ids:
        return {}
    query = CaseEntryTable.select(
        CaseEntryTable.id, CaseEntryTable.kind, CaseEntryTable.msg, CaseEntryTable.assignee
    )
    results = fetch_rows(database, query.where(CaseEntryTable.id.in_(ids)))
    return {entry: RatingDetails(rating, msg, agent) for entry, rating, msg, agent in results}


def record_results(
    transactions: Transactions,
    receiver: str,
    delivered: Sequence[int],
    failures: Sequence[DeliveryFailure],
    deferrals: Sequence[Deferral] = (),
) -> None:
    """Delete delivered events, and postpone the events of the other conversations."""
    with transactions.write() as now_ms:
        database = transactions.database
        for batch in batched(delivered):
            _delete_events(database, list(batch))
        for conversation, row, tries, only_rows in failures:
            new_tries = peewee.Case(None, [(EventTable.id == row, tries)], EventTable.tries)
            update = EventTable.update(due_at=now_ms + backoff_ms(tries), tries=new_tries)
            update.where(_is_affected(receiver, conversation, only_rows)).execute(database)
        for conversation, delay_ms, only_rows in deferrals:
            update = EventTable.update(due_at=now_ms + delay_ms, tries=0)
            update.where(_is_affected(receiver, conversation, only_rows)).execute(database)


def _is_affected(receiver: str, conversation: int, only_rows: Sequence[int]) -> Any:
    if only_rows:
        return EventTable.id.in_(list(only_rows))
    return (EventTable.conversation == conversation) & (EventTable.receiver == receiver)


@PreparedQuery
def _delete_events(rows: list[int]) -> Any:
    return EventTable.delete().where(EventTable.id.in_(rows))


def backoff_ms(tries: int) -> int:
    """Return how long to wait after a number of failures.

    >>> [backoff_ms(tries) for tries in (1, 2, 3, 99)]
    [1000, 2000, 4000, 600000]
    """
    return backoff.exponential(tries, 500, MAX_BACKOFF_MS)


def retry_now(transactions: Transactions, receiver: str, *, only_failed: bool = False) -> None:
    """Make a receiver's events due now, or only those of conversations with a failed event."""
    now_ms = transactions.now_ms()
    where = (EventTable.receiver == receiver) & (EventTable.due_at > now_ms)
    if not only_failed:
        RowChange(EventTable, where, {"due_at": now_ms}).apply_gradually(transactions)
        return
    query = EventTable.select(EventTable.conversation).where(where, EventTable.tries > 0)
    for batch in batched(row for (row,) in fetch_rows(transactions.reader, query)):
        of_batch = where & EventTable.conversation.in_(batch)
        RowChange(EventTable, of_batch, {"due_at": now_ms}).apply_gradually(transactions)


def audit_dropped_mail(transactions: Transactions, recipient: str | None, cause: str) -> None:
    """Record that an e-mail will not be retried; ``recipient`` is an account, if it has one."""
    entry = AuditEntry("mail_given_up", "mail", recipient, detail=clean_cause(cause))
    with transactions.write() as now_ms:
        audit_log.add(transactions, now_ms, entry)


def postpone_expiry(transactions: Transactions, receiver: str) -> None:
    """Keep all events of a paused receiver for another `MAX_AGE_MS`."""
    with transactions.write() as now_ms:
        key_values.put(transactions.database, _PAUSE_PREFIX + receiver, str(now_ms))


def discard_expired(transactions: Transactions, receiver: str, display_name: str) -> int:
    """Discard expired events, add an audit log entry, and return the number discarded.

    ``display_name`` is the name of the receiver in that entry.
    """
    expiry_ms = believed_date.read_expiry_time_ms(transactions)
    cutoff_ms = expiry_ms - MAX_AGE_MS
    if int(key_values.get(transactions.reader, _PAUSE_PREFIX + receiver) or cutoff_ms) > cutoff_ms:
        return 0
    # Every event gets at least one attempt, unless it is older than twice `MAX_AGE_MS`.
    may_discard = (EventTable.tries > 0) | (EventTable.at < cutoff_ms - MAX_AGE_MS)
    may_discard &= ~is_notice() | (EventTable.at < expiry_ms - MAX_NOTICE_AGE_MS)
    where = (EventTable.receiver == receiver) & (EventTable.at < cutoff_ms) & may_discard
    where &= ~IS_CHANNEL_ANSWER  # `channel_answers.give_up` ends these, with a delivery state
    if not (rows := int(EventTable.select().where(where).bind(transactions.reader).count())):
        return 0
    with transactions.write() as now_ms:  # first, so that a crash cannot hide the loss
        detail = f"{rows} events that were rejected for a day"
        audit_log.add(
            transactions, now_ms, AuditEntry("events_given_up", display_name, detail=detail)
        )
        edits = EventTable.select(EventTable.about).where(where, EventTable.target == CHANNEL_EDIT)
        for (message_id,) in fetch_rows(transactions.database, edits.distinct()):
            delivery_states.note_unchanged(transactions, now_ms, message_id)
    if receiver == CHAT_MAIL_RECEIVER:
        _note_untried_mails(transactions, where)
    return RowChange(EventTable, where).apply_gradually(transactions)


def _note_untried_mails(transactions: Transactions, is_expired: Any) -> None:
    """Give a state to unread answers that never had an attempt, as after days without a node.

    `answer_mails.fail_abandoned` then fails them, so that their customers wait again.
    """
    reader, message, state = transactions.reader, MessageTable, DeliveryStateTable
    query = EventTable.select(ConversationTable.customer, message.seq).distinct()
    query = query.join(message, on=EventTable.about == message.id).join(ConversationTable)
    is_unread = (message.seq > ConversationTable.customer_read_seq) & ~message.is_withdrawn
    has_state = fn.EXISTS(state.select(state.id).where(state.message == message.id))
    hash_name = transactions.erased_names.hash_name
    for customer, seq in fetch_rows(reader, query.where(is_expired, is_unread, ~has_state)):
        address = customer_profile.find(reader, customer).preferred_email
        if address and not customer_profile.is_address_unsubscribed(reader, hash_name, address):
            result = delivery_states.DeliveryResult(
                seq, DeliveryState.QUEUED, FailureReason.UNAVAILABLE
            )
            delivery_states.record(transactions, customer, EMAIL_CHANNEL, [result])


def list_receivers(database: Database) -> set[str]:
    """Return the names of all receivers that have events or a lease."""
    queued = EventTable.select(EventTable.receiver).distinct()
    leases = SettingTable.select(SettingTable.key).where(
        SettingTable.key.startswith(RECEIVER_PREFIX)
    )
    names = {name for (name,) in fetch_rows(database, queued)}
    return names | {key.removeprefix(RECEIVER_PREFIX) for (key,) in fetch_rows(database, leases)}


def delete_receiver(transactions: Transactions, receiver: str) -> None:
    """Delete the events and the lease of a receiver, in short transactions."""
    RowChange(EventTable, EventTable.receiver == receiver).apply_gradually(transactions)
    keys = [RECEIVER_PREFIX + receiver, _PAUSE_PREFIX + receiver]
    with transactions.write():
        SettingTable.delete().where(SettingTable.key.in_(keys)).execute(transactions.database)


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    """Yield the queued events for a customer's conversation."""
    query = (
        EventTable.select(EventTable.kind, EventTable.at)
        .join(ConversationTable)
        .order_by(EventTable.id)
    )
    for kind, at_ms in fetch_rows(database, query.where(ConversationTable.customer == name)):
        yield {"conversation": name, "type": kind, "createTime": iso_time(at_ms)}


def claim_all_answers(database: Database) -> None:
    """Leave answers to a person after a restore or lost commits, since they may have left.

    Queued ones end as ``unknown``; see `channel_answers`. Repeating this is harmless.
    """
    scheduled_review.request(database)
    EventTable.update(target="restore").where(IS_CHANNEL_ANSWER).execute(database)
