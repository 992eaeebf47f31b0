"""Counters that a node raises with its transactions, and that prove the loss of a commit.

They are rows of the settings table, and exist only on a database server. A node has several, so
that its concurrent transactions never wait for each other.
"""

import collections
import contextlib
import threading
from collections.abc import Iterator

from zmqchat.store.db import epochs, key_values
from zmqchat.store.db.dialects.base import Cursor, Database

PER_NODE = 6  # the writer, four threads that write, and the indexer
_PREFIX = "writes "
# The response to an UPDATE carries the argument of LAST_INSERT_ID. This statement therefore
# replaces the query for the time, and adds no round trip.
_RAISE = (
    "UPDATE setting FORCE INDEX (setting_key) SET value = GREATEST(CAST(value AS SIGNED) + 1, %s)"
    " + 0 * LAST_INSERT_ID(CAST(UNIX_TIMESTAMP(NOW(3)) * 1000 AS SIGNED))"
    " WHERE `key` = %s AND CAST(value AS SIGNED) >= %s"
)


class WriteCounter:
    """One row. After a commit of unknown outcome, it may be above ``committed``, never below."""

    def __init__(self, key: str, value: int) -> None:
        self.key = key
        self.committed = value
        self.attempted = value

    def increment(self, cursor: Cursor) -> int | None:
        """Return the database's time, or None if the row is behind or its epoch has ended."""
        self.attempted += 1
        cursor.execute(_RAISE, (self.attempted, self.key, self.committed))
        return int(cursor.lastrowid) if cursor.rowcount else None


class WriteCounters:
    """A node's counters in the current epoch. The constructor creates their rows, and blocks."""

    def __init__(self, database: Database, node: int) -> None:
        with database.connection_context(), database.atomic():
            delete_outdated(database)  # a restore brings them back
            self.epoch = epochs.read(database)
            keys = [f"{_PREFIX}{self.epoch} {node} {number}" for number in range(PER_NODE)]
            self._all = [
                WriteCounter(key, int(key_values.set_default(database, key, "0"))) for key in keys
            ]
        self._free = collections.deque(self._all)
        self._available = threading.Semaphore(PER_NODE)

    def committed(self) -> dict[str, int]:
        return {counter.key: counter.committed for counter in self._all}

    @contextlib.contextmanager
    def borrow(self) -> Iterator[WriteCounter]:
        """Lend a counter to a block that increments it, and then either commits or raises."""
        with self._available:
            counter = self._free.pop()
            try:
                yield counter
            except BaseException:
                self._free.appendleft(counter)  # a lost connection may still lock its row
                raise
            counter.committed = counter.attempted
            self._free.append(counter)


def delete_outdated(database: Database) -> None:
    """Delete the counters of earlier epochs, whose nodes can then commit nothing."""
    keys = key_values.with_prefix(database, _PREFIX)
    current = f"{_PREFIX}{epochs.read(database)} "  # read second, so that no key is newer
    for key in keys:
        if not key.startswith(current):
            key_values.delete(database, key)
