"""Leases, which assign a task to one node at a time.

A lease is a row in the settings table, with the value ``HOLDER EXPIRY_MS``.
"""

import math
import time

from zmqchat.store.database import Store
from zmqchat.store.db import key_values
from zmqchat.store.db.transactions import Transactions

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


class Lease:
    """One node's view of a lease; ``holder`` identifies the node."""

    def __init__(self, store: Store, key: str, holder: str) -> None:
        self._store = store
        self._key = key
        self._holder = holder
        self._watch = LeaseWatch()
        self._renewed_at = -math.inf  # time.monotonic()

    @property
    def is_held(self) -> bool:
        return time.monotonic() < self._renewed_at + LEASE_MS / 1000

    async def acquire_or_renew(self) -> bool:
        """Take the lease, or renew it when due; return False while another node holds it."""
        now = time.monotonic()
        if now >= self._renewed_at + RENEW_AFTER_S:
            acquired = await self._store.write(acquire, self._key, self._holder, self._watch)
            self._renewed_at = now if acquired else -math.inf
        return self.is_held

    async def release(self) -> None:
        if self.is_held:
            self._renewed_at = -math.inf
            await self._store.write(release, self._key, self._holder)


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


def release(transactions: Transactions, key: str, holder: str) -> None:
    """Release a lease, so that another node can continue immediately."""
    lease = key_values.get(transactions.reader, key)
    if lease is not None and lease.startswith(f"{holder} "):
        with transactions.write():
            key_values.swap(transactions.database, key, lease, FREE)
