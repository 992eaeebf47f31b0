"""Report tokens, which only read statistics.

They have no account, so no release lists them as colleagues or bots. Only a token's name and id
are stored; the token is valid while its ``jti`` is that id.
"""

import hashlib
import secrets

from zmqchat.store.accounts import accounts
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions

_PREFIX = "report-token "
_AUDIT_DETAIL = "reports"


def renew(transactions: Transactions, name: str) -> str:
    """Return the id of a new token, which replaces any earlier one.

    Raise `Refused` if a new name is an account's.
    """
    database = transactions.database
    token_id = secrets.token_hex(12)
    with accounts.audited(transactions, "token_made", name, _AUDIT_DETAIL):
        if find_id(database, name) is None:
            accounts.check_name_available(database, name)
        key_values.put(database, _key(name), f"{token_id} {name}")
    return token_id


def revoke(transactions: Transactions, name: str, *, by: str | None = None) -> None:
    with accounts.audited(transactions, "token_revoked", name, _AUDIT_DETAIL, by=by):
        key_values.delete(transactions.database, _key(name))


def find_id(database: Database, name: str) -> str | None:
    value = key_values.get(database, _key(name))
    return None if value is None else value.partition(" ")[0]


def list_names(transactions: Transactions) -> list[str]:
    with transactions.database.connection_context():
        return sorted(read_ids(transactions.database))


def read_ids(database: Database) -> dict[str, str]:
    """Map each token's name to its id."""
    pairs = (value.split(" ", 1) for value in key_values.with_prefix(database, _PREFIX).values())
    return {name: token_id for token_id, name in pairs}


def _key(name: str) -> str:
    # A long name plus the prefix would not fit in the key column.
    return _PREFIX + hashlib.sha256(name.encode()).hexdigest()[:32]
