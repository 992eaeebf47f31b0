"""Runs the search index's write transactions without delaying messages."""

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import peewee

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions


class IndexWriter:
    """Runs short transactions in a thread of normal priority.

    The indexer itself runs in a low-priority thread. On a busy machine, that thread could be
    starved in the middle of a transaction, and would then block all writers.
    """

    def __init__(self, transactions: Transactions) -> None:
        self._transactions = transactions
        self.lock_time_s = 0.0  # total time spent inside write transactions
        self._connections = transactions.connections.branch()
        # Threads inherit their creator's priority, so start the worker thread now.
        self._thread = ThreadPoolExecutor(1, "index")
        self._thread.submit(int).result()  # int() is a no-op task

    def close(self) -> None:
        """Wait for the current transaction to finish."""
        self._thread.shutdown()
        self._connections.close()

    def write(self, change: Callable[[], bool]) -> bool:
        """Call ``change`` in a transaction that locks out erasures, and return its result."""
        return self.run(lambda _: self._write(change))

    def run[Result](self, work: Callable[[Database], Result]) -> Result:
        """Call ``work``, which begins its own transactions, and return its result."""
        return self._thread.submit(self._run, work).result()

    def _run[Result](self, work: Callable[[Database], Result]) -> Result:
        database = self._transactions.database
        with self._connections.borrow_for_writing() as is_new:
            if is_new and isinstance(database, peewee.SqliteDatabase):
                database.pragma("synchronous", "NORMAL")  # no fsync: lost entries are rebuilt
            return work(database)

    def _write(self, change: Callable[[], bool]) -> bool:
        with self._transactions.write():
            started = time.monotonic()
            try:
                return change()
            finally:
                self.lock_time_s += time.monotonic() - started
