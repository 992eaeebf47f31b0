"""Shares connections between threads, and gives back those that only a peak of load needed.

An idle node's polls start together. With a connection per thread they would keep all connections
in use, so a call waits briefly for a free one before it opens another.
"""

from __future__ import annotations

import contextlib
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

import peewee

from zmqchat.store.db.dialects.base import Database

KEPT = 2  # this many are opened without waiting, and stay open
WAIT_S = 0.025
SHRINK_INTERVAL_S = 10.0
# Four threads that read, four that write with two each, three for slow work, the writer, the
# indexer, and one spare.
MAX_PER_NODE = 18


class ConnectionPool:
    """The connections of one `Database`. Those to SQLite are not scarce, and all stay open."""

    def __init__(self, database: Database) -> None:
        self._state: Any = vars(database)["_state"]  # peewee's thread-local connection
        self._kept = sys.maxsize if isinstance(database, peewee.SqliteDatabase) else KEPT
        self._free: list[Any] = []  # the most recently used one is last
        self._borrowers = 0
        self._resized_at = 0.0
        self._returned = threading.Condition()

    @contextlib.contextmanager
    def borrow(self, queued_at: float) -> Iterator[None]:
        """Give this thread a free connection, if any, and take the one that it has afterwards.

        The wait counts from ``queued_at``, in monotonic time, so a backlog makes the pool grow.
        """
        with self._returned:
            self._returned.wait_for(self._is_available, queued_at + WAIT_S - time.monotonic())
            self._borrowers += 1
            if self._free:
                self._state.set_connection(self._free.pop())
            else:
                self._resized_at = time.monotonic()
        try:
            yield
        finally:
            self._give_back()

    def _is_available(self) -> bool:
        return bool(self._free) or self._borrowers < self._kept

    def _give_back(self) -> None:
        with self._returned:
            self._borrowers -= 1
            if not self._state.closed:
                self._free.append(self._state.conn)
                self._state.reset()
            self._returned.notify()
            now = time.monotonic()
            if len(self._free) <= self._kept or now < self._resized_at + SHRINK_INTERVAL_S:
                return
            self._resized_at = now
            surplus = self._free.pop(0)
        surplus.close()

    def close(self) -> None:
        """Close all connections, after their threads have exited."""
        while self._free:
            self._free.pop().close()
