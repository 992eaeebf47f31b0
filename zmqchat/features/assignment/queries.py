"""Reads the details of waiting cases and the load of agents, and stores assignments in bulk."""

import collections
from collections.abc import Collection, Sequence, Set
from typing import Any, NamedTuple

from peewee import JOIN, fn

from zmqchat.config import Routing
from zmqchat.features.assignment.capacity import AgentLoad
from zmqchat.protocol.cases import ASSIGNMENT_ACTIONS, AssignmentReason
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_events import Reassign
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, Author
from zmqchat.store.cases.imported import IS_DORMANT
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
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
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.queue.order import QueueEntry

RECENT_THREADS = 100  # of a contact, which are searched for its agent
_LOCK_KEY = "assignment_lock"


class WaitingCase(NamedTuple):
    """A case whose customer is waiting for a reply, or any open case in a handover."""

    conversation: str
    team: str | None
    assignee: str | None
    version: int  # also the time of the last change to the case, in milliseconds
    previous_agent: str | None = None  # the last person who answered this customer
    typed_at: int | None = None  # when an agent was last seen typing in it
    is_taken: bool = False  # the assignee chose it, and has not answered yet
    # A colleague handed it over, its answer is scheduled, or it is back for a reminder.
    is_held: bool = False
    bot_until: int | None = None  # see `turn_rules`
    past_assignees: Sequence[str] = ()  # earlier assignees during the current wait, in order
    is_live: bool = False  # the customer is in the chat now
    contact: str = ""  # the address, if this e-mail thread is unassigned or being handed over
    contact_agent: str | None = None  # who has another open thread of it, in the same team


class Assignment(NamedTuple):
    """A decision to change the assignee of a case."""

    case: WaitingCase
    agent: str | None  # None returns the case to the queue
    reason: AssignmentReason | None = None  # None if a person decided


def is_anyone_waiting(database: Database) -> bool:
    return bool(_select_one_waiting(database))


@PreparedQuery
def _select_one_waiting() -> Any:
    table = ConversationTable  # unlike IS NOT NULL, ">= 0" always uses the index
    return table.select(table.id).where(table.waiting_since >= 0, ~IS_DORMANT).limit(1)


def waiting_cases(database: Database, entries: Sequence[QueueEntry]) -> list[WaitingCase]:
    """Return the entries' cases in the same order, except those that have changed since."""
    found = []
    for batch in batched(entries):
        names = [entry.conversation for entry in batch]
        rows = {(row[0], since): row for since, *row in _select_cases(database, names)}
        past_assignees = _read_past_assignees(database, names)
        contacts = _read_contacts(database, batch)
        for entry in batch:
            if row := rows.get((entry.conversation, entry.since)):
                history = (*row, past_assignees.get(row[0], ()), entry.is_here)
                contact, holder, known = contacts.get(row[0], ("", None, None))
                case = WaitingCase._make((*history, contact, holder))
                case = case._replace(previous_agent=case.previous_agent or known)
                if case.assignee == entry.assignee:
                    found.append(case)
    return found


@PreparedQuery
def _select_cases(names: list[str]) -> Any:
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
    query = table.select(
        table.waiting_since, *columns, table.typed_at, is_taken, is_held, table.bot_until
    )
    return query.where(table.customer.in_(names))


def _read_contacts(database: Database, entries: Sequence[QueueEntry]) -> dict[str, Any]:
    unassigned = (entry.conversation for entry in entries if entry.assignee is None)
    names = [name for name in unassigned if get_customer_channel(name) == EMAIL_CHANNEL]
    return {name: rest for name, *rest in _select_contacts(database, names)} if names else {}


