"""Leases, which assign a task to one node at a time; stored as ``HOLDER EXPIRY_MS``."""

from __future__ import annotations

from zmqchat.store import settings
from zmqchat.store.transactions import Transactions

LEASE_MS = 10_000
FREE = "- 0"
RECEIVER_PREFIX = "delivers_"  # followed by the name of a receiver of events


def acquire(transactions: Transactions, key: str, owner: str) -> bool:
    """Take or renew a lease for `LEASE_MS`; return False while another node holds it."""
    found = settings.get(transactions.reading, key)
    if found is None:
        found = settings.set_default(transactions.database, key, FREE)
    holder, _, until = found.partition(" ")
    if holder != owner and transactions.now_ms() < int(until):
        return False
    with transactions.write() as now_ms:
        return settings.swap(transactions.database, key, found, f"{owner} {now_ms + LEASE_MS}")


def release(transactions: Transactions, key: str, owner: str) -> None:
    """Release a lease, so that another node can continue immediately."""
    found = settings.get(transactions.reading, key)
    if found is not None and found.startswith(f"{owner} "):
        with transactions.write():
            settings.swap(transactions.database, key, found, FREE)
