"""Agents who came with an import. Their accounts are created disabled, until they are invited."""

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.accounts.roles import enabled_columns, role_columns, role_name
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import UserTable

IS_UNINVITED = (UserTable.disabled_at == UserTable.created_at) & ~UserTable.is_bot


def list_uninvited(database: Database) -> set[str]:
    is_staff = UserTable.role.in_([Role.AGENT, Role.ADMIN])
    return {account.name for account in accounts.read(database, is_staff & IS_UNINVITED)}


def enable(
    transactions: Transactions,
    name: str,
    *,
    role: Role,
    display_name: str,
    email: str,
    auditor: bool,
    by: str,
) -> AccountRecord:
    """Enable an account for its invitation; raise `Refused` if it has ever been enabled."""
    database, detail = transactions.database, f"role {role_name(role, auditor=auditor)}"
    with accounts.audited(transactions, "user_enabled", name, detail, by=by) as now_ms:
        account = accounts.get(database, name)
        if name not in list_uninvited(database):
            raise Refused(ErrorCode.NAME_IN_USE, f"account {name!r} is already in use")
        accounts.check_email_available(database, name, email)
        values = role_columns(account, role, auditor=auditor)
        values |= enabled_columns(auditor=auditor)
        values.update(display_name=display_name, email=email or None)
        return accounts.change(database, now_ms, name, **values)
