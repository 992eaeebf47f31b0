"""Leases, which assign a task to one node at a time.

A lease is a row in the settings table, with the value ``HOLDER EXPIRY_MS``.
"""

import math
import time
import weakref
from typing import Any

from peewee import fn

from zmqchat.store.database import Store
from zmqchat.store.db import key_values
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import SettingTable

LEASE_MS = 10_000
RENEW_AFTER_S = LEASE_MS / 1000 / 3
FREE = "- 0"  # the value of a lease without a holder
RECEIVER_PREFIX = "delivers_"  # key prefix of the lease for delivering to a webhook or the mailer


class LeaseWatch:
    """Finds that a lease is no longer renewed, whatever the clock that set its expiry."""

    def __init__(self) -> None:
        self._value = ""
        self._seen_at = 0.0  # time.monotonic()

    def is_abandoned(self, value: str) -> bool:
        """Whether this value was already seen a whole lease period ago."""
        if value != self._value:
            self._value = value
            self._seen_at = time.monotonic()
        return time.monotonic() >= self._seen_at + LEASE_MS / 1000


# By store: the leases that were asked for since their renewal.
_used: weakref.WeakKeyDictionary[Store, weakref.WeakSet[Lease]] = weakref.WeakKeyDictionary()


class Lease:
    """One node's view of a lease; ``holder`` identifies the node."""

    def __init__(self, store: Store, key: str, holder: str) -> None:
        self._store = store
        self.key = key
        self.holder = holder
        self._watch = LeaseWatch()
        self._used = _used.setdefault(store, weakref.WeakSet())
        self.renewed_at = -math.inf  # time.monotonic()
        self.is_renewing = False

    @property
    def is_held(self) -> bool:
        return time.monotonic() < self.renewed_at + LEASE_MS / 1000

    async def acquire_or_renew(self) -> bool:
        """Take the lease, or renew it when due; return False while another node holds it."""
        now = time.monotonic()
        is_due = now >= self.renewed_at + RENEW_AFTER_S
        # If a running renewal stalls, no work may begin with the last seconds of the lease.
        is_covered = self.is_renewing and now < self.renewed_at + LEASE_MS / 1000 / 2
        if is_due and not (is_covered or (self.is_held and await self._renew_all(now))):
            acquired = await self._store.write(acquire, self.key, self.holder, self._watch)
            self.renewed_at = now if acquired else -math.inf
        if self.is_held:
            self._used.add(self)
        return self.is_held

    async def _renew_all(self, now: float) -> bool:
        """Renew this lease, and those of the same holder that were used since their renewal."""
        group = {one for one in (self, *self._used) if one.holder == self.holder and one.is_held}
        self._used -= group
        for lease in group:
            lease.is_renewing = True
        try:
            renewed = await self._store.write(renew, [one.key for one in group], self.holder)
        finally:
            for lease in group:
                lease.is_renewing = False
        for lease in group:
            if lease.key in renewed and lease.is_held:  # it may have been released meanwhile
                lease.renewed_at = now
        return self.key in renewed and self.is_held

    async def release(self) -> None:
        if self.is_held:
            self.renewed_at = -math.inf
            await self._store.write(release, self.key, self.holder)


def acquire(
    transactions: Transactions, key: str, holder: str, watch: LeaseWatch | None = None
) -> bool:
    """Take or renew a lease for `LEASE_MS`; return False while another node holds it."""
    lease = key_values.get(transactions.reader, key)
    if lease is None:
        lease = key_values.set_default(transactions.database, key, FREE)
    current, _, expires_at = lease.partition(" ")
    remaining_ms = 0 if current == holder else int(expires_at) - transactions.now_ms()
    if remaining_ms > LEASE_MS:  # the clock was set back, but the holder may still be working
        if watch is None or not watch.is_abandoned(lease):
            return False
    elif remaining_ms > 0:
        return False
    with transactions.write() as now_ms:
        return key_values.swap(transactions.database, key, lease, f"{holder} {now_ms + LEASE_MS}")


def renew(transactions: Transactions, keys: list[str], holder: str) -> list[str]:
    """Renew a holder's leases in one statement; return the keys of those that it still had."""
    database = transactions.database
    with transactions.write() as now_ms:
        value = f"{holder} {now_ms + LEASE_MS}"
        updated = _update_held.execute(database, (keys, f"{holder} ", len(holder) + 1, value))
        if updated.rowcount == len(keys):
            return keys
        return [key for key in keys if key_values.get(database, key) == value]


@PreparedQuery
def _update_held(keys: list[str], prefix: str, length: int, value: str) -> Any:
    is_held = fn.SUBSTR(SettingTable.value, 1, length) == prefix
    return SettingTable.update(value=value).where(SettingTable.key.in_(keys), is_held)


def release(transactions: Transactions, key: str, holder: str) -> None:
    """Release a lease, so that another node can continue immediately."""
    lease = key_values.get(transactions.reader, key)
    if lease is not None and lease.startswith(f"{holder} "):
        with transactions.write():  # a shared renewal may have changed its time since
            _update_held.execute(
                transactions.database, ([key], f"{holder} ", len(holder) + 1, FREE)
            )
