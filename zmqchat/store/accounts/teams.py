"""Team membership, and the account data that determines who may see a conversation."""

from typing import Any, NamedTuple

import peewee

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ConversationTable, TeamMemberTable, UserTable


class StaffMember(NamedTuple):
    """An agent, admin or bot, with its memberships."""

    role: Role
    auditor: bool
    active: bool  # enabled, and not an auditor
    changed_at_ms: int
    teams: set[str]  # their ids
    led_teams: set[str]  # the teams of which this member is a lead
    display_name: str = ""
    picture: str | None = None  # the picture's key
    is_public: bool = False
    answers_until_ms: float = 0  # for a bot; `StaffCache` sets it


@PreparedQuery
def _select_staff() -> Any:
    user, member = UserTable, TeamMemberTable
    return (
        user.select(user.name, user.role, user.is_bot, user.is_auditor, user.disabled_at)
        .select_extend(user.changed_at, member.team, member.is_lead)
        .select_extend(user.display_name, user.picture, user.is_public)
        .join(member, peewee.JOIN.LEFT_OUTER, on=member.agent == user.name)
        .where(user.role.in_([Role.AGENT, Role.ADMIN]))
    )


def read_staff(database: Database) -> dict[str, StaffMember]:
    """Return all staff accounts by name; a single query keeps the result consistent."""
    staff: dict[str, StaffMember] = {}
    for *row, display_name, picture, is_public in _select_staff(database):
        name, role, is_bot, auditor, disabled_at, changed_at, team, is_lead = row
        profile = (display_name, picture, bool(is_public))
        role, active = Role.BOT if is_bot else Role(role), disabled_at is None and not auditor
        account = staff.setdefault(
            name, StaffMember(role, bool(auditor), active, changed_at, set(), set(), *profile)
        )
        if team is not None:
            account.teams.add(team)
        if is_lead:
            account.led_teams.add(team)
    return staff


@PreparedQuery
def _select_next_team(after: str) -> Any:
    column = ConversationTable.team
    return ConversationTable.select(peewee.fn.MIN(column)).where(column > after)


def read_teams_in_use(database: Database) -> frozenset[str]:
    """Return the teams that have conversations, including deleted teams.

    This takes one index lookup per team, whereas DISTINCT would scan the index on SQLite.
    """
    teams, team = set(), ""
    while (team := _select_next_team(database, team)[0][0]) is not None:
        teams.add(team)
    return frozenset(teams)


def set_member(
    transactions: Transactions,
    team: str,
    name: str,
    *,
    member: bool = True,
    lead: bool | None = None,
    by: str | None = None,
) -> None:
    """Add an agent to a team or remove them; ``lead=None`` keeps their lead status."""
    action = "team_member_set" if member else "team_member_removed"
    detail = f"team/{team}" + {None: "", True: " as lead", False: " as member"}[lead]
    with accounts.audited(transactions, action, name, detail, by=by) as now_ms:
        database, table = transactions.database, TeamMemberTable
        account = accounts.find(database, name)
        if account is None or account.role not in (Role.AGENT, Role.ADMIN):
            raise Refused(ErrorCode.NOT_FOUND, f"there is no agent {name!r}")
        membership = (table.team == team) & (table.agent == name)
        if member:
            table.insert(team=team, agent=name).on_conflict_ignore().execute(database)
            if lead is not None:
                table.update(is_lead=lead).where(membership).execute(database)
        else:
            table.delete().where(membership).execute(database)
        accounts.change(database, now_ms, name)  # triggers `LiveSettings.reload_if_stale`


def delete_members(database: Database, team: str) -> None:
    TeamMemberTable.delete().where(TeamMemberTable.team == team).execute(database)
