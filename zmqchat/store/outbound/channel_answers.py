"""The queue of answers that go to a channel. Each ends as sent, unknown or failed.

An answer's event and its state ``queued`` are stored with the message. The event is deleted only
together with a final state. Right before a node hands an answer over, it writes a *claim* into the
event's ``target``. A claimed event is never sent again: without a result, it becomes ``unknown``.
Edits and withdrawals wait in the same queue. They can be repeated, and need no claim.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace
from peewee import JOIN, fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.client_events import Message
from zmqchat.protocol.delivery import EMAIL_CHANNEL, TEMPLATE_PREFIX, DeliveryState, FailureReason
from zmqchat.protocol.names import get_customer_channel
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.channels import routes, threads
from zmqchat.store.db import believed_date, key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.queue import MessageJob
from zmqchat.store.db.records import Draft
from zmqchat.store.db.rows import MessageRow, is_bot_account
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.jobs import leases
from zmqchat.store.messages import conversations, delivery_states
from zmqchat.store.messages.delivery_states import DeliveryResult, Recorded
from zmqchat.store.models import (
    ConversationTable,
    DeliveryStateTable,
    EventTable,
    FileTable,
    MessageTable,
    UserTable,
    fetch_rows,
)
from zmqchat.store.models.messenger_parts import MessengerPartTable
from zmqchat.store.outbound.event_queue import (
    BATCH_EVENTS,
    CHANNEL_EDIT,
    IS_CHANNEL_ANSWER,
    MAX_AGE_MS,
    MAX_NOTICE_AGE_MS,
    read_rows,
)

MAX_LETTER_MESSAGES = 250  # more than the files and texts of any letter
MAX_STRANDED = 100  # answers per run
NEW_CHANNEL_MS = 5000  # by then, a node that has a new channel also holds its lease

# A channel's own writes, in a transaction that has locked the conversation. It may run twice.
ChannelStep = Callable[[Database], None]
# Receives an answer before and after an edit, and its age in ms. Returns an obstacle, or "".
EditCheck = Callable[[Database, Message, Message, int], str]
CANNOT_EDIT = "the answer went to a channel that cannot change it"


class QueuedAnswer(NamedTuple):
    """An answer that awaits its next attempt."""

    row: int  # the id of its event; an agent's retry gets a new one
    message: Message
    route: ReplyRoute
    attempt: int
    is_automatic: bool  # by a bot, or a reminder
    is_claimed: bool
    is_to_former_address: bool = False
    is_notice: bool = False


def get_kind(customer: str) -> str:
    """Return the kind of a customer's channel. Only e-mail can continue a chat."""
    return get_customer_channel(customer) or EMAIL_CHANNEL


