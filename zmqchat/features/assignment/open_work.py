"""Reads an agent's open conversations and scheduled answers, for a handover."""

from collections.abc import Mapping, Sequence, Set
from typing import Any, NamedTuple

import msgspec
from peewee import JOIN, fn

from zmqchat.features.assignment.queries import WaitingCase
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import forwards
from zmqchat.store.cases.case_events import Give
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.rows import IS_SNOOZED
from zmqchat.store.db.visibility import IS_LISTED, Viewer, visible
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    ScheduledMessageTable,
    fetch_rows,
)
from zmqchat.store.models.desk import CaseReferenceTable

MAX_NAMED_CONVERSATIONS = 50


class ScheduledConversation(msgspec.Struct):
    """A conversation in which the assignee has scheduled a message."""

    conversation: str
    name: str  # the customer's
    subject: str


class OpenWork(NamedTuple):
    """An agent's open cases."""

    cases: Sequence[WaitingCase]  # grouped by state, so that each kind is divided evenly
    related: Set[str]  # those that may have duplicates or forwards
    sources: Mapping[str, str]  # for each forward, the case that it follows


def read(database: Database, agent: str, viewer: Viewer, action: Give) -> OpenWork:
    table = ConversationTable
    references = CaseReferenceTable.select(CaseReferenceTable.id).join(CaseEntryTable)
    is_related = fn.EXISTS(references.where(CaseEntryTable.conversation == table.id))
    query = (
        table.select(table.customer, table.team, table.case_version, is_related)
        .where(table.assignee == agent, table.is_done == 0, IS_LISTED, visible(viewer))
        .order_by(table.waiting_since.is_null(), table.waiting_since, IS_SNOOZED, table.id)
    )
    rows = fetch_rows(database, query)
    headings = contacts.read_headings(database, [name for name, *_ in rows])
    addresses = {name: heading.contact for name, heading in headings.items()}
    cases = [
        WaitingCase(name, team, agent, version, contact=addresses.get(name, ""))
        for name, team, version, _ in rows
    ]
    related = {name for name, *_, has_references in rows if has_references}
    following = {one: forwards.list_following(database, [one], action, viewer) for one in related}
    first_sources = related.difference(*following.values())
    sources = {forward: source for source in first_sources for forward in following[source]}
    return OpenWork(cases, related, sources)


def count_scheduled(database: Database, agent: str, viewer: Viewer) -> int:
    """Count the scheduled messages in any conversation, and new e-mails, which have none yet."""
    return int(_select_scheduled(agent, viewer).count(database))


def list_scheduled(database: Database, agent: str, viewer: Viewer) -> list[ScheduledConversation]:
    """List the conversations of the scheduled messages that are due first."""
    query = _select_scheduled(agent, viewer).where(IS_LISTED)
    query = query.order_by(ScheduledMessageTable.due_at).limit(MAX_NAMED_CONVERSATIONS)
    customers = dict.fromkeys(customer for (customer,) in fetch_rows(database, query))
    names = accounts.display_names(database, customers)
    headings = contacts.read_headings(database, customers)
    subjects = {customer: heading.subject for customer, heading in headings.items()}
    return [
        ScheduledConversation(one, names.get(one, one), subjects.get(one, "")) for one in customers
    ]


def _select_scheduled(agent: str, viewer: Viewer) -> Any:
    table = ScheduledMessageTable
    return (
        table.select(table.receiver)
        .join(ConversationTable, JOIN.LEFT_OUTER, on=ConversationTable.customer == table.receiver)
        .where(table.author == agent, table.agent.is_null(False), visible(viewer))
        .where(~table.is_held, table.node.is_null(False))
    )
