"""How much is waiting, and since when: queued events, and customers without an answer."""

from typing import Any, NamedTuple

import peewee
from peewee import fn

from zmqchat.store.cases.imported import IS_DORMANT
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import ConversationTable, EventTable, fetch_rows
from zmqchat.store.outbound.event_queue import is_notice


class QueuedGroup(NamedTuple):
    """The queued events of one kind for one receiver and target.

    The times ignore notices, which may wait for days.
    """

    receiver: str
    kind: str
    target: str | None
    length: int
    due_at_ms: int | None  # the earliest time at which one of them is due
    failed_since_ms: int | None  # when the oldest one with a failed attempt was queued


def read_queues(database: Database) -> list[QueuedGroup]:
    return [QueuedGroup(*row) for row in _select_queues(database)]


@PreparedQuery
def _select_queues() -> Any:
    table = EventTable
    key = (table.receiver, table.kind, table.target)
    due_at = fn.MIN(peewee.Case(None, [(~is_notice(), table.due_at)]))
    failed_since = fn.MIN(peewee.Case(None, [((table.tries > 0) & ~is_notice(), table.at)]))
    return table.select(*key, fn.COUNT(table.id), due_at, failed_since).group_by(*key)


def read_waiting(database: Database) -> tuple[int, int | None]:
    """Return the number of waiting customers, and the start of the longest wait that may alert."""
    since = ConversationTable.waiting_since
    oldest = fn.MIN(peewee.Case(None, [(~IS_DORMANT, since)]))
    query = ConversationTable.select(fn.COUNT(since), oldest).where(since >= 0)
    ((count, oldest_ms),) = fetch_rows(database, query)
    return count, oldest_ms
