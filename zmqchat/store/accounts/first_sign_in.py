"""Whether any admin has ever signed in."""

from zmqchat.protocol.client_events import Role
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import AuditTable, DeviceTable, UserTable

_KEY = "admin_signed_in"
_ACTIONS = ("sign_in", "sign_in_by_link", "sign_in_by_passkey", "sign_in_by_sso")


def has_happened(transactions: Transactions) -> bool:
    """A positive result is stored, because its evidence can expire or be erased."""
    if key_values.get(transactions.reader, _KEY):
        return True
    if not _has_evidence(transactions.reader):
        return False
    with transactions.write():
        record(transactions.database)
    return True


def is_known(database: Database) -> bool:
    """Like `has_happened`, without storing the result."""
    return bool(key_values.get(database, _KEY)) or _has_evidence(database)


def record(database: Database) -> None:
    """Store an admin's sign-in, in an open transaction."""
    key_values.put(database, _KEY, "yes")


def _has_evidence(database: Database) -> bool:
    actors = AuditTable.select(AuditTable.actor).where(AuditTable.action.in_(_ACTIONS))
    admins = UserTable.select().where(
        UserTable.role == Role.ADMIN.value,
        (UserTable.password_version > 0)  # a password or single sign-on
        | UserTable.id.in_(DeviceTable.select(DeviceTable.owner))
        | UserTable.name.in_(actors),
    )
    return bool(admins.exists(database))
