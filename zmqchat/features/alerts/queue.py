"""Alert deliveries in the event queue. They are ordered per target, not per conversation."""

from typing import Any, NamedTuple

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import EventTable
from zmqchat.store.notifications.notifications import RECEIVER, Medium
from zmqchat.store.outbound.event_queue import backoff_ms

MAX_AGE_MS = 15 * 60 * 1000
MAX_BACKOFF_MS = 60 * 1000


class QueuedAlert(NamedTuple):
    """The delivery of one notification to one target."""

    row: int  # the id in the event table
    notification: int
    target: str  # the id of a device, team or group chat, if any
    at_ms: int
    due_at_ms: int
    tries: int  # failed attempts


def read(database: Database, medium: Medium) -> list[QueuedAlert]:
    """Return the whole queue, oldest first. Throttling and `MAX_AGE_MS` keep it short."""
    return sorted(QueuedAlert(*row) for row in _select_queued(database, medium.value))


@PreparedQuery
def _select_queued(kind: str) -> Any:
    table = EventTable
    query = table.select(table.id, table.about, table.target, table.at, table.due_at, table.tries)
    return query.where(table.receiver == RECEIVER, table.kind == kind)


def delete(transactions: Transactions, queued: QueuedAlert) -> None:
    with transactions.write():
        EventTable.delete().where(EventTable.id == queued.row).execute(transactions.database)


def postpone(transactions: Transactions, queued: QueuedAlert, min_delay_ms: int) -> None:
    """Record a failed attempt. The retry is scheduled no later than the delivery's expiry."""
    tries = queued.tries + 1
    delay_ms = max(min_delay_ms, min(backoff_ms(tries), MAX_BACKOFF_MS))
    with transactions.write() as now_ms:
        due_at = min(now_ms + delay_ms, queued.at_ms + MAX_AGE_MS)
        update = EventTable.update(due_at=due_at, tries=tries)
        update.where(EventTable.id == queued.row).execute(transactions.database)


def retry_now(transactions: Transactions, medium: Medium) -> None:
    """Make all deliveries of a medium due now."""
    table = EventTable
    with transactions.write() as now_ms:
        where = (table.receiver == RECEIVER) & (table.kind == medium.value) & (table.tries > 0)
        table.update(due_at=now_ms).where(where).execute(transactions.database)
