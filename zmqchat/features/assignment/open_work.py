"""Reads an agent's open conversations and scheduled answers, for a handover."""

from __future__ import annotations

from collections.abc import Mapping, Sequence, Set
from typing import NamedTuple

from peewee import JOIN, fn

from zmqchat.features.assignment.queries import WaitingCase
from zmqchat.store.cases import forwards
from zmqchat.store.cases.case_events import Give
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
    cases = [WaitingCase(name, team, agent, version) for name, team, version, _ in rows]
    related = {name for name, *_, has_references in rows if has_references}
    following = {one: forwards.list_following(database, [one], action, viewer) for one in related}
    first_sources = related.difference(*following.values())
    sources = {forward: source for source in first_sources for forward in following[source]}
    return OpenWork(cases, related, sources)


def count_scheduled(database: Database, agent: str, viewer: Viewer) -> int:
    """Count the scheduled messages in any conversation, and new e-mails, which have none yet."""
    table = ScheduledMessageTable
    query = (
        table.select(table.id)
        .join(ConversationTable, JOIN.LEFT_OUTER, on=ConversationTable.customer == table.receiver)
        .where(table.author == agent, table.agent.is_null(False), visible(viewer))
        .where(~table.is_held, table.node.is_null(False))
    )
    return int(query.count(database))