class ChannelRouter:
    """The `AnswerRouter`. It also queues for removed channels, so that answers fail visibly."""

    def __init__(self, database: Database) -> None:
        self.is_used = False
        self.delays_ms: Mapping[str, int] = {}  # by channel id
        self.edit_checks: Mapping[str, EditCheck | None] = {}
        self._database = database

    def take(self, answers: Sequence[MessageJob], now_ms: int) -> Collection[int]:
        customers = {job.draft.conversation for job in answers}
        if not (self.is_used or any(map(get_customer_channel, customers))):
            return ()
        self.is_used = True
        taken = set()
        for customer in routes.filter_customers(self._database, customers):
            jobs = [job for job in answers if job.draft.conversation == customer]
            for job in jobs:
                draft = job.draft  # a scheduled one is pinned already
                if draft.after_seq is None and (draft.reply_to or draft.reply_route is not None):
                    self.pin(draft, now_ms, now_ms, job.id)
            for ids in batched(job.id for job in jobs):
                taken.update(self._queue(customer, ids, now_ms))
        return taken

    def pin(self, draft: Draft, now_ms: int, at_ms: int, message_id: int = 0) -> None:
        database, key = self._database, routes.answer_key(draft.author, draft.client_id, message_id)
        customer, route = draft.conversation, threads.choose_route(database, draft)
        routes.pin(database, at_ms, customer, key, route)
        if route.channel:
            stored = MessageTable.select(MessageTable.seq).where(MessageTable.id == message_id)
            seq = stored.scalar(database) or conversations.last_seq(database, customer)
            threads.make_current(database, now_ms, draft, seq, route)

    def unpin(self, customer: str, author: str, client_id: str) -> None:
        routes.unpin(self._database, customer, routes.answer_key(author, client_id))

    def _queue(self, customer: str, ids: Sequence[int], now_ms: int) -> list[int]:
        database, taken = self._database, []
        routed = _find_routed(database, customer, MessageTable.id.in_(ids))
        if routed and not get_customer_channel(customer):
            moved = routes.move_former(database, now_ms, customer, [one.seq for one in routed])
            routed = [one for one in routed if one.seq not in moved]
        for answer in routed:
            _add_event(database, answer, now_ms, self.delays_ms.get(answer.channel, 0))
            DeliveryStateTable.insert(
                conversation=answer.conversation,
                message=answer.id,
                channel=get_kind(customer),
                version=0,
                state=str(DeliveryState.QUEUED),
                attempts=1,
                at=now_ms,
            ).execute(database)
            taken.append(answer.id)
        return taken

    def has_taken(self, customer: str, seq: int) -> bool:
        if not (self.is_used or get_customer_channel(customer)):
            return False
        return bool(routes.find_for_answers(self._database, customer, [seq]))

    def take_back(self, answer: MessageRow) -> str | None:
        if not (self.is_used or get_customer_channel(answer.conversation)):
            return None
        query = _select_queued(EventTable.id).where(MessageTable.id == answer.id, _has_not_left())
        if (row := query.scalar(self._database)) is None:
            return None
        EventTable.delete().where(EventTable.id == row).execute(self._database)
        return get_kind(answer.conversation)

    def take_edit(self, old: MessageRow, new: MessageRow, now_ms: int) -> None:
        if not (self.is_used or get_customer_channel(old.conversation)):
            return
        database, is_answer = self._database, MessageTable.id == old.id
        for answer in _find_routed(database, old.conversation, is_answer):
            check, age_ms = self.edit_checks.get(answer.channel), now_ms - old.create_time
            before, after = old.to_message(), new.to_message()
            obstacle = check(database, before, after, age_ms) if check else CANNOT_EDIT
            failed = MessageTable.select().where(is_answer, case_history.has_failed())
            if obstacle and not failed.exists(database):  # a failed answer has not arrived
                raise Refused(ErrorCode.NOT_EDITABLE, obstacle)
            if check:
                _add_event(database, answer, now_ms, 0, is_edit=True)


class _RoutedAnswer(NamedTuple):
    """A message with its channel. The first two fields are row ids."""

    id: int
    conversation: int
    seq: int
    channel: str


def _find_routed(database: Database, customer: str, where: Any) -> list[_RoutedAnswer]:
    query = MessageTable.select(MessageTable.seq, MessageTable.id, MessageTable.conversation)
    rows = sorted(fetch_rows(database, query.where(where)))
    found = routes.find_for_answers(database, customer, [seq for seq, _, _ in rows])
    return [
        _RoutedAnswer(row, conversation, seq, found[seq].channel)
        for seq, row, conversation in rows
        if seq in found
    ]


def _add_event(
    database: Database, answer: _RoutedAnswer, now_ms: int, delay_ms: int, *, is_edit: bool = False
) -> None:
    EventTable.insert(
        receiver=answer.channel,
        conversation=answer.conversation,
        kind=str(EventKind.EDITED if is_edit else EventKind.ANSWER),
        target=CHANNEL_EDIT if is_edit else None,
        about=answer.id,
        at=now_ms,
        due_at=now_ms + delay_ms,
        tries=0,
    ).execute(database)


