"""Applies what a messenger later reports about the parts of answers."""

from collections.abc import Iterable
from typing import Any, NamedTuple

from zmqchat.features.messengers.interface.updates import StatusUpdate
from zmqchat.features.messengers.sending import sent_parts
from zmqchat.protocol.delivery import DeliveryState, FailureReason
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import delivery_states
from zmqchat.store.messages.delivery_rules import ARRIVED
from zmqchat.store.messages.delivery_states import DeliveryResult, Recorded
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.messenger_parts import MessengerPartTable
from zmqchat.store.outbound.channel_answers import get_kind


class _FoundPart(NamedTuple):
    customer: str
    address: str
    seq: int
    part_id: str


class AppliedStatuses(NamedTuple):
    """The result of `apply`. Neither a repeated status is news, nor reading after a delivery."""

    effects: dict[str, Recorded]  # by customer
    has_news: bool


def apply(
    transactions: Transactions, now_ms: int, channel: str, updates: Iterable[StatusUpdate]
) -> AppliedStatuses:
    """Store statuses in an open transaction.

    Statuses of parts that this channel has not sent are ignored.
    """
    database = transactions.database
    by_customer: dict[str, list[tuple[_FoundPart, StatusUpdate]]] = {}
    for update in updates:
        for found in _find(database, channel, update):
            by_customer.setdefault(found.customer, []).append((found, update))
    effects = {}
    has_news = False
    for customer in sorted(by_customer):  # all nodes lock in the same order
        lock_case(database, customer)
        for found, update in by_customer[customer]:
            has_news |= _store(database, found, update)
        results = _sum_up(database, customer, {found.seq for found, _ in by_customer[customer]})
        kind = get_kind(customer)
        effects[customer] = delivery_states.apply(transactions, now_ms, customer, kind, results)
    return AppliedStatuses(effects, has_news)


def _store(database: Database, found: _FoundPart, update: StatusUpdate) -> bool:
    """Return whether the status is news."""
    is_failed = update.state is DeliveryState.FAILED
    reason = (update.reason or FailureReason.REFUSED) if is_failed else None
    for part in sent_parts.read(database, found.customer, found.seq):
        if part.part_id == found.part_id:
            has_advanced = sent_parts.report(
                database, part, update.state, reason, update.outside_id
            )
            return has_advanced and part.state not in ARRIVED
    return False


def _sum_up(database: Database, customer: str, seqs: Iterable[int]) -> list[DeliveryResult]:
    results = []
    for seq in seqs:
        if parts := sent_parts.read(database, customer, seq):
            state, reason, attempt = sent_parts.sum_up(parts)
            if state not in (DeliveryState.QUEUED, DeliveryState.UNKNOWN):  # the sender sets these
                results.append(DeliveryResult(seq, state, reason, None, attempt))
    return results


def _find(database: Database, channel: str, update: StatusUpdate) -> list[_FoundPart]:
    if part_id := sent_parts.clean_id(update.part_id):
        return [_FoundPart(*row) for row in _select_by_part_id(database, channel, part_id)]
    if not (outside_id := sent_parts.clean_id(update.outside_id)):
        return []
    found = [_FoundPart(*row) for row in _select_by_outside_id(database, channel, outside_id)]
    found = [one for one in found if update.address in ("", one.address)]
    return found if len({one.customer for one in found}) == 1 else []


def _select_in(channel: str) -> Any:
    table, known = MessengerPartTable, ChannelAddressTable
    query = table.select(known.customer, known.address, MessageTable.seq, table.part_id)
    query = query.join(MessageTable).join(ConversationTable)
    query = query.join(known, on=known.customer == ConversationTable.customer)
    return query.where(known.channel == channel)


@PreparedQuery
def _select_by_part_id(channel: str, part_id: str) -> Any:
    return _select_in(channel).where(MessengerPartTable.part_id == part_id)


@PreparedQuery
def _select_by_outside_id(channel: str, outside_id: str) -> Any:
    return _select_in(channel).where(MessengerPartTable.outside_id == outside_id)


def find_seq(database: Database, customer: str, outside_id: str) -> int | None:
    """Return the answer that a part belongs to, or the first one if several were joined."""
    rows = _select_seqs(database, customer, outside_id) if sent_parts.clean_id(outside_id) else []
    return min((seq for (seq,) in rows), default=None)


@PreparedQuery
def _select_seqs(customer: str, outside_id: str) -> Any:
    table = MessengerPartTable
    query = table.select(MessageTable.seq).join(MessageTable).switch(table).join(ConversationTable)
    is_part = (table.outside_id == outside_id) | (table.part_id == outside_id)
    return query.where(ConversationTable.customer == customer, is_part)
