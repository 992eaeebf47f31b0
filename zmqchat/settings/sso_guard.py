"""Rejects changes to single sign-on that could lock all admins out."""

from collections.abc import Iterator

from zmqchat.config.sections.sso import SsoConfig
from zmqchat.protocol.client_events import Role
from zmqchat.settings.merging import SSO
from zmqchat.settings.parsing import SettingProblem, make_problem
from zmqchat.store.accounts import accounts, sso_sessions
from zmqchat.store.db.dialects.base import Database


def sso_problems(
    database: Database, editor: str, old: SsoConfig, new: SsoConfig
) -> Iterator[SettingProblem]:
    """Check a change by the account ``editor``, which is empty for the CLI (never locked out)."""
    if not editor or old == new or (new.allows_passwords and _has_admin_with_password(database)):
        return
    # A session without a device is one that the user has signed out of.
    stored = sso_sessions.read(database, editor)
    sessions = [row for row in stored if row.has_device and not row.has_lapsed]
    groups = next((row.groups for row in sessions if row.issuer == old.active_issuer), None)
    if groups is None:  # the admin signed in another way, such as with `zmqchat user link`
        if old.allows_passwords and not new.allows_passwords:
            text = "sign in through the provider before switching passwords off"
            yield make_problem(SSO, "passwords", "sso_untested", text)
    elif not _will_stay_admin(groups, old, new):
        text = (
            "this change could lock you out;"
            " first make sure that at least one admin can sign in with a password"
        )
        yield make_problem(SSO, "passwords", "sso_lockout", text)


def _has_admin_with_password(database: Database) -> bool:
    staff = accounts.list_agents(database)
    return any(account.role is Role.ADMIN and account.password_hash for account in staff)


def _will_stay_admin(groups: frozenset[str], old: SsoConfig, new: SsoConfig) -> bool:
    if (old.active_issuer, old.client_id) != (new.active_issuer, new.client_id):
        return False
    if (old.groups_claim, old.scopes) != (new.groups_claim, new.scopes):
        return new.role_for(frozenset(), "admin") == "admin"  # the new groups are unknown
    return new.role_for(groups, "admin") in ("admin", old.role_for(groups, "admin"))
