"""Reads the queue of waiting customers, and stores assignments in bulk."""

from __future__ import annotations

import collections
from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

from peewee import JOIN, fn

from zmqchat.protocol.cases import ASSIGNMENT_ACTIONS, AssignmentReason
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_events import Reassign
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, Author
from zmqchat.store.cases.imported import IS_DORMANT
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.rows import IS_SNOOZED
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    UserTable,
    fetch_rows,
)

_LOCK_KEY = "assignment_lock"

# ">= 0" instead of IS NOT NULL, so that the database always uses the index.
_IS_WAITING = ConversationTable.waiting_since >= 0


class WaitingCase(NamedTuple):
    """A case whose customer is waiting for a reply."""

    conversation: str
    team: str | None
    assignee: str | None
    version: int  # also the time of the last change to the case, in milliseconds
    previous_agent: str | None = None  # the last person who answered this customer
    typed_at: int | None = None  # when an agent was last seen typing in it
    is_taken: bool = False  # the assignee chose it, and has not answered yet
    # A colleague handed it over, its answer is scheduled, or it is back for a reminder.
    is_held: bool = False
    past_assignees: Sequence[str] = ()  # earlier assignees during the current wait, in order


class Assignment(NamedTuple):
    """A decision to change the assignee of a case."""

    case: WaitingCase
    agent: str | None  # None returns the case to the queue
    reason: AssignmentReason | None = None  # None if a person decided


def _select_queue(*columns: Any) -> Any:
    table = ConversationTable
    query = table.select(table.is_urgent, *columns).where(_IS_WAITING)
    return query.order_by(table.waiting_since, table.id)


def _urgent_first(rows: list[tuple[Any, ...]]) -> list[tuple[Any, ...]]:
    """Put the rows of `_select_queue` in queue order: urgent cases, then by the longest wait."""
    return [row[1:] for row in sorted(rows, key=lambda row: not row[0])]


def list_unassigned(database: Database) -> list[tuple[str, str | None]]:
    """List waiting customers without an assignee, and their teams, in queue order."""
    table = ConversationTable
    query = _select_queue(table.customer, table.team, table.assignee).where(~IS_DORMANT)
    rows = _urgent_first(fetch_rows(database, query))
    # Filtering in SQL would make the database use the assignee index, which also contains closed
    # cases.
    return [(customer, team) for customer, team, assignee in rows if assignee is None]


def waiting_cases(database: Database, *, with_dormant: bool = False) -> list[WaitingCase]:
    """List the waiting cases in queue order."""
    rows = _urgent_first(
        fetch_rows(database, _select_waiting_cases()) if with_dormant else _select_active(database)
    )
    past_assignees = _read_past_assignees(database) if rows else {}
    return [WaitingCase._make((*row, past_assignees.get(row[0], ()))) for row in rows]


@PreparedQuery
def _select_active() -> Any:
    return _select_waiting_cases().where(~IS_DORMANT)


def _select_waiting_cases() -> Any:
    table = ConversationTable
    previous_agent = (
        EndedWaitTable.select(EndedWaitTable.agent)
        .join(UserTable, on=UserTable.name == EndedWaitTable.agent)
        .where((EndedWaitTable.conversation == table.id) & ~UserTable.is_bot)
        .order_by(EndedWaitTable.id.desc())
        .limit(1)
    )
    columns = (table.customer, table.team, table.assignee, table.case_version, previous_agent)
    is_held = (
        case_history.is_assigned_by_hand(by_assignee=False)
        | case_history.has_scheduled_answer(to_latest=True)
        | case_history.is_back_for_reminder()
    )
    is_taken = case_history.is_assigned_by_hand(by_assignee=True)
    return _select_queue(*columns, table.typed_at, is_taken, is_held)


def _read_past_assignees(database: Database) -> dict[str, list[str]]:
    entry, table = CaseEntryTable, ConversationTable
    in_this_wait = (entry.conversation == table.id) & (entry.create_time >= table.waiting_since)
    # The outer join makes the database start with the waiting cases, of which there are few.
    query = (
        table.select(table.customer, entry.id, entry.kind, entry.assignee, entry.author)
        .join(entry, JOIN.LEFT_OUTER, on=in_this_wait)
        .where(_IS_WAITING)
    )
    past_assignees: dict[str, list[str]] = collections.defaultdict(list)
    for customer, _, kind, assignee, author in sorted(fetch_rows(database, query)):
        if kind in ASSIGNMENT_ACTIONS:
            past_assignees[customer] += filter(None, (author, assignee))
    return past_assignees


def count_open_cases(database: Database, agents: Collection[str]) -> dict[str, int]:
    """Count each agent's open cases, except snoozed and dormant ones."""
    table = ConversationTable
    query = (
        table.select(table.assignee, fn.COUNT(table.id))
        .where(table.assignee.in_(list(agents)) & (table.is_done == 0) & ~IS_SNOOZED & ~IS_DORMANT)
        .group_by(table.assignee)
    )
    return dict.fromkeys(agents, 0) | dict(fetch_rows(database, query))


def assign(
    transactions: Transactions,
    assignments: Sequence[Assignment],
    max_open: int | None,
    author: Author = SYSTEM_AUTHOR,
) -> dict[str, cases.CaseUpdate]:
    """Apply decisions in one transaction, and return the changes by conversation.

    A decision is skipped if its case has changed or its agent has reached the limit.
    """
    database = transactions.database
    if key_values.get(transactions.reader, _LOCK_KEY) is None:
        key_values.set_default(database, _LOCK_KEY, "")
    changes = {}
    with transactions.write() as now_ms:
        # Lock this row, so that the counts stay valid even if two nodes assign cases at once.
        key_values.swap(database, _LOCK_KEY, "", "")
        counts = count_open_cases(database, {agent for _, agent, _ in assignments if agent})
        # Lock conversations in name order, like the message writer, to avoid deadlocks.
        for case, agent, reason in sorted(assignments, key=lambda change: change.case.conversation):
            if agent is not None and max_open is not None and counts[agent] >= max_open:
                continue
            event = Reassign(case.version, agent, reason, author)
            if update := cases.apply_if_exists(transactions, now_ms, case.conversation, event):
                changes[case.conversation] = update
                if agent is not None:
                    counts[agent] += 1
    return changes
