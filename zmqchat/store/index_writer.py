"""Runs the search index's write transactions without delaying messages."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import peewee

from zmqchat.store.transactions import Transactions


class IndexWriter:
    """Runs short transactions in a thread of normal priority.

    The indexer itself runs in a low-priority thread. On a busy machine, that thread could be
    starved in the middle of a transaction, and would then block all writers.
    """

    def __init__(self, transactions: Transactions) -> None:
        self._transactions = transactions
        self.lock_time_s = 0.0  # total time spent inside write transactions
        self._connection: contextlib.ExitStack | None = None  # SQLite only; used by the worker
        # Threads inherit their creator's priority, so start the worker thread now.
        self._thread = ThreadPoolExecutor(1, "index")
        self._thread.submit(int).result()  # int() is a no-op task

    def close(self) -> None:
        """Wait for the current transaction to finish."""
        with contextlib.suppress(RuntimeError):  # already closed
            self._thread.submit(self._disconnect)
        self._thread.shutdown()

    def write(self, change: Callable[[], bool]) -> bool:
        """Call ``change`` in a transaction that locks out erasures, and return its result."""
        return self._thread.submit(self._write, change).result()

    def _write(self, change: Callable[[], bool]) -> bool:
        try:
            self._connect()
            with self._transactions.write():
                started = time.monotonic()
                try:
                    return change()
                finally:
                    self.lock_time_s += time.monotonic() - started
        except Exception:
            self._disconnect()  # a file that was opened read-only may be writable when reopened
            raise

    def _connect(self) -> None:
        """Keep SQLite's connection open, because a new one has to parse the whole schema."""
        database = self._transactions.database
        if self._connection is None and isinstance(database, peewee.SqliteDatabase):
            self._connection = contextlib.ExitStack()
            self._connection.enter_context(database.connection_context())
            database.pragma("synchronous", "NORMAL")  # no fsync: lost index entries are rebuilt

    def _disconnect(self) -> None:
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()
