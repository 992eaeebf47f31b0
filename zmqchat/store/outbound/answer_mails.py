"""Keeps the queue of e-mails to customers and their delivery states in agreement.

An answer gets a delivery state with its first attempt. Until then, it is only a queued event.
The state has a hash of the attempt's address, which shows whether the address has changed since.
"""

from collections.abc import Callable, Collection
from typing import Any

from peewee import JOIN, fn

from zmqchat.protocol.delivery import EMAIL_CHANNEL, DeliveryState, FailureReason
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.accounts import accounts
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile, delivery_states
from zmqchat.store.messages.delivery_states import DeliveryResult, Recorded
from zmqchat.store.models import (
    ConversationTable,
    DeliveryStateTable,
    EventTable,
    MessageTable,
    fetch_rows,
)
from zmqchat.store.outbound.event_queue import (
    BATCH_EVENTS,
    CHAT_MAIL_RECEIVER,
    IS_ANSWER,
    MAX_AGE_MS,
)

RECEIVER = CHAT_MAIL_RECEIVER
MAX_ABANDONED = 100  # conversations per run
MAX_FURTHER_ADDRESSES = 2  # per answer; a visitor could otherwise have it sent to any number

_IS_MAIL = (DeliveryStateTable.message == MessageTable.id) & (
    DeliveryStateTable.channel == EMAIL_CHANNEL
)
_IS_QUEUED = DeliveryStateTable.state == str(DeliveryState.QUEUED)
_HAS_FAILED = DeliveryStateTable.state == str(DeliveryState.FAILED)
_IS_UNREAD = (MessageTable.seq > ConversationTable.customer_read_seq) & ~MessageTable.is_withdrawn
_IS_ABOUT = (EventTable.conversation == MessageTable.conversation) & (
    EventTable.about == MessageTable.id
)
_IS_EVENT = _IS_ABOUT & (EventTable.receiver == RECEIVER)


def hash_recipient(name_hash: Callable[[str], str], customer: str, address: str) -> str:
    """The hash differs in each conversation, so that it links no customers."""
    return name_hash(f"answer for {customer} to {address.lower()}")[:16]


def _select(*columns: Any) -> Any:
    """Select messages with their conversations, and with their e-mail states if they have any."""
    query = MessageTable.select(*columns).join(ConversationTable)
    return query.join(DeliveryStateTable, JOIN.LEFT_OUTER, on=_IS_MAIL)


def _is_pending() -> Any:
    """Match unread answers whose current text is neither e-mailed nor given up."""
    table = DeliveryStateTable
    return _IS_UNREAD & (table.id.is_null() | _IS_QUEUED | (table.version < MessageTable.version))


def find_pending(database: Database, customer: str, seqs: Collection[int]) -> set[int]:
    """Return those of at most `BATCH_EVENTS` answers that still need an e-mail."""
    query = _select(MessageTable.seq).where(
        ConversationTable.customer == customer, MessageTable.seq.in_(list(seqs)), _is_pending()
    )
    return {seq for (seq,) in fetch_rows(database, query)}


def read_queued(database: Database, customer: str) -> list[tuple[int, int]]:
    """Return the seq of each answer that awaits an e-mail, and the time at which it was queued."""
    rows = _select_queued(database, customer, delivery_states.MAX_REPORTS)
    return [(seq, at_ms) for seq, at_ms in reversed(rows)]


@PreparedQuery
def _select_queued(customer: str, limit: int) -> Any:
    query = _select(MessageTable.seq, fn.MIN(EventTable.at)).join(EventTable, on=_IS_EVENT)
    query = query.where(ConversationTable.customer == customer, _is_pending())
    return query.group_by(MessageTable.seq).order_by(MessageTable.seq.desc()).limit(limit)


def list_sent_elsewhere(database: Database, customer: str, recipient_hash: str) -> list[int]:
    """Return the seqs of the unread answers whose last attempt went to another address."""
    rows = _select_sent_elsewhere(database, customer, recipient_hash, delivery_states.MAX_REPORTS)
    return [seq for (seq,) in reversed(rows)]


@PreparedQuery
def _select_sent_elsewhere(customer: str, recipient_hash: str, limit: int) -> Any:
    is_elsewhere = ~_IS_QUEUED & (DeliveryStateTable.recipient_hash != recipient_hash)
    query = _select(MessageTable.seq)
    query = query.where(ConversationTable.customer == customer, _IS_UNREAD, is_elsewhere)
    return query.order_by(MessageTable.seq.desc()).limit(limit)


