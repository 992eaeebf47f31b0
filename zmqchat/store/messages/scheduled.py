"""Scheduled messages: delivered at a set time, or held until their sender releases them.

The delivering node first marks the row, so that the message can no longer be cancelled. The node
then stores the message under its client id, and finally deletes the row. The client id ensures that
the message is stored only once, even if several nodes deliver it.

A row with a ``letter`` is an e-mail that becomes several messages. It is claimed like any other,
and delivered by the e-mail feature.
"""

from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

import msgspec
from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.card_numbers import is_same_text
from zmqchat.protocol.client_events import Message, iso_time
from zmqchat.protocol.server_events import LetterFields, Receipt
from zmqchat.store.accounts import nonces, returns
from zmqchat.store.cases import cases, topics
from zmqchat.store.cases.case_events import AnswerScheduled, ScheduledAnswerCancelled
from zmqchat.store.cases.case_history import ANSWERS_NOTHING
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import Draft
from zmqchat.store.db.rows import MessageRow, is_bot
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import cancellations, conversations, files
from zmqchat.store.messages.drafts import has_same_content, reply_problem
from zmqchat.store.models import ConversationTable, MessageTable, ScheduledMessageTable, fetch_rows

_author, _client_id = ScheduledMessageTable.author, ScheduledMessageTable.client_id
_due_at, _is_held = ScheduledMessageTable.due_at, ScheduledMessageTable.is_held
# JSON escapes the quotation marks of a text, so no subject can match.
IS_LATER_LETTER = ScheduledMessageTable.letter.contains('"later":true')
AWAITS_UNDO = ScheduledMessageTable.letter.is_null(False) & ~IS_LATER_LETTER
IS_NOTICE = ScheduledMessageTable.after_seq == ANSWERS_NOTHING
# No answer overtakes a notice, which has no ``written_at``, so its row can reuse this column.
_start_done = ScheduledMessageTable.hold_if_answered


class DueMessage(NamedTuple):
    """A message whose delivery has begun."""

    row: int  # the id of its row in the scheduled message table
    draft: Draft
    written_at: int | None = None  # set for an agent's answer
    letter: str | None = None


class Schedule(NamedTuple):
    """When and where a message is delivered; see `add`."""

    due_at: int
    node: int
    max_scheduled: int
    is_held: bool = False
    hold_if_answered: bool = False


def add(
    transactions: Transactions,
    draft: Draft,
    due_at: int,
    *,
    is_held: bool,
    node: int,
    max_scheduled: int,
    hold_if_answered: bool = False,
) -> Receipt | None:
    """Schedule a message for delivery at ``due_at``; a held message expires at that time instead.

    Repeating the call changes nothing; it returns None once delivery has begun. Raise `Refused` if
    the client id belongs to another message, or if the author has reached ``max_scheduled``.
    """
    database = transactions.database
    is_answer = draft.by_desk and not is_held
    # Serialized with `retire_id`: either this sees the retired id, or the cancel sees this row.
    transaction = transactions.serialized if is_answer else transactions.write
    with transaction() as now_ms:
        existing = ScheduledMessageTable.select().where(
            _by_client_id(draft.author, draft.client_id)
        )
        if existing.bind(database).exists() or find_delivered(
            database, draft.author, draft.client_id, draft.conversation
        ):
            return find(database, draft)
        _check_not_retired(database, draft)
        schedule = Schedule(due_at, node, max_scheduled, is_held, hold_if_answered)
        return insert(transactions, now_ms, draft, schedule)


