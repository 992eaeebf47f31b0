"""Unassigns the open cases of agents who can no longer answer."""

from collections.abc import Mapping
from typing import Any

from peewee import fn

from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts.imported_agents import IS_UNINVITED, list_uninvited
from zmqchat.store.accounts.teams import StaffMember, read_staff
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_events import AssigneeRemoved
from zmqchat.store.cases.imported import IS_DORMANT
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ConversationTable, MessageTable, UserTable, fetch_rows

MAX_RELEASES_PER_STEP = 20


def list_abandoned(database: Database) -> list[tuple[str, str]]:
    """List open cases, with their assignees, whose assignee can no longer answer."""
    return _select_of_disabled(database) or _select_of_customers(database)


def select_disabled_staff() -> Any:
    user = UserTable
    # Auditors have a ``disabled_at`` too; see `models.AUDITOR_DISABLED_AT`.
    return user.select(user.name).where(
        user.role.in_([Role.AGENT, Role.ADMIN]), user.disabled_at.is_null(False)
    )


@PreparedQuery
def _select_of_disabled() -> Any:
    table, disabled = ConversationTable, select_disabled_staff()
    query = table.select(table.customer, table.assignee)
    awaits_invitation = IS_DORMANT & table.assignee.in_(disabled.where(IS_UNINVITED))
    query = query.where(table.assignee.in_(disabled), table.is_done == 0, ~awaits_invitation)
    return query.limit(MAX_RELEASES_PER_STEP)


@PreparedQuery
def _select_of_customers() -> Any:
    """Select the waiting cases whose assignee now has a customer's account.

    This scans the queue, which is much shorter than the list of customers.
    """
    table, user = ConversationTable, UserTable
    role = user.select(user.role).where(user.name == table.assignee)
    query = table.select(table.customer, table.assignee)
    is_customer = fn.COALESCE(role, "") == str(Role.CUSTOMER)
    is_waiting = table.waiting_since >= 0  # unlike IS NOT NULL, this always uses the index
    return query.where(is_waiting, ~table.is_done, is_customer).limit(MAX_RELEASES_PER_STEP)


def release_abandoned(transactions: Transactions) -> dict[str, cases.CaseUpdate]:
    """Unassign some abandoned cases, and return the changes by conversation."""
    changes = {}
    staff = read_staff(transactions.reader)
    with transactions.write() as now_ms:
        for conversation, agent in sorted(list_abandoned(transactions.database)):
            event = _make_event(transactions.database, conversation, agent, staff)
            if update := cases.apply_if_exists(transactions, now_ms, conversation, event):
                changes[conversation] = update
    return changes


def _make_event(
    database: Database, customer: str, agent: str, staff: Mapping[str, StaffMember]
) -> AssigneeRemoved:
    table = ConversationTable
    # As a column: in a WHERE clause, MariaDB rewrites it into a query that it cannot run.
    query = table.select(case_history.is_assigned_by_hand(by_assignee=False), table.team)
    rows = fetch_rows(database, query.where(table.customer == customer))
    has_handover, team = rows[0] if rows else (False, None)
    if agent in list_uninvited(database):
        return AssigneeRemoved(agent, bool(has_handover), _find_successor(database, customer))
    return AssigneeRemoved(agent, bool(has_handover), supervisors=_list_supervisors(staff, team))


def _list_supervisors(staff: Mapping[str, StaffMember], team: str | None) -> tuple[str, ...]:
    """List a team's leads, or else the admins."""
    active = [name for name in staff if staff[name].active]
    leads = tuple(name for name in active if team in staff[name].led_teams)
    return leads or tuple(name for name in active if staff[name].role is Role.ADMIN)


def _find_successor(database: Database, customer: str) -> str | None:
    """The desk shows an uninvited agent's case as unassigned, so the first answer takes it."""
    table, message, user = ConversationTable, MessageTable, UserTable
    query = (
        message.select(message.author)
        .join(table, on=table.id == message.conversation)
        .join(user, on=user.name == message.author)
        .where(table.customer == customer, message.seq > table.imported_seq)
        .where(~message.is_agent_notice)
        .where(user.role.in_([Role.AGENT, Role.ADMIN]), user.disabled_at.is_null(), ~user.is_bot)
    )
    successor: str | None = query.order_by(message.seq).limit(1).scalar(database)
    return successor