def has_bad_address(database: Database, customer: str, recipient_hash: str) -> bool:
    """Whether the last attempt found that this address does not exist."""
    return any(
        reason == FailureReason.NO_SUCH_ADDRESS and tried in (None, recipient_hash)
        for reason, tried in _select_last_reason(database, customer)
    )


@PreparedQuery
def _select_last_reason(customer: str) -> Any:
    table = DeliveryStateTable
    query = table.select(table.reason, table.recipient_hash)
    query = query.join(MessageTable).join(ConversationTable)
    query = query.where(ConversationTable.customer == customer, _IS_MAIL, _IS_UNREAD)
    return query.order_by(MessageTable.seq.desc()).limit(1)


def _select_attempts(customer: str, recipient_hash: str, since_ms: int) -> Any:
    """Select the attempts to one address. Those without a hash count from ``since_ms``."""
    table = DeliveryStateTable
    is_recent = table.recipient_hash.is_null() & (table.at >= since_ms)
    query = table.select(table.reason).join(MessageTable).join(ConversationTable)
    return query.where(
        ConversationTable.customer == customer, (table.recipient_hash == recipient_hash) | is_recent
    )


def was_sent(database: Database, customer: str, recipient_hash: str, since_ms: int) -> bool:
    query = _select_attempts(customer, recipient_hash, since_ms)
    return bool(query.where(DeliveryStateTable.state == str(DeliveryState.SENT)).exists(database))


def find_first_mailed(
    database: Database, customer: str, recipient_hash: str, since_ms: int, *, after_seq: int
) -> int | None:
    """Return the seq of the first answer after a message that may have reached this address."""
    has_left = DeliveryStateTable.state.in_([str(DeliveryState.SENT), str(DeliveryState.UNKNOWN)])
    query = _select_attempts(customer, recipient_hash, since_ms).select(fn.MIN(MessageTable.seq))
    seq: int | None = query.where(has_left, MessageTable.seq > after_seq).scalar(database)
    return seq


def has_bounced(database: Database, customer: str, recipient_hash: str, since_ms: int) -> bool:
    """Whether the last attempt to this address did not find it, even if the answer is read."""
    query = _select_attempts(customer, recipient_hash, since_ms).where(_IS_MAIL)
    reason = query.order_by(MessageTable.seq.desc()).limit(1).scalar(database)
    return bool(reason == FailureReason.NO_SUCH_ADDRESS)


def queue_again(
    transactions: Transactions, customer: str, delay_ms: int, *, had_address: bool
) -> Recorded:
    """Queue unread answers for a new address: the recent ones, and all that failed.

    ``had_address`` says that e-mails could be sent until now.
    """
    database, table = transactions.database, DeliveryStateTable
    with transactions.write() as now_ms:
        lock_case(database, customer)
        if (account := accounts.find(database, customer)) and account.disabled:
            return Recorded()
        address = customer_profile.find(database, customer).preferred_email
        recipient_hash = hash_recipient(transactions.erased_names.hash_name, customer, address)
        is_recent = MessageTable.create_time > now_ms - MAX_AGE_MS
        is_recent &= MessageTable.seq > ConversationTable.imported_seq
        if had_address:  # old answers have no state, although they were e-mailed
            is_recent &= table.id.is_null(False) | _has_event()
        further = fn.COALESCE(table.further_addresses, 0)
        may_follow = fn.COALESCE(table.recipient_hash, "") != recipient_hash
        may_follow &= table.id.is_null(False) & (further < MAX_FURTHER_ADDRESSES)
        where = (is_recent & _is_pending()) | (may_follow & (is_recent | _HAS_FAILED))
        rows = _list_unread(database, customer, where)
        ids = [state_id for *_, state_id in rows if state_id is not None]
        has_ended = table.id.in_(ids) & ~_IS_QUEUED
        table.update(further_addresses=further + 1).where(has_ended).execute(database)
        return _queue(transactions, now_ms, customer, rows, delay_ms)