def insert(
    transactions: Transactions,
    now_ms: int,
    draft: Draft,
    schedule: Schedule,
    letter: LetterFields | None = None,
) -> Receipt:
    """Add the row of a message whose client id is new, in an open transaction."""
    database, table = transactions.database, ScheduledMessageTable
    due_at, node, max_scheduled, is_held, hold_if_answered = schedule
    if draft.returning is not None:
        name_hash = transactions.erased_names.hash_name(draft.author)
        returns.readmit(database, now_ms, draft.author, name_hash, draft.returning)
    for name in (draft.author, draft.conversation):
        if transactions.erased_names.is_erased(database, name):
            raise Refused(ErrorCode.ERASED, repr(name))
    if draft.file is not None:
        files.check_unsent(database, draft.file, draft.conversation, draft.author)
    is_reply = draft.by_desk and not is_held and (letter is None or letter.kind == "answer")
    needs_seq = is_reply or draft.reply_to
    last_seq = conversations.last_seq(database, draft.conversation) if needs_seq else 0
    if problem := reply_problem(draft, last_seq):
        raise Refused(ErrorCode.BAD_EVENT, problem)
    awaits_undo = letter is not None and not letter.later
    if not awaits_undo and _count_scheduled(database, draft.author) >= max_scheduled:
        raise Refused(ErrorCode.TOO_MANY_SCHEDULED, f"at most {max_scheduled}")
    row = {field: getattr(draft, field.name.removeprefix("is_")) for field in _DRAFT_COLUMNS}
    if draft.is_interim:
        row[table.after_seq] = ANSWERS_NOTHING
        row[_start_done] = draft.start_done
    elif is_reply:
        row[table.after_seq] = last_seq
        row[table.written_at] = now_ms
        row[table.hold_if_answered] = hold_if_answered
    if is_reply:
        transactions.events.pin_route(draft, now_ms, due_at)
    if letter is not None:
        row[table.letter] = msgspec.json.encode(letter).decode()
    table.insert(row | {_due_at: due_at, _is_held: is_held, table.node: node}).execute(database)
    if is_reply and not (draft.by_bot or draft.is_interim):
        _keep_bots_out(transactions, now_ms, draft.conversation)
    interim = draft.is_interim or msgspec.UNSET
    return Receipt(str(draft.client_id), interim=interim, **time_field(due_at, is_held))


def _keep_bots_out(transactions: Transactions, now_ms: int, customer: str) -> None:
    """Desks learn of this change by their next check for missed ones."""
    row = topics.find_conversation(transactions.database, customer)
    if row is not None and not (row.is_for_person or row.is_done):
        cases.apply_if_exists(transactions, now_ms, customer, AnswerScheduled())


def _count_scheduled(database: Database, author: str) -> int:
    """Count an author's rows, except letters that only wait for Undo."""
    table = ScheduledMessageTable
    return int(table.select().where(_author == author, ~AWAITS_UNDO).bind(database).count())


def find(database: Database, draft: Draft) -> Receipt | None:
    """Find a pending message; raise `Refused` if the client id belongs to another message."""
    pending = _by_client_id(draft.author, draft.client_id) & ScheduledMessageTable.node.is_null(
        False
    )
    query = ScheduledMessageTable.select(*SUMMARY_COLUMNS, IS_NOTICE).where(pending)
    for client_id, receiver, msg, file, due_at, is_held, is_notice in fetch_rows(database, query):
        if (receiver, file) != (draft.receiver, draft.file) or not is_same_text(msg, draft.msg):
            raise Refused(ErrorCode.CLIENT_ID_REUSED, repr(client_id))
        interim = bool(is_notice) or msgspec.UNSET
        return Receipt(client_id, duplicate=True, interim=interim, **time_field(due_at, is_held))
    return None


def mark_outdated(database: Database, customer: str, seq: int) -> None:
    """Treat answers as written before message ``seq``, which the customer has just edited."""
    table = ScheduledMessageTable
    query = table.select(table.id).where(table.receiver == customer, table.after_seq >= seq)
    # Writing by id avoids range locks.
    for ids in batched(row_id for (row_id,) in fetch_rows(database, query)):
        table.update(after_seq=seq - 1).where(table.id.in_(ids)).execute(database)


def release(transactions: Transactions, author: str, client_id: str) -> DueMessage | Message:
    """Claim a message for immediate delivery, or return it if it was already delivered.

    Raise `Refused` if there is no such message.
    """
    database = transactions.database
    with transactions.write() as now_ms:
        if rows := read_and_lock(database, _by_client_id(author, client_id)):
            return start_delivery(database, now_ms, rows)[0]
        if delivered := find_delivered(database, author, client_id):
            return delivered[0]
    raise Refused(ErrorCode.NOT_FOUND, f"{author!r} has no scheduled message {client_id!r}")


class TimetableRow(NamedTuple):
    """The fields of a scheduled answer whose changes a desk must learn about."""

    conversation: str
    author: str
    is_letter: bool
    client_id: str
    due_at: int
    is_held: bool


def read_timetable(database: Database) -> set[TimetableRow]:
    """Return a row for each scheduled answer. Callers compare two results to detect changes."""
    table = ScheduledMessageTable
    columns = (table.receiver, table.author, table.letter.is_null(False))
    query = table.select(*columns, table.client_id, table.due_at, table.is_held)
    rows = database.execute(query.where(table.agent.is_null(False))).fetchall()
    return set(map(TimetableRow._make, rows))


def read_authors(database: Database) -> set[tuple[str, str]]:
    """Return the receiver and the author of each answer."""
    table = ScheduledMessageTable
    query = table.select(table.receiver, table.author).where(table.agent.is_null(False))
    return set(database.execute(query).fetchall())


