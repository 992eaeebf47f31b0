"""Stores sign-ins through the identity provider, and schedules their periodic confirmation.

In this module, a *session* is a single sign-on (SSO) session, not a WebSocket. Sessions are stored
separately from devices, because tokens can outlive a device's row. Deleting a session always
revokes its sign-in. A user's newest session is kept after sign-out, because `alert_address` needs
it.

A session that the provider has neither confirmed nor refused *lapses*: its sign-in is revoked, but
the session remains, and its user still gets alerts by push and e-mail.
"""

import json
from collections.abc import Iterator
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.accounts import accounts, devices, nonces
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord, AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import DeviceTable, SsoSessionTable, UserTable, fetch_rows

PROVIDER = "(provider)"  # the actor in the audit log
CHECK_INTERVAL_MS = 15 * 60_000
RETRY_MS = 3 * 60_000
# Both are measured from the last confirmation.
LAPSE_AFTER_MS = 55 * 60_000
END_AFTER_MS = 7 * 24 * 3600_000


class SsoSession(NamedTuple):
    """A sign-in through the provider, with the identity that its account is linked to."""

    sign_in: str  # the id of the browser's login session
    user: str
    issuer: str | None
    subject: str | None
    sid: str  # the provider's session id
    refresh_token: str  # encrypted
    groups_json: str
    confirmed_at_ms: int
    check_at_ms: int
    has_device: bool
    has_successor: bool  # the user has a newer session

    def is_check_due(self, now_ms: int) -> bool:
        return now_ms >= self.check_at_ms

    @property
    def groups(self) -> frozenset[str]:
        return frozenset(json.loads(self.groups_json))

    @property
    def has_lapsed(self) -> bool:
        return self.sign_in.startswith(devices.PUSH_ONLY_PREFIX)


class NewSsoSession(NamedTuple):
    """The values of a new session that are known before its account has been looked up."""

    sign_in: str
    sid: str
    refresh_token: str  # encrypted


def read(database: Database, user: str | None = None) -> list[SsoSession]:
    """List all sessions or those of one user, most recently confirmed first."""
    table = SsoSessionTable
    device = DeviceTable.select().where(DeviceTable.sign_in == table.sign_in)
    other = table.alias()
    newer = other.select().where(other.owner == table.owner, other.id > table.id)
    query = (
        table.select(table.sign_in, UserTable.name, UserTable.sso_issuer, UserTable.sso_subject)
        .select_extend(table.sid, table.refresh_token, table.group_names)
        .select_extend(table.confirmed_at, table.check_at, fn.EXISTS(device), fn.EXISTS(newer))
        .join(UserTable)
        .order_by(table.confirmed_at.desc(), table.id.desc())
    )
    if user is not None:
        query = query.where(UserTable.name == user)
    return [SsoSession(*row) for row in fetch_rows(database, query)]


def alert_address(database: Database, account: AccountRecord) -> str:
    """Return the e-mail address for alerts, which can contain customers' names and messages.

    Returns "" if it is unconfirmed, if an invitation is still open, or if the provider may have
    removed the user.
    """
    address = account.confirmed_email
    if account.sso_issuer:
        return address if read(database, account.name) else ""
    return "" if address and accounts.is_invited(database, account) else address


def add(
    database: Database, now_ms: int, user: str, session: NewSsoSession, groups: frozenset[str]
) -> None:
    owner = UserTable.select(UserTable.id).where(UserTable.name == user).scalar(database)
    values = session._asdict() | _confirmation_columns(now_ms, groups)
    SsoSessionTable.insert(owner=owner, **values).execute(database)


def confirm(database: Database, now_ms: int, session: SsoSession, groups: frozenset[str]) -> None:
    _update_query(session, **_confirmation_columns(now_ms, groups)).execute(database)


def _confirmation_columns(now_ms: int, groups: frozenset[str]) -> dict[str, Any]:
    return {
        "group_names": json.dumps(sorted(groups)),
        "confirmed_at": now_ms,
        "check_at": now_ms + CHECK_INTERVAL_MS,
    }


