"""Stores what became of answers that leave the chat; `delivery_rules` decides the transitions.

An answer that stays in the chat has no row. A row holds no address and no text.
"""

from collections.abc import Collection, Iterator, Sequence
from typing import Any, NamedTuple

import msgspec
from peewee import fn

from zmqchat.protocol.cases import (
    NOTE,
    SEPARATE_REPLY_REASONS,
    ArticleReason,
    CaseAction,
    HoldReason,
    RequeueReason,
    VisitorReason,
)
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.delivery import EMAIL_CHANNEL, DeliveryReport, DeliveryState, FailureReason
from zmqchat.store.cases import case_history, cases, references, topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_events import (
    AnswerFailed,
    AnswerNotChanged,
    AnswerResent,
    CopyFailed,
    ForwardFailed,
    Snooze,
)
from zmqchat.store.cases.case_rules import TEMPLATE_SNOOZE_MS
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, Author
from zmqchat.store.cases.wait_rules import unless_ahead
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, insert_row, update_row
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import authors
from zmqchat.store.messages.delivery_rules import ARRIVED, Progress, advance, next_attempt
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    DeliveryStateTable,
    MessageTable,
    fetch_rows,
)

MAX_REPORTS = 500  # a conversation's list has at most this many, the newest ones


class DeliveryResult(NamedTuple):
    """A channel's report about one answer."""

    seq: int
    state: DeliveryState
    reason: str | None = None
    version: int | None = None  # of the text that was sent; None if it is unchanged
    attempt: int | None = None  # None for the result of a new attempt
    recipient_hash: str | None = None  # None if it is unchanged


class Recorded(NamedTuple):
    """The effects of `record` that the desk must be notified of."""

    has_changed: bool = False
    case_updates: Sequence[cases.CaseUpdate] = ()
    elsewhere: Sequence[tuple[str, cases.CaseUpdate]] = ()  # in the source of a forward


def record(
    transactions: Transactions, conversation: str, channel: str, results: Sequence[DeliveryResult]
) -> Recorded:
    with transactions.write() as now_ms:
        return apply(transactions, now_ms, conversation, channel, results)


def apply(
    transactions: Transactions,
    now_ms: int,
    conversation: str,
    channel: str,
    results: Sequence[DeliveryResult],
) -> Recorded:
    """Store results in an open transaction, and queue the customer if an answer may be lost.

    Results for deleted messages are ignored.
    """
    database, has_changed, updates = transactions.database, False, []
    row, first_sent = None, 0
    elsewhere: cases.Updates = []
    lock_case(database, conversation)
    # Newest first, so that an answer that fails too does not end the wait of an earlier one.
    for result in sorted(results, key=lambda result: -result.seq):
        if (row := topics.find_conversation(database, conversation)) is None:
            break
        is_failure = result.state in case_history.LOST_STATES
        event = _failure_event(transactions, row, result) if is_failure else None
        ends_doubt = result.state in ARRIVED and _list_unknown(database, conversation, [result.seq])
        state = _store(transactions, now_ms, row, channel, result)
        has_changed |= state is not None
        is_lost = state in case_history.LOST_STATES
        if is_lost and event is not None:
            updates.append(cases.apply(transactions, now_ms, row, event))
        if is_lost and (template := case_history.find_template(database, row, result.seq)):
            updates.append(cases.apply(transactions, now_ms, row, AnswerFailed(template, None)))
        if (state, channel, result.seq) == (DeliveryState.FAILED, EMAIL_CHANNEL, 1) and event:
            failed = ForwardFailed((event.answer.author,))
            elsewhere = references.report_on_forward(transactions, now_ms, conversation, failed)
        if state is DeliveryState.SENT or ends_doubt:
            first_sent = result.seq
    if first_sent and row and (resent := _resent_event(database, row, first_sent, now_ms)):
        updates.append(cases.apply(transactions, now_ms, row, resent))
    return Recorded(has_changed, [update for update in updates if update is not None], elsewhere)


def confirm_arrival(
    transactions: Transactions, conversation: str, viewer: Viewer, seqs: Collection[int]
) -> Recorded:
    """Record unknown deliveries as sent, on an agent's word. A later bounce still counts."""
    with transactions.write() as now_ms:
        cases.lock(transactions.database, conversation, viewer)
        reports = _list_unknown(transactions.database, conversation, seqs)
        updates: list[cases.CaseUpdate] = []
        for channel in sorted({report.channel for report in reports}):
            results = [
                DeliveryResult(report.seq, DeliveryState.SENT, attempt=report.attempts)
                for report in reports
                if report.channel == channel
            ]
            updates += apply(transactions, now_ms, conversation, channel, results).case_updates
        return Recorded(bool(reports), updates)


def _list_unknown(
    database: Database, conversation: str, seqs: Collection[int]
) -> list[DeliveryReport]:
    query = _select((ConversationTable.customer == conversation) & MessageTable.seq.in_(list(seqs)))
    return [one for one in _read(database, query).values() if one.state is DeliveryState.UNKNOWN]