def find_receiver(database: Database, author: str, client_id: str) -> str | None:
    query = ScheduledMessageTable.select(ScheduledMessageTable.receiver)
    receiver: str | None = query.where(_by_client_id(author, client_id)).scalar(database)
    return receiver


def retire_id(transactions: Transactions, author: str, client_id: str) -> None:
    """Refuse an answer with this id from now on. Call this before `cancel`."""
    nonces.remember_request(transactions, _to_nonce(author, client_id))


def find_unless_retired(database: Database, draft: Draft) -> Receipt | None:
    """Like `find`, for a message to deliver now, such as one whose request came after its time."""
    pending = find(database, draft)
    if pending is None:
        _check_not_retired(database, draft)
    return pending


def _check_not_retired(database: Database, draft: Draft) -> None:
    if not draft.by_desk or not nonces.is_used(database, _to_nonce(draft.author, draft.client_id)):
        return
    # A cancel that came too late has also retired the id.
    if not find_delivered(database, draft.author, draft.client_id, draft.conversation):
        raise Refused(ErrorCode.CLIENT_ID_REUSED, "this message was cancelled")


def _to_nonce(author: str, client_id: str | None) -> str:
    return f"cancelled {author}\n{client_id}"


def cancel(transactions: Transactions, author: str, client_id: str) -> dict[str, cases.CaseUpdate]:
    """Delete a scheduled message, if there is one; raise `Refused` once delivery has begun.

    Return the changed case, if any, by its conversation.
    """
    with transactions.write() as now_ms:
        return cancel_in_transaction(transactions, now_ms, author, client_id)


def cancel_in_transaction(
    transactions: Transactions, now_ms: int, author: str, client_id: str
) -> dict[str, cases.CaseUpdate]:
    database, table = transactions.database, ScheduledMessageTable
    condition = _by_client_id(author, client_id)
    pending = condition & table.node.is_null(False)
    rows = fetch_rows(database, table.select(table.receiver, table.written_at).where(pending))
    if rows and table.delete().where(pending).execute(database):
        ((customer, written_at),) = rows
        cancellations.record(database, now_ms, author, client_id)
        transactions.events.unpin_route(customer, author, client_id)
        if written_at is None:
            return {}
        event = cancellation(database, customer, written_at)
        update = cases.apply_if_exists(transactions, now_ms, customer, event)
        return {} if update is None else {customer: update}
    # The order matters: the scheduled row is deleted only after the message is stored.
    in_delivery = table.select().where(condition).bind(database).exists()
    if in_delivery or find_delivered(database, author, client_id):
        raise Refused(ErrorCode.DELIVERED, repr(client_id))
    return {}


def cancellation(database: Database, customer: str, written_at: int) -> ScheduledAnswerCancelled:
    """Return the event for an answer that has just ceased to be scheduled."""
    table = ScheduledMessageTable
    others = table.select(fn.MIN(table.written_at + 0)).where(table.receiver == customer)
    return ScheduledAnswerCancelled(written_at, others.scalar(database))


def remove_undelivered(database: Database, author: str, client_id: str) -> DueMessage | None:
    """Delete a message's row; return the message, unless it was delivered or already removed."""
    where = _by_client_id(author, client_id)
    if due := lock(database, author, client_id):
        delete_rows(database, [due.row], where)
        delivered = find_delivered(database, author, client_id, due.draft.conversation)
        if not any(has_same_content(message, due.draft) for message in delivered):
            return due
    return None


def lock(database: Database, author: str, client_id: str) -> DueMessage | None:
    select = _select_for_update if database.for_update else _select_one
    return next((_from_row(row[:-1]) for row in select(database, author, client_id)), None)


def find_with_time(
    database: Database, author: str, client_id: str
) -> tuple[DueMessage, int] | None:
    """Return a message and its due time, without a lock."""
    for row in _select_one(database, author, client_id):
        return _from_row(row[:-1]), row[-1]
    return None


def _select_with_time(author: str, client_id: str) -> Any:
    return _select_rows(_by_client_id(author, client_id)).select_extend(_due_at)


_select_one = PreparedQuery(_select_with_time)


@PreparedQuery
def _select_for_update(author: str, client_id: str) -> Any:
    return _select_with_time(author, client_id).for_update()


def is_claimed(database: Database, author: str, client_id: str) -> bool:
    return bool(_select_claimed(database, author, client_id))


@PreparedQuery
def _select_claimed(author: str, client_id: str) -> Any:
    table = ScheduledMessageTable
    return table.select(table.id).where(_by_client_id(author, client_id), table.node.is_null())


def unclaim(database: Database, letter: DueMessage) -> None:
    """Let this transaction cancel a locked letter. Its row exists only until it is stored."""
    table = ScheduledMessageTable
    table.update(node=0).where(table.id == letter.row).execute(database)