def _update_query(session: SsoSession, **values: Any) -> Any:
    return SsoSessionTable.update(values).where(_matches(session))


def _matches(session: SsoSession) -> Any:
    """Match the session's row, even if it has lapsed since it was read."""
    return SsoSessionTable.sign_in.in_(
        [session.sign_in, devices.PUSH_ONLY_PREFIX + session.sign_in]
    )


def claim(transactions: Transactions, session: SsoSession) -> bool:
    """Reserve a session's confirmation for this node, since refresh tokens may be single-use."""
    with transactions.write() as now_ms:
        is_unclaimed = SsoSessionTable.check_at == session.check_at_ms
        query = _update_query(session, check_at=now_ms + RETRY_MS).where(is_unclaimed)
        return bool(query.execute(transactions.database))


def set_refresh_token(transactions: Transactions, session: SsoSession, encrypted: str) -> None:
    with transactions.write():
        _update_query(session, refresh_token=encrypted).execute(transactions.database)


def lapse(transactions: Transactions, session: SsoSession, reason: str) -> None:
    """Revoke the session's sign-in, unless the session has been confirmed since it was read."""
    database, table = transactions.database, SsoSessionTable
    with transactions.serialized() as now_ms:
        query = table.update(sign_in=devices.PUSH_ONLY_PREFIX + session.sign_in).where(
            table.sign_in == session.sign_in, table.confirmed_at == session.confirmed_at_ms
        )
        if query.execute(database):
            devices.keep_for_push_only(database, now_ms, session.sign_in)
            _audit_sign_out(transactions, now_ms, session, reason)


def end(transactions: Transactions, session: SsoSession, reason: str) -> None:
    with transactions.serialized() as now_ms:
        _end(transactions, now_ms, session, reason)


def _end(transactions: Transactions, now_ms: int, session: SsoSession, reason: str) -> None:
    database, table = transactions.database, SsoSessionTable
    for (sign_in,) in fetch_rows(database, table.select(table.sign_in).where(_matches(session))):
        table.delete().where(table.sign_in == sign_in).execute(database)
        devices.revoke(database, now_ms, sign_in)
        _audit_sign_out(transactions, now_ms, session, reason)


def _audit_sign_out(
    transactions: Transactions, now_ms: int, session: SsoSession, reason: str
) -> None:
    if session.has_device:  # without a device, the user had already signed out
        entry = AuditEntry("sso_sign_out", PROVIDER, session.user, detail=reason)
        audit_log.add(transactions, now_ms, entry)


def log_out(
    transactions: Transactions, *, subject: str, sid: str, token_id: str, expires_at_ms: int
) -> bool:
    """End the sessions identified by a logout token; return False if the token was used before."""
    with transactions.serialized() as now_ms:
        if not nonces.consume(transactions.database, now_ms, {f"logout {token_id}": expires_at_ms}):
            return False
        for session in read(transactions.database):
            if session.sid == sid if sid and session.sid else session.subject == subject:
                _end(transactions, now_ms, session, "back-channel logout")
        return True


def consume_state(transactions: Transactions, state: str, expires_at_ms: int) -> bool:
    """Mark an OAuth ``state`` value as used; return False if it was used before."""
    with transactions.serialized() as now_ms:
        return bool(
            nonces.consume(transactions.database, now_ms, {f"state {state}": expires_at_ms})
        )


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    """Yield the person's identity at the provider and their sessions, without tokens."""
    query = UserTable.select(UserTable.sso_issuer, UserTable.sso_subject).where(
        UserTable.name == name, UserTable.sso_issuer.is_null(False)
    )
    for issuer, subject in fetch_rows(database, query):
        sessions = [
            {"groups": sorted(session.groups), "confirmedAt": iso_time(session.confirmed_at_ms)}
            for session in read(database, name)
        ]
        yield {"issuer": issuer, "subject": subject, "sessions": sessions}