def _store(
    transactions: Transactions,
    now_ms: int,
    row: ConversationTable,
    channel: str,
    result: DeliveryResult,
) -> DeliveryState | None:
    """Return the new state, or None if nothing but the number of attempts has changed."""
    database, table, message = transactions.database, DeliveryStateTable, MessageTable
    query = message.select(message.id).where(
        message.conversation == row.id, message.seq == result.seq
    )
    if (message_id := query.scalar(database)) is None:
        return None
    old = (
        table.select().where(table.message == message_id, table.channel == channel).first(database)
    )
    before = None if old is None else Progress(DeliveryState(old.state), old.reason, old.attempts)
    report = Progress(result.state, result.reason, result.attempt or next_attempt(before))
    after = advance(before, report)
    version = result.version or (0 if old is None else old.version)
    is_news = old is None or (old.state, old.reason, old.version) != (*after[:2], version)
    values = {
        "state": str(after.state),
        "reason": after.reason and str(after.reason),
        "attempts": after.attempt,
        "version": version,
        "at": now_ms if is_news else old.at,
    }
    if result.recipient_hash is not None:
        values["recipient_hash"] = result.recipient_hash
    if old is None:
        key = {"conversation": row.id, "message": message_id, "channel": channel}
        row_id = insert_row(database, table, values | key)
    else:
        row_id = old.id
        update_row(database, table, row_id, values)
    if not is_news:
        return None
    transactions.events.add_delivery(database.cursor(), row.customer, row_id, now_ms)
    return after.state


def _failure_event(
    transactions: Transactions, row: ConversationTable, result: DeliveryResult
) -> AnswerFailed | None:
    """Return the event for an answer that still stands, unless its failure needs no attention."""
    database, message, seq = transactions.database, MessageTable, result.seq
    if seq <= row.customer_read_seq:
        return None
    answer = case_history.find_any_answer(database, row, message.seq == seq)
    if answer is None or (answer.by_bot and _has_failed_before(database, row, seq, answer.author)):
        return None
    if transactions.events.is_channel_answer(row.customer, seq):  # no later reply links to it
        return AnswerFailed(answer, None)
    is_withheld = result.reason == FailureReason.TOO_MANY
    if is_withheld and not authors.has_person_answered(database, row.customer):
        return None  # probably junk; as for a visitor without an address, the chat has the answer
    return AnswerFailed(answer, case_history.find_answer(database, row, message.seq > seq))


def _resent_event(
    database: Database, row: ConversationTable, seq: int, now_ms: int
) -> AnswerResent | Snooze | None:
    """Return the event if the customer waits only because of failures that are now repaired."""
    if row.waiting_since is None or _find_last_decision(database, row) != RequeueReason.UNDELIVERED:
        return None
    message = MessageTable
    messages = message.select().where(message.conversation == row.id)
    if template := case_history.find_template(database, row, seq):
        agent = messages.select(message.agent).where(message.seq == seq).scalar(database)
        until = min(template.at, now_ms) + TEMPLATE_SNOOZE_MS
        by = Author(template.author, agent)
        return Snooze(by, until=until, awaits_reply=True) if until > now_ms else None
    if (answer := case_history.find_answer(database, row, message.seq == seq)) is None:
        return None
    # A scheduled answer may have been written at any time during the wait.
    is_scheduled = messages.where(message.seq == seq, message.after_seq.is_null(False)).exists(
        database
    )
    # After a set-back, an answer's time does not tell either; see `message_times`.
    is_unsure = is_scheduled or not unless_ahead(answer.at, now_ms, 0)
    is_unsure = is_unsure or case_history.find_untraced_answer(database, row) is not None
    written_at = min(answer.at, row.waiting_since) if is_unsure else answer.at
    is_missed = (message.seq > row.customer_read_seq) & case_history.is_answer(row.customer)
    is_missed &= case_history.may_be_lost(since_ms=row.waiting_since)
    is_new = (message.seq > seq) | (message.edit_time >= written_at)
    is_open = is_missed | (case_history.is_question_by(row.customer) & is_new)
    return None if messages.where(is_open).exists(database) else AnswerResent(answer)


def _find_last_decision(database: Database, row: ConversationTable) -> str | None:
    """Return the added reason of the last entry that may have queued the customer."""
    entry = CaseEntryTable
    kind, added_reason = fn.COALESCE(entry.kind, ""), fn.COALESCE(entry.added_reason, "")
    is_plain_note = (kind == NOTE) & entry.reason.is_null() & (added_reason == "")
    is_assignment = kind.in_([str(CaseAction.TAKE), str(CaseAction.UNASSIGN)]) | (
        (kind == str(CaseAction.ASSIGN)) & (entry.author == SYSTEM_AUTHOR.account)
    )
    is_remark = added_reason.in_(
        [str(one) for one in (*ArticleReason, *HoldReason, *VisitorReason, *SEPARATE_REPLY_REASONS)]
    )
    is_remark |= added_reason == str(RequeueReason.COPY_FAILED)
    query = entry.select(entry.added_reason).where(
        entry.conversation == row.id, ~(is_plain_note | is_assignment | is_remark)
    )
    reason: str | None = query.order_by(entry.id.desc()).limit(1).scalar(database)
    return reason


