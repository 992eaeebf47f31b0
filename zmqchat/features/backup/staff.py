"""Keeps later passwords, second factors, roles, memberships and consents of team members.

Nobody becomes an admin or joins a team: people also restore to undo such changes.
"""

import collections
import enum
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

import msgspec

from zmqchat.features.backup.changes import AUDIT_DETAIL, RepeatedChanges, audit
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.sealed_rows import seal
from zmqchat.features.backup.table_copy import Row
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, pictures
from zmqchat.store.accounts.roles import role_columns, role_name
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import (
    AlertPreferenceTable,
    AuditTable,
    FactorTable,
    TeamMemberTable,
    UserTable,
    fetch_rows,
)

_MEMBER_SET, _MEMBER_REMOVED = "team_member_set", "team_member_removed"


class LaterAccount(msgspec.Struct):
    """Columns of the user table."""

    role: Role
    is_auditor: bool
    password_hash: str | None
    sso_issuer: str | None
    sso_subject: str | None
    link_hash: str | None
    link_expires_at: int | None
    email: str | None
    is_public: bool
    picture: str | None
    confirmed_email: str | None = None


class LaterFactor(msgspec.Struct):
    """Columns of the factor table."""

    key: str
    kind: str
    verifier: str
    counter: int
    label: str
    created_at: int
    used_at: int | None


class Membership(enum.StrEnum):
    """A later state that may take something away."""

    REMOVED = "removed"
    MEMBER = "member"  # and not a lead


# -- the replaced database ----------------------------------------------------------------------


def read_accounts(replaced: Database) -> Iterator[Row]:
    yield ("", "")  # shows that the carry-over has this kind of row
    signs_in = (UserTable.role != Role.CUSTOMER) | (UserTable.password_version > 0)
    columns = _list_columns(UserTable, LaterAccount)
    rows = read_rows(replaced, UserTable.name, *columns, where=signs_in & ~UserTable.is_bot)
    yield from seal(replaced, ((name, _convert(values, LaterAccount)) for name, *values in rows))


def read_factors(replaced: Database) -> Iterator[Row]:
    rows = _read_owned(replaced, FactorTable, *_list_columns(FactorTable, LaterFactor))
    return seal(replaced, ((name, _convert(values, LaterFactor)) for name, *values in rows))


def read_alert_mails(replaced: Database) -> Iterator[Row]:
    rows = _read_owned(replaced, AlertPreferenceTable, AlertPreferenceTable.email)
    return seal(replaced, ((name, bool(is_on)) for name, is_on in rows))


def read_memberships(replaced: Database) -> Iterator[Row]:
    """Only the audit log distinguishes a removal from the deletion of the team, which is undone."""
    log, table = AuditTable, TeamMemberTable
    is_change = log.action.in_([_MEMBER_SET, _MEMBER_REMOVED])
    states: dict[tuple[str, str], Membership | None] = {}
    for name, action, text in read_rows(
        replaced, log.subject, log.action, log.detail, where=is_change
    ):
        team = (text or "").removeprefix("team/").partition(" ")[0]
        states[name or "", team] = Membership.REMOVED if action == _MEMBER_REMOVED else None
    for name, team, is_lead in read_rows(replaced, table.agent, table.team, table.is_lead):
        states[name, team] = None if is_lead else Membership.MEMBER
    lowered = ((name, (team, state)) for (name, team), state in states.items() if state)
    yield from seal(replaced, lowered)


def _list_columns(table: Any, struct: type[msgspec.Struct]) -> list[Any]:
    return [getattr(table, name) for name in struct.__struct_fields__]


def _convert(values: Iterable[Any], struct: type[msgspec.Struct]) -> msgspec.Struct:
    """Raise for a garbled value now, while it counts as damage."""
    fields = dict(zip(struct.__struct_fields__, values, strict=True))
    return msgspec.convert(fields, struct, strict=False)


def _read_owned(replaced: Database, table: Any, *columns: Any) -> Iterator[Any]:
    """Yield rows that start with their owner's name."""
    is_staff = UserTable.role != Role.CUSTOMER
    names: dict[int, str] = dict(read_rows(replaced, UserTable.id, UserTable.name, where=is_staff))
    for owner, *values in read_rows(replaced, table.owner, *columns):
        if owner in names:
            yield names[owner], *values


# -- the working copy ---------------------------------------------------------------------------


def is_last_admin(database: Database, account: AccountRecord) -> bool:
    """Match the last one who can sign in, and the last one at all, who can get a link."""
    if account.role is not Role.ADMIN or account.disabled:
        return False
    is_other = (UserTable.role == Role.ADMIN) & (UserTable.name != account.name)
    others = accounts.read(database, is_other & UserTable.disabled_at.is_null())
    return not others or accounts.is_last_admin(database, account.name)