def is_letter(database: Database, author: str, client_id: str) -> bool:
    query = ScheduledMessageTable.select().where(_by_client_id(author, client_id))
    return bool(query.where(ScheduledMessageTable.letter.is_null(False)).exists(database))


def _by_client_id(author: str, client_id: str | None) -> Any:
    return (_author == author) & (_client_id == client_id)


def read_and_lock(database: Database, where: Any) -> list[tuple[Any, ...]]:
    """Read rows, and lock them until the end of the transaction."""
    query = _select_rows(where)
    return fetch_rows(database, query.for_update() if database.for_update else query)


def _select_rows(where: Any) -> Any:
    table = ScheduledMessageTable
    query = table.select(table.id, _is_held, table.written_at, table.letter, *_DRAFT_COLUMNS)
    return query.select_extend(_start_done, is_bot(_author)).where(where)


def start_delivery(
    database: Database, now_ms: int, rows: Sequence[tuple[Any, ...]]
) -> list[DueMessage]:
    """Mark rows as being delivered. If delivery fails, they become overdue and are retried."""
    values = {ScheduledMessageTable.node: None, _due_at: now_ms, _is_held: False}
    ids = [row[0] for row in rows]
    if ids:
        ScheduledMessageTable.update(values).where(ScheduledMessageTable.id.in_(ids)).execute(
            database
        )
    return [_from_row(row) for row in rows]


def _from_row(row: tuple[Any, ...]) -> DueMessage:
    row_id, _, written_at, letter, *draft = row
    return DueMessage(row_id, _draft_from_row(*draft), written_at, letter)


def _draft_from_row(
    author: str,
    client_id: str,
    sender: str,
    receiver: str,
    agent: str | None,
    msg: str,
    file: str | None,
    reply_to: int | None,
    after_seq: int | None,
    is_formatted: int | None,
    button_count: int,
    is_generated: int,
    start_done: int,
    by_bot: int,
) -> Draft:
    by_desk = agent is not None
    is_notice = after_seq == ANSWERS_NOTHING
    conversation = receiver if by_desk else author
    parties = (conversation, author, by_desk, sender, receiver, agent)
    # A scheduled message does not assign the case, because its author may be offline by then.
    return Draft(
        *parties,
        msg,
        client_id,
        file=file,
        assigns_case=False,
        reply_to=reply_to,
        after_seq=None if is_notice else after_seq,
        is_interim=is_notice,
        start_done=is_notice and bool(start_done),
        formatted=bool(is_formatted),
        button_count=button_count,
        generated=bool(is_generated),
        by_bot=bool(by_bot),
    )


def delete_rows(database: Database, ids: Collection[int], where: Any) -> None:
    if ids:
        rows = ScheduledMessageTable.id.in_(list(ids)) & where
        ScheduledMessageTable.delete().where(rows).execute(database)


def find_delivered(
    database: Database, author: str, client_id: str | None, conversation: str | None = None
) -> list[Message]:
    """Find the stored message with this client id. If there are several, return the newest."""
    if conversation is None:
        rows = _select_delivered_anywhere(database, author, client_id)
    else:
        rows = _select_delivered_to(database, author, client_id, conversation)
    return [MessageRow._make(row).to_message() for row in rows]


def _select_delivered(author: str, client_id: str | None) -> Any:
    where = (MessageTable.client_id == client_id) & (MessageTable.author == author)
    return conversations.select_messages(where, MessageTable.id.desc()).limit(1)


_select_delivered_anywhere = PreparedQuery(_select_delivered)


@PreparedQuery
def _select_delivered_to(author: str, client_id: str | None, conversation: str) -> Any:
    return _select_delivered(author, client_id).where(ConversationTable.customer == conversation)


def time_field(due_at: int, is_held: int) -> dict[str, Any]:
    return {"held_until" if is_held else "due_at": iso_time(due_at)}


_DRAFT_COLUMNS = (
    _author,
    _client_id,
    ScheduledMessageTable.sender,
    ScheduledMessageTable.receiver,
    ScheduledMessageTable.agent,
    ScheduledMessageTable.msg,
    ScheduledMessageTable.file,
    ScheduledMessageTable.reply_to,
    ScheduledMessageTable.after_seq,
    ScheduledMessageTable.is_formatted,
    ScheduledMessageTable.button_count,
    ScheduledMessageTable.is_generated,
)
SUMMARY_COLUMNS = (
    _client_id,
    ScheduledMessageTable.receiver,
    ScheduledMessageTable.msg,
    ScheduledMessageTable.file,
    _due_at,
    _is_held,
)
