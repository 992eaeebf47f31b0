"""The token with which a program posts mail to a mailbox. Only its hash is stored."""

from __future__ import annotations

import base64
import hashlib
import hmac
import secrets
from collections.abc import Iterable

from zmqchat.errors import StoreUnavailable
from zmqchat.store.db import audit_log, key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.web.rest.services import Services

_PREFIX = "token_mailbox-"


def renew(transactions: Transactions, mailbox_id: str, actor: str) -> str:
    token = secrets.token_hex(24)
    with transactions.serialized() as now_ms:
        key_values.put(transactions.database, _PREFIX + mailbox_id, _hash(token))
        audit_log.add(transactions, now_ms, AuditEntry("mailbox_token", actor, detail=mailbox_id))
    return token


def revoke_on_removal(services: Services) -> None:
    """Delete the token of each mailbox that is removed, since its id can be used again."""
    known = set(services.settings.merged.mail_accounts)

    async def revoke(mailbox_ids: set[str]) -> None:
        try:
            await services.store.write(_delete, mailbox_ids)
        except StoreUnavailable:
            known.update(mailbox_ids)  # the next change tries again

    def on_change() -> None:
        nonlocal known
        previous, known = known, set(services.settings.merged.mail_accounts)
        if removed := previous - known:
            services.tasks.spawn(revoke(removed))

    services.settings.on_change(on_change)


def _delete(transactions: Transactions, mailbox_ids: Iterable[str]) -> None:
    with transactions.serialized():
        for mailbox_id in mailbox_ids:
            key_values.delete(transactions.database, _PREFIX + mailbox_id)


def is_valid(database: Database, mailbox_id: str, token: str) -> bool:
    return hmac.compare_digest(key_values.get(database, _PREFIX + mailbox_id) or "", _hash(token))


def from_header(authorization: str) -> str:
    """Return the bearer token or the Basic password, or "" if there is none."""
    scheme, _, value = authorization.partition(" ")
    if scheme.lower() != "basic":
        return value.strip() if scheme.lower() == "bearer" else ""
    try:
        return base64.b64decode(value).decode().partition(":")[2]
    except ValueError:
        return ""


def _hash(token: str) -> str:
    return hashlib.sha256(token.encode()).hexdigest()