def queue_now(
    transactions: Transactions,
    customer: str,
    delay_ms: int,
    *,
    again: bool,
    seqs: Collection[int] | None = None,
) -> Recorded:
    """Make the queued answers due; with ``again``, also those that failed or may have failed."""
    where = _is_pending() & _has_event()
    if again:
        has_ended = _HAS_FAILED | (DeliveryStateTable.state == str(DeliveryState.UNKNOWN))
        where |= has_ended if seqs is None else has_ended & MessageTable.seq.in_(list(seqs))
    with transactions.write() as now_ms:
        lock_case(transactions.database, customer)
        rows = _list_unread(transactions.database, customer, where)
        return _queue(transactions, now_ms, customer, rows, delay_ms, at_once=True)


def _list_unread(database: Database, customer: str, where: Any) -> list[tuple[Any, ...]]:
    """Return the newest unread chat answers that match, oldest first, as rows for `_queue`."""
    table, message = DeliveryStateTable, MessageTable
    columns = (message.conversation, message.id, message.seq, message.create_time, table.id)
    query = _select(*columns).where(
        ConversationTable.customer == customer, message.author != customer, _IS_UNREAD, where
    )
    rows = fetch_rows(database, query.order_by(message.seq.desc()).limit(BATCH_EVENTS))
    for_channels = routes.find_for_answers(database, customer, [seq for _, _, seq, *_ in rows])
    return [row for row in reversed(rows) if row[2] not in for_channels]


def _queue(
    transactions: Transactions,
    now_ms: int,
    customer: str,
    rows: list[tuple[Any, ...]],
    delay_ms: int,
    *,
    at_once: bool = False,
) -> Recorded:
    """Queue each answer for a new attempt, in a transaction that has locked the case."""
    database, results = transactions.database, []
    for conversation, message_id, seq, sent_at, state_id in rows:
        # Replace its event: the sender may be about to delete it.
        key = {"conversation": conversation, "receiver": RECEIVER, "about": message_id}
        same = [getattr(EventTable, name) == value for name, value in key.items()]
        EventTable.delete().where(*same).execute(database)
        at_ms = max(0 if at_once else min(sent_at, now_ms), now_ms - delay_ms)
        times = {"at": at_ms, "due_at": at_ms + delay_ms}
        EventTable.insert(key | times, kind=str(EventKind.ANSWER), tries=0).execute(database)
        if state_id is not None:
            results.append(DeliveryResult(seq, DeliveryState.QUEUED))
    return delivery_states.apply(transactions, now_ms, customer, EMAIL_CHANNEL, results)


def _has_event() -> Any:
    return fn.EXISTS(EventTable.select(EventTable.id).where(_IS_EVENT))


def _select_abandoned(*columns: Any) -> Any:
    query = DeliveryStateTable.select(*columns).join(MessageTable).join(ConversationTable)
    events = EventTable.select(EventTable.id).where(_IS_ABOUT, IS_ANSWER)  # also those of channels
    return query.where(_IS_QUEUED, _IS_MAIL, ~fn.EXISTS(events))


def list_abandoned(database: Database) -> list[str]:
    """List the customers with an answer whose state is ``queued``, but that has left the queue."""
    query = _select_abandoned(ConversationTable.customer).distinct().limit(MAX_ABANDONED)
    return [customer for (customer,) in fetch_rows(database, query)]


def fail_abandoned(transactions: Transactions, customer: str) -> Recorded:
    """End the attempts for answers that have expired, or were read or withdrawn in the meantime."""
    database, table = transactions.database, DeliveryStateTable
    with transactions.write() as now_ms:
        lock_case(database, customer)
        address = customer_profile.find(database, customer).preferred_email
        key = customer_profile.address_key(transactions.erased_names.hash_name, address)
        has_address = bool(address) and not customer_profile.is_unsubscribed(database, key)
        # An old answer may still be stored as queued, although it was sent.
        was_due = _IS_UNREAD & (MessageTable.create_time > now_ms - MAX_AGE_MS)
        query = _select_abandoned(MessageTable.seq, table.reason, table.attempts, was_due)
        rows = fetch_rows(database, query.where(ConversationTable.customer == customer))
        results = [
            DeliveryResult(seq, DeliveryState.UNKNOWN, None, None, n)
            if has_address and may_be_sent
            else DeliveryResult(
                seq, DeliveryState.FAILED, reason or FailureReason.UNAVAILABLE, None, n
            )
            for seq, reason, n, may_be_sent in rows
        ]
        return delivery_states.apply(transactions, now_ms, customer, EMAIL_CHANNEL, results)