def read(database: Database, customer: str, messages: Mapping[int, Message]) -> list[QueuedAnswer]:
    """Return the answers that are still queued; ``messages`` has them by the id of their event."""
    seqs, author = [message.seq for message in messages.values()], MessageTable.author
    found = routes.find_for_answers(database, customer, seqs)
    attempts = delivery_states.find_next_attempts(database, customer, get_kind(customer), seqs)
    is_automatic = (author == SYSTEM_AUTHOR.account) | is_bot_account()
    columns = (MessageTable.seq, is_automatic, EventTable.target, MessageTable.is_agent_notice)
    query = (
        EventTable.select(EventTable.id, *columns)
        .join(MessageTable, on=EventTable.about == MessageTable.id)
        .join(UserTable, JOIN.LEFT_OUTER, on=UserTable.name == author)
        .where(EventTable.id.in_(list(messages)))
    )
    answers, former = [], routes.filter_former(database, customer, found.values())
    for row, seq, auto, claim, notice in fetch_rows(database, query.order_by(EventTable.id)):
        route = found.get(seq, ReplyRoute())
        flags = (bool(auto), bool(claim), route in former, bool(notice))
        if auto and messages[row].agent is None:  # unlike a bot's answer; see RFC 3834
            route = replace(route, copies=())
        answers.append(QueuedAnswer(row, messages[row], route, attempts[seq], *flags))
    return answers


def read_letter(database: Database, first: QueuedAnswer) -> list[QueuedAnswer]:
    """Return the queued answers of the letter that starts with this one.

    One transaction has queued them, so they are consecutive, but they may exceed a batch.
    """
    customer = first.message.conversation
    query = EventTable.select(EventTable.id).join(ConversationTable)
    query = query.where(
        ConversationTable.customer == customer,
        EventTable.receiver == first.route.channel,
        EventTable.id > first.row,
        IS_CHANNEL_ANSWER,
    )
    query = query.order_by(EventTable.id).limit(MAX_LETTER_MESSAGES)
    rows = [row for (row,) in fetch_rows(database, query)]
    answers = [first]
    for start in range(0, len(rows), BATCH_EVENTS):
        events = read_rows(database, rows[start : start + BATCH_EVENTS]).values()
        messages = {one.row: one.event.message for one in events if one.event and one.event.message}
        for answer in read(database, customer, messages) if messages else ():
            if answer.route.letter != first.route.letter:
                return answers
            answers.append(answer)
    return answers


def has_upload(database: Database, customer: str, since_ms: int) -> bool:
    """Whether the desk has recently begun to upload a file that it has not sent yet."""
    table = FileTable
    query = table.select().where(table.conversation == customer, table.uploader != customer)
    return bool(query.where(table.message.is_null(), table.created_at > since_ms).exists(database))


def has_later(database: Database, row: int) -> bool:
    """Whether another event follows this one, for the same conversation and channel."""
    table, later = EventTable, EventTable.alias()
    is_alike = (later.conversation == table.conversation) & (later.receiver == table.receiver)
    query = table.select().join(later, on=is_alike).where(table.id == row, later.id > row)
    return bool(query.exists(database))


def claim(
    transactions: Transactions,
    answers: Sequence[QueuedAnswer],
    token: str,
    step: ChannelStep | None = None,
    *,
    is_repeatable: bool = False,
) -> bool:
    """Claim all answers; return False if one has another claim, or must no longer be sent."""
    database, customer = transactions.database, answers[0].message.conversation
    with transactions.write():
        lock_case(database, customer)
        rows = _list_own(database, answers, token)
        if len(rows) < len(answers) or routes.is_former(database, customer, answers[0].route):
            return False
        if step:
            step(database)
        if not is_repeatable:
            EventTable.update(target=token).where(EventTable.id.in_(rows)).execute(database)
        return True


def _list_own(database: Database, answers: Sequence[QueuedAnswer], token: str) -> list[int]:
    """List the events that are still queued, and have no other claim."""
    return [row for (row,) in _select_own(database, [one.row for one in answers], token)]


