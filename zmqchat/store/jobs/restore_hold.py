"""The restore hold: after a restore, nothing is sent or purged until an admin confirms."""

from __future__ import annotations

from zmqchat.store.db import audit_log, believed_date, key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import leases
from zmqchat.store.models import SettingTable, fetch_rows

_KEY = "restore_hold"
# A hold that was begun by release 0.5 or earlier has also taken the delivery leases.
_PERMANENT_LEASE = f"{_KEY} {2**62}"


def is_held(database: Database) -> bool:
    return key_values.get(database, _KEY) is not None


def begin(transactions: Transactions) -> None:
    database = transactions.database
    with transactions.write() as now_ms:
        key_values.put(database, _KEY, str(now_ms))


def confirm(transactions: Transactions, actor: str) -> bool:
    """End the hold, and believe the clock; return False if there was none."""
    database = transactions.database
    with transactions.write() as now_ms:
        if not SettingTable.delete().where(SettingTable.key == _KEY).execute(database):
            return False
        taken = SettingTable.select(SettingTable.key).where(SettingTable.value == _PERMANENT_LEASE)
        for (key,) in fetch_rows(database, taken):  # one by one: a scan would lock every row
            key_values.swap(database, key, _PERMANENT_LEASE, leases.FREE)
        believed_date.accept(database, now_ms)
        audit_log.add(transactions, now_ms, AuditEntry("restore_confirmed", actor))
    return True
