"""Stores the believed date, and counts the cluster's running time while the clock is doubted."""

import logging
import time
from collections.abc import Callable

from zmqchat.store.database import Store
from zmqchat.store.db import believed_date, key_values
from zmqchat.store.db.believed_date import BelievedDate
from zmqchat.store.db.transactions import Transactions
from zmqchat.tasks import PeriodicTask

log = logging.getLogger(__name__)

CHECK_INTERVAL_S = 60.0
STORE_INTERVAL_MS = 3600 * 1000
DOUBT_STORE_INTERVAL_MS = 30_000  # a restart loses the running time that was not stored


class DateKeeper:
    """The job that advances the stored believed date.

    Every node runs it. A node adds only the time since it first read the current value, so two
    nodes never count the same period.
    """

    def __init__(self, store: Store, monotonic: Callable[[], float] = time.monotonic) -> None:
        self.task = PeriodicTask("store the believed date", self.update, lambda: CHECK_INTERVAL_S)
        self.task.run_soon()
        self._store = store
        self._monotonic = monotonic
        self._seen = ""
        self._seen_at = 0.0

    async def update(self) -> None:
        stored = await self._store.read(key_values.get, believed_date.KEY)
        stored = stored or await self._store.write(believed_date.initialize)
        now = self._monotonic()
        if stored != self._seen:
            self._seen, self._seen_at = stored, now
        running_ms, last = int((now - self._seen_at) * 1000), BelievedDate.decode(stored)
        clock_ms = await self._store.time_ms()
        current = last.after_running(running_ms).at_clock(clock_ms)
        if not _is_worth_storing(last, current, running_ms):
            return
        if await self._store.write(_swap, stored, current.encode()):
            self._seen, self._seen_at = current.encode(), now
            if len(current.jumps) > len(last.jumps):
                days = map(believed_date.format_day, (clock_ms, current.date_ms))
                log.warning("the date has jumped to %s; data expires as of %s for now", *days)


def _is_worth_storing(last: BelievedDate, current: BelievedDate, running_ms: int) -> bool:
    """Skip small changes, since each write makes the other nodes restart their count."""
    if len(current.jumps) != len(last.jumps):
        return True
    if current.jumps and running_ms >= DOUBT_STORE_INTERVAL_MS:
        return True
    return abs(current.date_ms - last.date_ms) >= STORE_INTERVAL_MS


def _swap(transactions: Transactions, expected: str, value: str) -> bool:
    with transactions.write():
        return key_values.swap(transactions.database, believed_date.KEY, expected, value)
