"""Reads each conversation's *owner* (its team and assignee), to filter live events."""

import functools
from collections.abc import Collection
from typing import Any, NamedTuple

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.visibility import Viewer, may_see
from zmqchat.store.models import ConversationTable, fetch_rows


class Owner(NamedTuple):
    """The columns that determine who may see a conversation."""

    team: str | None
    assignee: str | None


_intern_owner = functools.lru_cache(maxsize=1024)(Owner)  # faster than a new `Owner` per row


def is_visible(viewer: Viewer, owner: Owner | None) -> bool:
    """Apply `may_see`; a missing conversation is hidden from restricted viewers."""
    return not viewer.restricted if owner is None else may_see(viewer, *owner)


def read(database: Database, conversations: Collection[str]) -> dict[str, Owner]:
    """Return the owners of these conversations, skipping unknown ones."""
    return {
        customer: _intern_owner(team, assignee)
        for batch in batched(conversations)
        for customer, team, assignee in _select_owners(database, list(batch))
    }


@PreparedQuery
def _select_owners(customers: list[str]) -> Any:
    table = ConversationTable
    query = table.select(table.customer, table.team, table.assignee)
    return query.where(table.customer.in_(customers))


def read_recent(database: Database, limit: int) -> dict[str, Owner]:
    """Return the owners of the most recently changed conversations, oldest first."""
    table = ConversationTable
    query = table.select(table.customer, table.team, table.assignee)
    rows = list(fetch_rows(database, query.order_by(table.updated_at.desc()).limit(limit)))
    return {customer: Owner(team, assignee) for customer, team, assignee in reversed(rows)}
