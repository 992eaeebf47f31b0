"""Limits the lifetime of sign-ins that lack a required second factor or bypass single sign-on.

A *sign-in* is a browser's login session. The affected sign-ins were created before the requirement
was enabled, or through a one-time link. All other sign-ins are renewed for up to 90 days.
"""

from collections.abc import Mapping

from zmqchat.config import Config
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, devices, factors, sso_sessions
from zmqchat.store.accounts.roles import role_name
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import DeviceTable, UserTable, fetch_rows

GRACE_MS = devices.SHORT_TTL_MS  # measured from the time of sign-in
RULES_RECHECK_S = 300.0


def any_rule_enabled(config: Config) -> bool:
    return bool(config.auth.require_second_factor or config.sso.active_issuer)


def must_expire(database: Database, config: Config, now_ms: int, user: str, sign_in: str) -> bool:
    """Whether a sign-in violates a rule and is past its grace period.

    A sign-in whose device row is gone counts as past the grace period.
    """
    if any(session.sign_in == sign_in for session in sso_sessions.read(database, user)):
        return False
    recent = DeviceTable.select().where(
        DeviceTable.sign_in == sign_in, DeviceTable.created_at > now_ms - GRACE_MS
    )
    return not recent.exists(database) and _needs_stronger_sign_in(database, config, user)


def _needs_stronger_sign_in(database: Database, config: Config, user: str) -> bool:
    account = accounts.find(database, user)
    if account is None or account.role not in (Role.AGENT, Role.ADMIN):
        return False
    if _must_use_sso(config, account):
        return True
    role = role_name(account.role, auditor=account.auditor)
    return role in config.auth.require_second_factor and not factors.list_for_user(database, user)


def _must_use_sso(config: Config, account: AccountRecord) -> bool:
    return account.sso_issuer == config.sso.active_issuer or not config.sso.allows_passwords


def lacks_sso_confirmation(
    database: Database, config: Config, now_ms: int, account: AccountRecord
) -> bool:
    """Whether the provider may have removed a person. Their account stays enabled in that case."""
    return _must_use_sso(config, account) and not any(
        session.issuer == config.sso.active_issuer
        and now_ms - session.confirmed_at_ms < sso_sessions.LAPSE_AFTER_MS
        for session in sso_sessions.read(database, account.name)
    )


def find_to_expire(
    database: Database, config: Config, now_ms: int, connected: Mapping[str, str]
) -> dict[str, str]:
    """Return the sign-ins that must expire, among all devices and the ``connected`` sign-ins.

    ``connected`` and the result both map sign-in ids to users.
    """
    stored = DeviceTable.select(DeviceTable.sign_in, UserTable.name).join(UserTable)
    return {
        sign_in: user
        for sign_in, user in (*fetch_rows(database, stored), *connected.items())
        if must_expire(database, config, now_ms, user, sign_in)
    }


def expire(transactions: Transactions, user: str, sign_in: str, *, by: str) -> None:
    with accounts.audited(transactions, "sign_in_expired", user, by=by) as now_ms:
        devices.revoke(transactions.database, now_ms, sign_in)
