"""Runs the search index's write transactions without delaying messages."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import peewee

from zmqchat.store.transactions import Transactions


class IndexWriter:
    """Runs short transactions in a thread of normal priority.

    The store's other threads run at low priority. On a busy machine they could be starved in the
    middle of a transaction, and would then block all writers.
    """

    def __init__(self, transactions: Transactions) -> None:
        self._transactions = transactions
        self.held_s = 0.0  # total time spent inside write transactions
        # Threads inherit their creator's priority, so start the worker thread now.
        self._thread = ThreadPoolExecutor(1, "index")
        self._thread.submit(int).result()

    def close(self) -> None:
        """Wait for the current transaction to finish."""
        self._thread.shutdown()

    def write(self, change: Callable[[], bool]) -> bool:
        """Call ``change`` in a transaction that locks out erasures, and return its result."""
        return self._thread.submit(self._write, change).result()

    def _write(self, change: Callable[[], bool]) -> bool:
        with self._without_fsync(), self._transactions.write():
            started = time.monotonic()
            try:
                return change()
            finally:
                self.held_s += time.monotonic() - started

    @contextlib.contextmanager
    def _without_fsync(self) -> Iterator[None]:
        """Let SQLite commit without waiting for the disk: lost index entries are rebuilt."""
        database = self._transactions.database
        with database.connection_context():
            if isinstance(database, peewee.SqliteDatabase):
                database.pragma("synchronous", "NORMAL")
            yield
