"""Tells every machine that the bucket is being refilled from the backups.

A refill is *unfinished* until it has tried every backup, even if its command was killed. It is
*running* only while the command renews the record, so an abandoned one lets backups expire.
"""

from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions

RUNNING_MS = 10 * 60_000  # after a renewal
_KEY = "refill"  # the time of the last renewal


def is_unfinished(database: Database) -> bool:
    return key_values.get(database, _KEY) is not None


def is_running(transactions: Transactions) -> bool:
    renewed = key_values.get(transactions.reader, _KEY)
    return renewed is not None and abs(transactions.now_ms() - int(renewed)) < RUNNING_MS


def renew(transactions: Transactions) -> None:
    with transactions.write() as now_ms:
        key_values.put(transactions.database, _KEY, str(now_ms))


def clear(transactions: Transactions) -> None:
    with transactions.write():
        key_values.delete(transactions.database, _KEY)
