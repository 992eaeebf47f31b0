"""For tests that move a fake clock by days, and expect data to expire by it."""

from zmqchat.store.database import Store
from zmqchat.store.db import believed_date
from zmqchat.store.db.transactions import Transactions


def believe(transactions: Transactions, date_ms: int | None = None) -> None:
    """Store a believed date, by default the clock's, without an entry in the audit log."""
    with transactions.write() as now_ms:
        believed_date.accept(transactions.database, now_ms if date_ms is None else date_ms)


async def confirm_date(store: Store) -> None:
    await store.write(believe)
