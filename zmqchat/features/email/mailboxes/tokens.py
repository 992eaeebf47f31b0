"""The token with which a program posts mail to a mailbox. Only its hash is stored."""

import hashlib
import hmac
import secrets

from zmqchat.store.db import audit_log, key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions

_PREFIX = "token_mailbox-"


def renew(transactions: Transactions, mailbox_id: str, actor: str) -> str:
    token = secrets.token_hex(24)
    with transactions.serialized() as now_ms:
        key_values.put(transactions.database, _PREFIX + mailbox_id, _hash(token))
        audit_log.add(transactions, now_ms, AuditEntry("mailbox_token", actor, detail=mailbox_id))
    return token


def revoke(database: Database, mailbox_id: str) -> None:
    key_values.delete(database, _PREFIX + mailbox_id)


def list_mailbox_ids(database: Database) -> list[str]:
    return list(read_hashes(database))


def read_hashes(database: Database) -> dict[str, str]:
    """Map each mailbox's id to the hash of its token."""
    stored = key_values.with_prefix(database, _PREFIX)
    return {key.removeprefix(_PREFIX): hashed for key, hashed in stored.items()}


def is_valid(database: Database, mailbox_id: str, token: str) -> bool:
    return hmac.compare_digest(key_values.get(database, _PREFIX + mailbox_id) or "", _hash(token))


def _hash(token: str) -> str:
    return hashlib.sha256(token.encode()).hexdigest()
