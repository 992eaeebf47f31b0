"""Shares connections between threads, and gives back those that only a peak of load needed.

An idle node's polls start together. With a connection per thread they would keep all connections
in use, so a call waits briefly for a free one before it opens another. If the server refuses that,
as at an account's connection limit, the call waits for one of the open connections.
"""

import contextlib
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

import peewee

from zmqchat.store.db.dialects.base import Database, Dialect
from zmqchat.store.db.following import DatabaseFollower

KEPT = 2  # this many are opened without waiting, and stay open
WAIT_S = 0.025
WAIT_AFTER_REFUSAL_S = 3.0
SHRINK_INTERVAL_S = 60.0
# Four threads that read, four that write with two each, three for slow work, the writer, the
# indexer, and the probe for another server.
MAX_PER_NODE = 18


class ConnectionPool:
    """The connections of one `Database`. Those to SQLite are not scarce, and all stay open."""

    def __init__(
        self, dialect: Dialect, database: Database, parent: ConnectionPool | None = None
    ) -> None:
        self.database = database
        self.follower: DatabaseFollower | None = None  # a branch uses its parent's
        self._dialect = dialect
        self._errors: tuple[type[Exception], ...] = (peewee.PeeweeException, *dialect.errors)
        self._parent = parent or self
        self._state: Any = vars(database)["_state"]  # peewee's thread-local connection
        self._kept = sys.maxsize if isinstance(database, peewee.SqliteDatabase) else KEPT
        self._free: list[Any] = []  # the most recently used one is last
        self._borrowers = 0
        self._refused = 0  # calls that wait after a refusal, and are served first
        self._resized_at = 0.0
        self._returned = threading.Condition()

    def branch(self) -> ConnectionPool:
        """Return a separate pool, which borrows from this one only if it can get no connection."""
        return ConnectionPool(self._dialect, self.database, self)

    @contextlib.contextmanager
    def borrow(self, queued_at: float | None = None) -> Iterator[bool]:
        """Connect this thread for the block, and yield whether its connection is a new one.

        The wait counts from ``queued_at``, in monotonic time, so a backlog makes the pool grow.
        """
        lender, is_new = self._acquire(queued_at or time.monotonic())
        try:
            yield is_new
        except BaseException as error:
            if not self._dialect.is_reusable_after(error):
                self._disconnect()
            raise
        finally:
            lender.give_back()

    @contextlib.contextmanager
    def borrow_for_writing(self) -> Iterator[bool]:
        """Like `borrow`, but any exception closes a connection to SQLite.

        The traceback may hold an unfinished cursor, whose snapshot would fail the next write.
        """
        with self.borrow() as is_new:
            try:
                yield is_new
            except BaseException:
                if isinstance(self.database, peewee.SqliteDatabase):
                    self._disconnect()
                raise

    def reconnect(self) -> None:
        """Replace this thread's connection."""
        self._disconnect()
        self._connect()

    def _acquire(self, queued_at: float) -> tuple[ConnectionPool, bool]:
        self._take(queued_at + WAIT_S)
        try:
            return self, self._connect_or_give_back(self)
        except self._errors as error:
            if self._dialect.is_disconnect(error):
                raise
            for lender in dict.fromkeys([self, self._parent]):
                if lender.take_open():
                    return lender, self._connect_or_give_back(lender)
            raise

    def _connect_or_give_back(self, lender: ConnectionPool) -> bool:
        try:
            return self._connect()
        except BaseException:
            self._disconnect()
            lender.give_back()
            raise

    def _connect(self) -> bool:
        database = self.database
        follower = self._parent.follower
        if follower and not database.is_closed() and not follower.is_verified(database):
            self._disconnect()
        is_new = bool(database.is_closed())
        # This context is never left, so the connection outlives those of the borrower.
        database.connection_context().__enter__()
        if follower:
            follower.verify(database)
        return is_new

    def _disconnect(self) -> None:
        with contextlib.suppress(*self._errors):
            self.database.close()

    def _take(self, deadline: float) -> None:
        """Become a borrower, with a free connection if there is one by the deadline."""
        with self._returned:
            self._returned.wait_for(self._is_available, deadline - time.monotonic())
            self._borrowers += 1
            if len(self._free) > self._refused:
                self._state.set_connection(self._free.pop())
            else:
                self._resized_at = time.monotonic()

    def _is_available(self) -> bool:
        return len(self._free) > self._refused or self._borrowers < self._kept

    def take_open(self) -> bool:
        """Wait for an open connection; return False if the pool has none, or none became free."""
        with self._returned:
            self._refused += 1
            self._returned.wait_for(lambda: self._free or not self._borrowers, WAIT_AFTER_REFUSAL_S)
            self._refused -= 1
            if not self._free:
                return False
            self._borrowers += 1
            self._state.set_connection(self._free.pop())
            return True

    def give_back(self) -> None:
        """End this thread's loan, and take its connection if it still has one."""
        with self._returned:
            self._borrowers -= 1
            if not self._state.closed:
                self._free.append(self._state.conn)
                self._state.reset()
            self._returned.notify_all()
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