class StaffChanges:
    """Changes the working copy, inside a transaction, and records each change."""

    def __init__(self, transactions: Transactions, now_ms: int, result: RepeatedChanges) -> None:
        self._transactions = transactions
        self._database = transactions.database
        self._now_ms = now_ms
        self._result = result

    def replace_credentials(self, later: Mapping[str, LaterAccount]) -> None:
        for account, new in self._pair(later):
            name = account.name
            query = UserTable.select(UserTable.sso_subject).where(UserTable.name == name)
            old_sso = (account.sso_issuer or None, query.scalar(self._database))
            if old_sso != (new.sso_issuer, new.sso_subject):
                self._change(name, sso_issuer=new.sso_issuer, sso_subject=new.sso_subject)
                self._result.kept.append(f"changed: the single sign-on of {name!r}")
            if account.password_hash == new.password_hash:
                continue
            self._change(name, password_hash=new.password_hash)
            if new.password_hash is None:  # the invitation is now the only way in
                self._change(name, link_hash=new.link_hash, link_expires_at=new.link_expires_at)
            self._audit("password_set", name)
            self._result.kept.append(f"changed: the password of {name!r}")

    def replace_factors(
        self, later: Mapping[str, LaterAccount], factors: Iterable[tuple[str, LaterFactor]]
    ) -> None:
        """Add the new ones too, or the password alone would sign in."""
        table, database = FactorTable, self._database
        by_name: dict[str, dict[str, LaterFactor]] = collections.defaultdict(dict)
        for name, factor in factors:
            by_name[name][factor.key] = factor
        for account, _ in self._pair(later):
            owner, new = accounts.select_id(account.name), by_name[account.name]
            rows = fetch_rows(database, table.select(table.key).where(table.owner == owner))
            old = {key for (key,) in rows}
            table.delete().where(table.key.in_(list(old - new.keys()))).execute(database)
            for key, factor in new.items():
                if key in old:  # a used code must not work again
                    update = table.update(counter=factor.counter, used_at=factor.used_at)
                    update.where(table.key == key).execute(database)
                else:
                    insert = table.insert(owner=owner, **msgspec.structs.asdict(factor))
                    insert.on_conflict_replace().execute(database)
            if old != new.keys():
                self._result.kept.append(f"changed: the second factors of {account.name!r}")

    def lower_roles(self, later: Mapping[str, LaterAccount]) -> None:
        """An agent and an auditor each have a right that the other lacks."""
        for account, new in self._pair(later):
            name, is_auditor = account.name, new.is_auditor
            is_same = (account.role, account.auditor) == (new.role, is_auditor)
            if is_same or new.role is Role.ADMIN or account.role is Role.CUSTOMER:
                continue
            if is_last_admin(self._database, account):
                self._result.not_demoted.append(name)
                continue
            self._change(name, **role_columns(account, new.role, auditor=is_auditor))
            role = role_name(new.role, auditor=is_auditor)
            self._audit("role_set", name, f"role {role}; {AUDIT_DETAIL}")
            self._result.kept.append(f"changed: the role of {name!r}, to {role}")

    def lower_memberships(self, later: Iterable[tuple[str, tuple[str, Membership]]]) -> None:
        table, database = TeamMemberTable, self._database
        for name, (team, state) in later:
            where = (table.agent == name) & (table.team == team)
            if state is Membership.REMOVED and table.delete().where(where).execute(database):
                # `read_memberships` needs this entry in the next restore.
                self._audit(_MEMBER_REMOVED, name, f"team/{team} {AUDIT_DETAIL}")
                self._result.kept.append(f"removed: {name!r} from the team {team!r}")
            elif table.update(is_lead=False).where(where, table.is_lead).execute(database):
                self._audit(_MEMBER_SET, name, f"team/{team} as member; {AUDIT_DETAIL}")
                self._result.kept.append(f"removed: {name!r} as a lead of the team {team!r}")

    def update_profiles(self, later: Mapping[str, LaterAccount]) -> None:
        for account, new in self._pair(later):
            name = account.name
            if account.email not in ("", new.email):  # password resets go there
                self._change(name, email=new.email, confirmed_email=new.confirmed_email)
                self._result.kept.append(f"changed: the e-mail address of {name!r}")
            if account.email and account.confirmed_email != (new.confirmed_email or ""):
                self._change(name, confirmed_email=new.confirmed_email)
            if account.is_public and not new.is_public:
                self._change(name, is_public=False)
                self._result.kept.append(f"hidden: the profile of {name!r}")
            if account.picture and not new.picture:
                self._change(name, picture=None)
                pictures.delete_except_logos(self._database, [account.picture])
                self._result.kept.append(f"removed: the picture of {name!r}")

    def stop_alert_mails(self, later: Iterable[tuple[str, bool]]) -> None:
        table, database = AlertPreferenceTable, self._database
        for name, is_on in later:
            if is_on or accounts.find(database, name) is None:
                continue
            owner = accounts.select_id(name)
            table.insert(owner=owner).on_conflict_ignore().execute(database)
            if table.update(email=False).where(table.owner == owner, table.email).execute(database):
                self._result.kept.append(f"unsubscribed: {name!r} from alert e-mails")

    def _pair(
        self, later: Mapping[str, LaterAccount]
    ) -> Iterator[tuple[AccountRecord, LaterAccount]]:
        for name, new in later.items():
            account = accounts.find(self._database, name)
            if account is not None and account.role is not Role.BOT:
                yield account, new

    def _change(self, name: str, **values: Any) -> None:
        accounts.change(self._database, self._now_ms, name, **values)

    def _audit(self, action: str, name: str, detail: str = AUDIT_DETAIL) -> None:
        audit(self._transactions, self._now_ms, action, name, detail)
