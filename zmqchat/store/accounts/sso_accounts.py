"""Links accounts to users of the identity provider, and maps their groups to roles and teams.

An account either has a password or is linked to the provider, never both: a password would still
work after the user has been removed at the provider.
"""

from typing import NamedTuple

from zmqchat.config import Config
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import VISITOR_PREFIX, clean_name
from zmqchat.store.accounts import accounts, sso_sessions
from zmqchat.store.accounts.roles import role_columns, role_name
from zmqchat.store.accounts.sso_sessions import PROVIDER, NewSsoSession, SsoSession
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord, AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import TeamMemberTable, UserTable, fetch_rows


class ProviderUser(NamedTuple):
    """A user's claims from the provider. Only ``issuer`` and ``subject`` identify the user."""

    issuer: str
    subject: str
    username: str
    display_name: str
    email: str
    groups: frozenset[str]
    groups_problem: str = ""  # why ``groups`` is empty although the user may have some


def sign_in(
    transactions: Transactions,
    config: Config,
    user: ProviderUser,
    session: NewSsoSession,
    link_to: str | None,
) -> AccountRecord:
    """Find, link or create the user's account and store the SSO session, or raise `Refused`."""
    with transactions.serialized() as now_ms:
        sync = _AccountSync(transactions, now_ms, config, user)
        account = sync.link(link_to) if link_to else sync.find() or sync.create()
        sync.update(account)
        sso_sessions.add(transactions.database, now_ms, account.name, session, user.groups)
        return accounts.get(transactions.database, account.name)


def confirm(
    transactions: Transactions, config: Config, user: ProviderUser, session: SsoSession
) -> None:
    """Extend an SSO session and apply the current groups; raise `Refused` if access has ended."""
    with transactions.serialized() as now_ms:
        sync = _AccountSync(transactions, now_ms, config, user)
        if (account := sync.find()) is None:
            raise Refused(ErrorCode.SSO_DENIED, "the account is no longer linked")
        sync.update(account)
        sso_sessions.confirm(transactions.database, now_ms, session, user.groups)


def _account_name(user: ProviderUser) -> str:
    """Return an account name that cannot be mistaken for a customer's."""
    name = clean_name((user.username or user.email or user.subject).replace(":", "-"))
    return clean_name(f"sso-{name}") if name.startswith(VISITOR_PREFIX) else name


class _AccountSync:
    """Changes one account inside a serialized transaction."""

    def __init__(
        self, transactions: Transactions, now_ms: int, config: Config, user: ProviderUser
    ) -> None:
        self._transactions = transactions
        self._database: Database = transactions.database
        self._now_ms = now_ms
        self._config = config
        self._user = user

    def find(self) -> AccountRecord | None:
        is_linked = (
            UserTable.role.in_([Role.AGENT, Role.ADMIN])
            & (UserTable.sso_issuer == self._user.issuer)
            & (UserTable.sso_subject == self._user.subject)
        )
        return next(iter(accounts.read(self._database, is_linked)), None)

    def create(self) -> AccountRecord:
        if not self._config.sso.create_accounts:
            raise Refused(ErrorCode.SSO_DENIED, "no linked account, and sso.create_accounts is off")
        self._role_from_groups("agent")  # deny access before revealing whether a name is taken
        self._check_is_in_listed_group()
        name = _account_name(self._user)
        accounts.check_name_available(self._database, name)
        display_name = clean_name(self._user.display_name) or name
        accounts.get_or_create(self._transactions, self._now_ms, name, Role.AGENT, display_name)
        self._audit("user_added", name, "role agent")
        return self.link(name)

    def _check_is_in_listed_group(self) -> None:
        """Most providers accept the whole company, so being accepted is not enough."""
        sso = self._config.sso
        listed = [sso.admin_groups, sso.auditor_groups, sso.agent_groups]
        listed += [team.sso_groups for team in self._config.teams]
        if all(map(self._user.groups.isdisjoint, listed)):
            text = f"no allowed group in claim {sso.groups_claim!r}; see sso.agent_groups"
            raise Refused(ErrorCode.SSO_DENIED, text)

    def link(self, name: str) -> AccountRecord:
        """Link an account, delete its password, and revoke its earlier sign-ins."""
        if (linked := self.find()) is not None and linked.name != name:
            raise Refused(ErrorCode.SSO_DENIED, "this user is already linked to another account")
        account = accounts.get(self._database, name)
        if linked is None and account.sso_issuer == self._user.issuer:
            raise Refused(ErrorCode.SSO_DENIED, "this account is already linked to another user")
        self._audit("sso_linked", name, self._user.issuer)
        return self._update_account(
            name,
            sso_issuer=self._user.issuer,
            sso_subject=self._user.subject,
            password_hash=None,
            password_version=account.password_version + 1,
            **accounts.NO_LINK,
        )

    def update(self, account: AccountRecord) -> None:
        if account.disabled:
            raise Refused(ErrorCode.DISABLED)
        self._update_role(account)
        self._update_teams(account.name)
        name, email = account.name, self._user.email
        is_new = email not in ("", account.confirmed_email)
        if is_new and accounts.is_email_available(self._database, name, email):
            self._update_account(name, email=email, confirmed_email=email)

    def _role_from_groups(self, current: str, joined: frozenset[str] = frozenset()) -> str:
        sso = self._config.sso
        if (role := sso.role_for(self._user.groups, current, joined)) is None:
            hint = "; only an admin can make this auditor an agent" if current == "auditor" else ""
            text = f"no allowed group in claim {sso.groups_claim!r}{hint}"
            raise Refused(ErrorCode.SSO_DENIED, text)
        return role

    def _joined_groups(self, name: str) -> frozenset[str]:
        """Return the groups that none of the user's sessions lists; none if there is no session."""
        earlier = [session.groups for session in sso_sessions.read(self._database, name)]
        return self._user.groups.difference(*earlier) if earlier else frozenset()

    def _update_role(self, account: AccountRecord) -> None:
        name, current = account.name, role_name(account.role, auditor=account.auditor)
        new_role = self._role_from_groups(current, self._joined_groups(name))
        if new_role == current or name == self._config.support.account:
            return
        if accounts.is_last_admin(self._database, name):
            return
        role = Role.ADMIN if new_role == "admin" else Role.AGENT
        self._update_account(name, **role_columns(account, role, auditor=new_role == "auditor"))
        self._audit("role_set", name, f"role {new_role}")

    def _update_teams(self, name: str) -> None:
        table, database = TeamMemberTable, self._database
        memberships = table.select(table.team).where(table.agent == name)
        current = {team for (team,) in fetch_rows(database, memberships)}
        for team in self._config.teams:
            is_member = not self._user.groups.isdisjoint(team.sso_groups)
            if not team.sso_groups or is_member == (team.id in current):
                continue
            if is_member:
                table.insert(team=team.id, agent=name).execute(database)
            else:
                table.delete().where(table.team == team.id, table.agent == name).execute(database)
            self._update_account(name)  # triggers `LiveSettings.reload_if_stale`
            action = "team_member_set" if is_member else "team_member_removed"
            self._audit(action, name, f"team/{team.id}")

    def _update_account(self, name: str, **values: object) -> AccountRecord:
        return accounts.change(self._database, self._now_ms, name, **values)

    def _audit(self, action: str, name: str, detail: str) -> None:
        entry = AuditEntry(action, PROVIDER, name, detail=detail)
        audit_log.add(self._transactions, self._now_ms, entry)
