"""Counts open and waiting cases by assignee."""

from collections import Counter
from collections.abc import Collection

import msgspec
from peewee import fn

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.rows import IS_SNOOZED
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.messages.conversation_lists import SNOOZED_IDS
from zmqchat.store.models import ConversationTable, fetch_rows


class CaseCounts(msgspec.Struct, rename="camel"):
    """The number of open cases, and how many of them are waiting."""

    open: int
    waiting: int
    waiting_since: str | None  # the start of the longest wait


def read(
    database: Database, agents: Collection[str], viewer: Viewer
) -> dict[str | None, CaseCounts]:
    """Count visible cases by assignee. Unassigned cases are counted under the key None.

    The result covers ``agents`` and any other account for which a customer is waiting.
    """
    table, since = ConversationTable, ConversationTable.waiting_since
    waiting_for = table.select(table.assignee).where(since >= 0, visible(viewer))
    agents = {*agents, *(name for (name,) in fetch_rows(database, waiting_for) if name)}
    query = (
        table.select(table.assignee, fn.COUNT(table.id), fn.COUNT(since), fn.MIN(since))
        .where(table.is_done == 0, ~IS_SNOOZED, visible(viewer))
        .group_by(table.assignee)
    )
    counts = {name: CaseCounts(0, 0, None) for name in (None, *agents)}
    for where in (table.assignee.in_(list(agents)), table.assignee.is_null()):  # both use the index
        for name, total, waiting, oldest in fetch_rows(database, query.where(where)):
            counts[name] = CaseCounts(total, waiting, None if oldest is None else iso_time(oldest))
    return counts


def count_snoozed(database: Database, viewer: Viewer) -> Counter[str | None]:
    """Count by assignee. Only the snoozed cases are read."""
    table = ConversationTable
    query = table.select(table.assignee).where(table.id.in_(SNOOZED_IDS), visible(viewer))
    return Counter(name for (name,) in fetch_rows(database, query))
