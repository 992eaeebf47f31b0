"""Deletes old entries of the read log."""

from collections.abc import Callable
from typing import Any

from zmqchat.features.privacy.purge import DAY_MS
from zmqchat.store.database import Store
from zmqchat.store.db import believed_date
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import MAX_PARAMETERS
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.timed_worker import TimedJob, throttled
from zmqchat.store.models import ReadLogTable, fetch_rows

CHECK_INTERVAL_MS = 60_000


def read_log_expiry_job(
    store: Store, days: Callable[[], int], now_ms: Callable[[], int]
) -> TimedJob:
    """Return the job that deletes old entries; it also runs while the log is disabled."""
    return TimedJob(
        "read log expiry",
        throttled(lambda: store.read(_is_expiry_due, now_ms(), days()), CHECK_INTERVAL_MS, now_ms),
        lambda: store.write(_delete_expired, now_ms(), days()),
    )


def _select_expired(cutoff_ms: int) -> Any:
    return ReadLogTable.select(ReadLogTable.id).where(ReadLogTable.at < cutoff_ms)


@PreparedQuery
def _select_one_expired(cutoff_ms: int) -> Any:
    return _select_expired(cutoff_ms).limit(1)


def _cutoff_ms(database: Database, now_ms: int, days: int) -> int:
    return believed_date.expiry_time_ms(database, now_ms) - days * DAY_MS


def _is_expiry_due(database: Database, now_ms: int, days: int) -> bool:
    cutoff_ms = _cutoff_ms(database, now_ms, days)
    return bool(_select_one_expired(database, cutoff_ms)) and not restore_hold.is_held(database)


def _delete_expired(transactions: Transactions, now_ms: int, days: int) -> None:
    database = transactions.database
    with transactions.write():
        cutoff_ms = _cutoff_ms(database, now_ms, days)
        batch = fetch_rows(database, _select_expired(cutoff_ms).limit(MAX_PARAMETERS))
        ids = [row_id for (row_id,) in batch]
        ReadLogTable.delete().where(ReadLogTable.id.in_(ids)).execute(database)