@PreparedQuery
def _select_own(rows: list[int], token: str) -> Any:
    is_own = fn.COALESCE(EventTable.target, token) == token
    return EventTable.select(EventTable.id).where(EventTable.id.in_(rows), is_own)


def finish(
    transactions: Transactions,
    answers: Sequence[QueuedAnswer],
    state: DeliveryState,
    reason: str | None,
    token: str,
    *,
    has_claimed: bool,
    step: ChannelStep | None = None,
) -> Recorded:
    """Store the result of an attempt; with ``queued``, another attempt follows."""
    database, customer = transactions.database, answers[0].message.conversation
    with transactions.write() as now_ms:
        lock_case(database, customer)
        rows = _list_own(database, answers, token)
        if step:
            step(database)
        is_final = state is not DeliveryState.QUEUED
        change: Any = EventTable.delete() if is_final else EventTable.update(target=None)
        change.where(EventTable.id.in_(rows)).execute(database)
        # If another node has given up on this claim, the result still resolves its ``unknown``.
        own = (state, reason)
        late = own if is_final else (DeliveryState.FAILED, reason or FailureReason.UNAVAILABLE)
        results = [
            DeliveryResult(message.seq, *(own if row in rows else late), message.version, attempt)
            for row, message, _, attempt, *_ in answers
            if has_claimed or row in rows
        ]
        return delivery_states.apply(transactions, now_ms, customer, get_kind(customer), results)


def finish_edit(transactions: Transactions, row: int, *, has_failed: bool) -> Recorded:
    """Delete the event of an edit."""
    database, is_row = transactions.database, EventTable.id == row
    with transactions.write() as now_ms:
        message_id = EventTable.select(EventTable.about).where(is_row).scalar(database)
        if EventTable.delete().where(is_row).execute(database) and has_failed:
            return delivery_states.note_unchanged(transactions, now_ms, message_id)
        return Recorded()


def _select_queued(*columns: Any) -> Any:
    state = DeliveryStateTable
    is_event = (EventTable.conversation == state.conversation) & (EventTable.about == state.message)
    query = state.select(*columns).join(MessageTable).join(ConversationTable)
    return query.join(EventTable, on=is_event & IS_CHANNEL_ANSWER)


def _has_not_left() -> Any:
    """Match queued answers of which the customer cannot have any part.

    An event that is younger than its message repeats an attempt, which may have arrived.
    """
    part, no_effect = MessengerPartTable, [str(DeliveryState.QUEUED), str(DeliveryState.FAILED)]
    parts = part.select(part.id).where(
        part.message == MessageTable.id, part.state.not_in(no_effect)
    )
    is_first = EventTable.at <= MessageTable.create_time
    is_queued = DeliveryStateTable.state == str(DeliveryState.QUEUED)
    return is_queued & is_first & EventTable.target.is_null() & ~fn.EXISTS(parts)


@PreparedQuery
def _select_any_queued() -> Any:
    is_queued = DeliveryStateTable.state == str(DeliveryState.QUEUED)
    return _select_queued(EventTable.id).where(is_queued).limit(1)


def list_stranded(
    database: Database, now_ms: int, channels: Collection[str]
) -> dict[tuple[str, FailureReason | None], list[int]]:
    """List the events that have expired, or whose channel is neither here nor on another node.

    They are grouped by customer, and by the reason for `give_up`.
    """
    table, stranded = EventTable, dict[tuple[str, FailureReason | None], list[int]]()
    if not _select_any_queued(database):
        return stranded
    expiry_ms = believed_date.expiry_time_ms(database, now_ms)
    is_expired = table.at < expiry_ms - MAX_AGE_MS
    is_expired &= ~MessageTable.is_agent_notice | (table.at < expiry_ms - MAX_NOTICE_AGE_MS)
    is_foreign = table.receiver.not_in(list(channels)) & (table.at < now_ms - NEW_CHANNEL_MS)
    query = _select_queued(ConversationTable.customer, table.id, table.receiver).where(
        DeliveryStateTable.state == str(DeliveryState.QUEUED), is_expired | is_foreign
    )
    # A letter's events have the same time. If the limit cut it, its rest could leave alone.
    times = {at for (at,) in fetch_rows(database, query.select(table.at).limit(MAX_STRANDED))}
    if not times:
        return stranded
    for customer, row, channel in fetch_rows(database, query.where(table.at.in_(list(times)))):
        if channel in channels:
            stranded.setdefault((customer, None), []).append(row)
        elif not _has_sender(database, now_ms, channel):
            stranded.setdefault((customer, FailureReason.CHANNEL_OFF), []).append(row)
    return stranded


