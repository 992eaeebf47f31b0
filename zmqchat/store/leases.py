"""Leases, which assign a task to one node at a time; stored as ``HOLDER EXPIRY_MS``."""

from __future__ import annotations

from zmqchat.store import settings
from zmqchat.store.transactions import Transactions

LEASE_MS = 10_000
FREE = "- 0"
RECEIVER_PREFIX = "delivers_"  # followed by the event receiver's name


def acquire(transactions: Transactions, key: str, owner: str) -> bool:
    """Take or renew a lease for `LEASE_MS`; return False while another node holds it."""
    lease = settings.get(transactions.reader, key)
    if lease is None:
        lease = settings.set_default(transactions.database, key, FREE)
    holder, _, expires_at = lease.partition(" ")
    if holder != owner and transactions.now_ms() < int(expires_at):
        return False
    with transactions.write() as now_ms:
        return settings.swap(transactions.database, key, lease, f"{owner} {now_ms + LEASE_MS}")


def release(transactions: Transactions, key: str, owner: str) -> None:
    """Release a lease, so that another node can continue immediately."""
    lease = settings.get(transactions.reader, key)
    if lease is not None and lease.startswith(f"{owner} "):
        with transactions.write():
            settings.swap(transactions.database, key, lease, FREE)