def _has_failed_before(database: Database, row: ConversationTable, seq: int, author: str) -> bool:
    """Whether an author's earlier answer has failed since the customer last wrote.

    A bot that answers every waiting customer would otherwise answer its own failures forever.
    """
    message, in_conversation = MessageTable, MessageTable.conversation == row.id
    questions = message.select(fn.MAX(message.seq)).where(
        in_conversation, message.author == row.customer
    )
    failed = message.select(message.id).where(
        in_conversation,
        message.seq.between(questions.scalar(database) or 0, seq - 1),
        message.author == author,
        case_history.may_be_lost(),
    )
    return bool(failed.exists(database))


def note_unchanged(transactions: Transactions, now_ms: int, message_id: int) -> Recorded:
    """Notify the desk, in an open transaction, that a channel has not followed an edit."""
    query = MessageTable.select(ConversationTable.customer)
    query = query.join(ConversationTable).where(MessageTable.id == message_id)
    updates = [
        cases.apply_if_exists(transactions, now_ms, customer, AnswerNotChanged())
        for (customer,) in fetch_rows(transactions.database, query)
    ]
    return Recorded(case_updates=[update for update in updates if update is not None])


def find_next_attempts(
    database: Database, conversation: str, channel: str, seqs: Collection[int]
) -> dict[int, int]:
    """Return, by seq, the number of an attempt that begins now. Later reports must name it."""
    reports = read_by_seq(database, conversation, channel, seqs).values()
    current = {one.seq: Progress(one.state, one.reason, one.attempts) for one in reports}
    return {seq: next_attempt(current.get(seq)) for seq in seqs}


def read_by_seq(
    database: Database, conversation: str, channel: str, seqs: Collection[int]
) -> dict[int, DeliveryReport]:
    """Return the states of these answers, by their row ids."""
    query = _select(ConversationTable.customer == conversation)
    is_wanted = (DeliveryStateTable.channel == channel) & MessageTable.seq.in_(list(seqs))
    return _read(database, query.where(is_wanted))


def note_failed_copy(
    transactions: Transactions, now_ms: int, conversation: str, seqs: list[int]
) -> Recorded:
    """Notify an e-mail's authors. Its states are reported again, so that desks reload details."""
    database, table = transactions.database, DeliveryStateTable
    ids = list(read_by_seq(database, conversation, EMAIL_CHANNEL, seqs))
    table.update(at=now_ms).where(table.id.in_(ids)).execute(database)
    query = MessageTable.select(MessageTable.author).join(ConversationTable).distinct()
    query = query.where(ConversationTable.customer == conversation, MessageTable.seq.in_(seqs))
    event = CopyFailed(tuple(author for (author,) in fetch_rows(database, query)))
    update = cases.apply_if_exists(transactions, now_ms, conversation, event)
    return Recorded(bool(ids), [update] if update else [])


def list_reports(database: Database, conversation: str) -> list[DeliveryReport]:
    """Return a conversation's newest `MAX_REPORTS` states, oldest first."""
    rows = _select_newest(database, conversation, MAX_REPORTS)
    return list(_to_reports(rows).values())[::-1]


@PreparedQuery
def _select_newest(conversation: str, limit: int) -> Any:
    query = _select(ConversationTable.customer == conversation)
    return query.order_by(MessageTable.seq.desc()).limit(limit)


def read_by_id(database: Database, ids: Collection[int]) -> dict[int, DeliveryReport]:
    return _read(database, _select(DeliveryStateTable.id.in_(list(ids)))) if ids else {}


def changed_since(database: Database, since_ms: int) -> list[DeliveryReport]:
    return list(_to_reports(_select_changed(database, since_ms)).values())


@PreparedQuery
def _select_changed(since_ms: int) -> Any:
    return _select(DeliveryStateTable.at >= since_ms)


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    query = _select(ConversationTable.customer == name).order_by(MessageTable.seq)
    return map(msgspec.to_builtins, _read(database, query).values())


def _select(where: Any) -> Any:
    table = DeliveryStateTable
    columns = (table.channel, table.state, table.reason, table.attempts, table.at)
    query = table.select(table.id, ConversationTable.customer, MessageTable.seq, *columns)
    return query.join(ConversationTable).switch(table).join(MessageTable).where(where)


def _read(database: Database, query: Any) -> dict[int, DeliveryReport]:
    return _to_reports(fetch_rows(database, query))


def _to_reports(rows: list[tuple[Any, ...]]) -> dict[int, DeliveryReport]:
    return {
        row: DeliveryReport(name, seq, channel, DeliveryState(state), reason, tries, iso_time(at))
        for row, name, seq, channel, state, reason, tries, at in rows
    }
