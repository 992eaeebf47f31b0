"""Makes queued events due again after the database's clock was set back.

The job in `stored_times` calls this module. It never shortens a delay that a receiver requested.
"""

from zmqchat.config.sections.mailboxes import CHANNEL_PREFIX
from zmqchat.store.db.bulk import RowChange, paced
from zmqchat.store.db.clock import latest_plausible_ms
from zmqchat.store.db.paging import batched
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import LinkedTimes
from zmqchat.store.models import EventTable, fetch_rows
from zmqchat.store.outbound.event_queue import (
    CHAT_MAIL_RECEIVER,
    IS_ANSWER,
    MAX_BACKOFF_MS,
    MAX_DEFERRAL_MS,
)

_IS_FOR_WEBHOOK = ~IS_ANSWER & EventTable.target.is_null()


def _repair(transactions: Transactions) -> int:
    receivers = fetch_rows(transactions.reader, EventTable.select(EventTable.receiver).distinct())
    return sum(
        _move_back(transactions, receiver) + _end_long_delays(transactions, receiver)
        for (receiver,) in receivers
    )


def _move_back(transactions: Transactions, receiver: str) -> int:
    """Treat events from the future as queued now, and return how many."""
    table = EventTable
    now_ms = transactions.now_ms()
    query = table.select(table.id, table.at, table.due_at, _IS_FOR_WEBHOOK)
    query = query.where(table.receiver == receiver, table.at > latest_plausible_ms(now_ms))
    # Once a webhook's event has been postponed, it is left to `_end_long_delays`.
    query = query.where(~_IS_FOR_WEBHOOK | (table.due_at == table.at))
    rows = fetch_rows(transactions.reader, query)
    changes = 0
    for batch in batched(sorted(rows)):
        with paced(), transactions.write() as now_ms:
            for row, at_ms, due_ms, keeps_time in batch:
                if at_ms <= latest_plausible_ms(now_ms):
                    continue
                if keeps_time:  # it is part of the id by which a webhook recognises a repeat
                    update = table.update(due_at=now_ms)
                elif due_ms >= at_ms:
                    update = table.update(at=now_ms, due_at=now_ms + due_ms - at_ms)
                else:  # it was postponed by the corrected clock
                    update = table.update(at=now_ms)
                update = update.where(table.id == row, table.due_at == due_ms)
                changes += update.execute(transactions.database)
    return changes


def _end_long_delays(transactions: Transactions, receiver: str) -> int:
    """Make an event due now if its delay is longer than any that an `EventSender` chooses."""
    table = EventTable
    now_ms = transactions.now_ms()
    latest_retry_ms = latest_plausible_ms(now_ms, MAX_BACKOFF_MS)
    is_far = (table.receiver == receiver) & (table.due_at > latest_retry_ms)
    # Only the first event counts the failures, but those behind it were postponed too.
    failed = table.select(table.conversation).where(is_far, table.tries > 0)
    changes = 0
    for batch in batched(row for (row,) in fetch_rows(transactions.reader, failed)):
        where = is_far & table.conversation.in_(batch)
        changes += RowChange(table, where, {"due_at": now_ms}).apply_gradually(transactions)
    where = is_far & (table.due_at > latest_plausible_ms(now_ms, MAX_DEFERRAL_MS))
    is_mail = receiver == CHAT_MAIL_RECEIVER or receiver.startswith(CHANNEL_PREFIX)
    if not is_mail:  # a messenger's deferral may be its Retry-After
        where &= _IS_FOR_WEBHOOK
    return changes + RowChange(table, where, {"due_at": now_ms}).apply_gradually(transactions)


EVENTS = LinkedTimes("queued events", _repair)
