"""The restore hold: after a restore, nothing is sent or purged until an admin confirms."""

from zmqchat.store.db import audit_log, believed_date, key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import SettingTable

_KEY = "restore_hold"
REPEAT_SINCE_KEY = "restore_repeat_since"


def is_held(database: Database) -> bool:
    return key_values.get(database, _KEY) is not None


def begin(transactions: Transactions) -> None:
    database = transactions.database
    with transactions.write() as now_ms:
        key_values.put(database, _KEY, str(now_ms))


def require_repeat(transactions: Transactions, since_ms: int) -> None:
    with transactions.write():
        key_values.put(transactions.database, REPEAT_SINCE_KEY, str(since_ms))


def find_repeat_since(database: Database) -> int | None:
    """Return from which time an admin must repeat erasures that the restore could not know."""
    value = key_values.get(database, REPEAT_SINCE_KEY)
    return int(value) if value and is_held(database) else None


def confirm(transactions: Transactions, actor: str) -> bool:
    """End the hold, and believe the clock; return False if there was none."""
    database = transactions.database
    with transactions.write() as now_ms:
        if not SettingTable.delete().where(SettingTable.key == _KEY).execute(database):
            return False
        SettingTable.delete().where(SettingTable.key == REPEAT_SINCE_KEY).execute(database)
        believed_date.accept(database, now_ms)
        audit_log.add(transactions, now_ms, AuditEntry("restore_confirmed", actor))
    return True