@PreparedQuery
def _select_contacts(names: list[str]) -> Any:
    """Select each thread's address, and the assignees of its newest open and closed siblings."""
    table, other = ConversationTable, ConversationTable.alias()
    own, sibling, older = (
        ChannelAddressTable,
        ChannelAddressTable.alias(),
        ChannelAddressTable.alias(),
    )
    start = older.select(older.id).where(older.address == own.address).order_by(older.id.desc())
    assignees = (
        sibling.select(other.assignee)
        .join(other, on=other.customer == sibling.customer)
        .where(
            sibling.address == own.address,
            sibling.id > fn.COALESCE(start.limit(1).offset(RECENT_THREADS), 0),
            fn.COALESCE(other.assignee, "") != "",
            fn.COALESCE(other.team, "") == fn.COALESCE(table.team, ""),
        )
        .order_by(sibling.id.desc())
        .limit(1)
    )
    holder, known = assignees.where(~other.is_done), assignees.where(other.is_done)
    query = own.select(own.customer, own.address, holder, known)
    query = query.join(table, on=table.customer == own.customer)
    return query.where(own.customer.in_(names), own.thread != "", own.address != "")


@PreparedQuery
def _select_entries(names: list[str]) -> Any:
    entry, table = CaseEntryTable, ConversationTable
    in_this_wait = (entry.conversation == table.id) & (entry.create_time >= table.waiting_since)
    # The outer join makes the database start with the named cases.
    return (
        table.select(table.customer, entry.id, entry.kind, entry.assignee, entry.author)
        .join(entry, JOIN.LEFT_OUTER, on=in_this_wait)
        .where(table.customer.in_(names))
    )


def _read_past_assignees(database: Database, names: list[str]) -> dict[str, list[str]]:
    past_assignees: dict[str, list[str]] = collections.defaultdict(list)
    for customer, _, kind, assignee, author in sorted(_select_entries(database, names)):
        if kind in ASSIGNMENT_ACTIONS:
            past_assignees[customer] += filter(None, (author, assignee))
    return past_assignees


def read_loads(database: Database, agents: Collection[str], here: Set[str]) -> dict[str, AgentLoad]:
    """Count each agent's cases; ``here`` are the customers who are in the chat."""
    table = ConversationTable
    query = (
        table.select(table.assignee, fn.COUNT(table.id), fn.COUNT(table.waiting_since))
        .where(table.assignee.in_(list(agents)) & (table.is_done == 0) & ~IS_SNOOZED & ~IS_DORMANT)
        .group_by(table.assignee)
    )
    loads = dict.fromkeys(agents, AgentLoad())
    for agent, total, waiting in fetch_rows(database, query):
        loads[agent] = AgentLoad(total, 0, waiting)
    for batch in batched(here):
        for agent, since in _select_open(database, list(batch)):
            if agent in loads:
                total, chats, others = loads[agent]
                loads[agent] = AgentLoad(total, chats + 1, others - (since is not None))
    return loads


@PreparedQuery
def _select_open(names: list[str]) -> Any:
    table = ConversationTable
    query = table.select(table.assignee, table.waiting_since).where(table.customer.in_(names))
    return query.where(~table.is_done, ~IS_SNOOZED, ~IS_DORMANT)


def assign(
    transactions: Transactions,
    assignments: Sequence[Assignment],
    limits: Routing | None,
    author: Author = SYSTEM_AUTHOR,
    here: Set[str] = frozenset(),
    *,
    is_handover: bool = False,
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
        agents = {agent for _, agent, _ in assignments if agent}
        loads = read_loads(database, agents, here) if limits else {}
        # Lock conversations in name order, like the message writer, to avoid deadlocks.
        for case, agent, reason in sorted(assignments, key=lambda change: change.case.conversation):
            limit = None if reason is AssignmentReason.SAME_CONTACT else limits
            if agent and limit and loads[agent].room(limit, is_live=case.is_live) <= 0:
                continue
            event = Reassign(case.version, agent, reason, author, is_handover)
            if update := cases.apply_if_exists(transactions, now_ms, case.conversation, event):
                changes[case.conversation] = update
                if agent and limit:
                    loads[agent] = loads[agent].plus(is_live=case.is_live)
    return changes