def _has_sender(database: Database, now_ms: int, channel: str) -> bool:
    lease = key_values.get(database, leases.RECEIVER_PREFIX + channel) or leases.FREE
    return now_ms < int(lease.partition(" ")[2])


def give_up(
    transactions: Transactions, customer: str, rows: Sequence[int], reason: FailureReason | None
) -> Recorded:
    """End events: claimed ones as unknown, others as failed, by default for their last reason."""
    database, state = transactions.database, DeliveryStateTable
    with transactions.write() as now_ms:
        lock_case(database, customer)
        query = _select_queued(MessageTable.seq, EventTable.target, state.reason, state.attempts)
        query = query.where(EventTable.id.in_(rows), state.state == str(DeliveryState.QUEUED))
        results = [
            DeliveryResult(seq, DeliveryState.UNKNOWN)
            if is_claimed
            else DeliveryResult(
                seq, DeliveryState.FAILED, reason or last or FailureReason.UNAVAILABLE, None, number
            )
            for seq, is_claimed, last, number in fetch_rows(database, query)
        ]
        EventTable.delete().where(EventTable.id.in_(rows)).execute(database)
        return delivery_states.apply(transactions, now_ms, customer, get_kind(customer), results)


def _find_letter_start(database: Database, customer: str, seq: int) -> int:
    """Return the first seq of the letter that has this message, or else ``seq``."""
    letter = routes.find_for_answers(database, customer, [seq]).get(seq, ReplyRoute()).letter
    if letter is None:
        return seq
    earlier = routes.find_for_answers(database, customer, range(seq - MAX_LETTER_MESSAGES, seq))
    return min((one for one, route in earlier.items() if route.letter == letter), default=seq)


def queue_again(
    transactions: Transactions, customer: str, viewer: Viewer, seqs: Sequence[int] | None
) -> Recorded:
    """Queue answers that failed or were not confirmed: these, or else the recent ones."""
    database, message, state = transactions.database, MessageTable, DeliveryStateTable
    with transactions.write() as now_ms:
        row = cases.lock(database, customer, viewer)
        first_seq = _find_letter_start(database, customer, row.last_seq - BATCH_EVENTS + 1)
        is_recent = (message.seq >= first_seq) & message.agent.is_null(False)
        ended = [str(DeliveryState.FAILED), str(DeliveryState.UNKNOWN)]
        states = state.select(state.id).where(state.message == message.id, state.state.in_(ended))
        where = (message.conversation == row.id) & ~message.is_withdrawn & fn.EXISTS(states)
        where &= ~(
            message.is_interim & fn.COALESCE(message.client_id, "").startswith(TEMPLATE_PREFIX)
        )
        where &= is_recent if seqs is None else message.seq.in_(seqs)
        answers = _find_routed(database, customer, where)
        for answer in answers:
            # After a fast bounce, the event of the last attempt may still exist.
            is_same = (EventTable.conversation == row.id) & (EventTable.about == answer.id)
            EventTable.delete().where(is_same, IS_CHANNEL_ANSWER).execute(database)
            _add_event(database, answer, now_ms, 0)
        results = [DeliveryResult(answer.seq, DeliveryState.QUEUED) for answer in answers]
        return delivery_states.apply(transactions, now_ms, customer, get_kind(customer), results)
