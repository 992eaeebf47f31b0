"""Filters and totals of the conversation lists. The desk's ``filter-rules.js`` must agree."""

from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

from peewee import SQL, Case, NodeList, fn

from zmqchat.errors import InvalidField
from zmqchat.protocol.names import MAX_NAME_CHARS, VISITOR_PREFIX
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.rows import BLOCKED_NAMES
from zmqchat.store.db.visibility import IS_LISTED, Viewer, visible
from zmqchat.store.messages.conversation_lists import SNOOZED_IDS
from zmqchat.store.models import ConversationTable

MAX_FILTERS = 90  # a request can have 100 arguments

_NAME = ConversationTable.customer
# A channel's customer is "v-KIND-ID". A chat's visitor has 16 hex digits in place of the kind.
_AFTER_PREFIX = fn.SUBSTR(_NAME, len(VISITOR_PREFIX) + 1, 16)
_KIND_LENGTH = fn.INSTR(_AFTER_PREFIX, "-") - 1
_HAS_KIND = _NAME.startswith(VISITOR_PREFIX) & ~_NAME.contains(":") & (_KIND_LENGTH > 0)
_FIELDS = {  # COALESCE also keeps the database on the index of the list's order
    "assignee": fn.COALESCE(ConversationTable.assignee, ""),
    "team": fn.COALESCE(ConversationTable.team, ""),
    "channel": Case(None, [(_HAS_KIND, fn.SUBSTR(_AFTER_PREFIX, 1, _KIND_LENGTH))], "chat"),
}
_STATUSES = {
    # With a subquery, an agent's conversations are counted from the index alone.
    "open": (ConversationTable.is_done == 0) & ConversationTable.id.not_in(SNOOZED_IDS),
    "urgent": ConversationTable.is_urgent == 1,
    "done": ConversationTable.is_done == 1,
    # Reading the accounts once is much faster than `rows.IS_BLOCKED` for each conversation.
    "blocked": _NAME.in_(BLOCKED_NAMES),
}


class CountGroup(NamedTuple):
    """Open conversations that no filter and no access rule can tell apart."""

    team: str | None
    assignee: str | None
    channel: str
    labels: tuple[int, ...]
    is_urgent: bool


def parse_filters(filters: Sequence[str]) -> list[Any]:
    """Turn texts such as ``team:billing`` into conditions on `ConversationTable`."""
    if len(filters) > MAX_FILTERS:
        raise InvalidField("filter", f"expected at most {MAX_FILTERS} filters")
    conditions = [_parse_filter(text) for text in filters]
    # Peewee would nest each condition in brackets, which overflows the stack of SQLite's parser.
    return [NodeList(conditions, " AND ", parens=True)] if conditions else []


def select_named(names: Any) -> Any:
    """``names`` is a list or a query."""
    return _NAME.in_(names)


def exclude_assignees(names: Sequence[str]) -> Any:
    return _FIELDS["assignee"].not_in(names)


def _parse_filter(text: str) -> Any:
    key, colon, value = text.removeprefix("-").partition(":")
    if len(value) > MAX_NAME_CHARS:
        raise InvalidField("filter", f"expected a value of at most {MAX_NAME_CHARS} characters")
    if colon and key in _FIELDS:
        condition = _FIELDS[key] == value
    elif key == "status" and value in _STATUSES:
        condition = _STATUSES[value]
    else:
        expected = "assignee:NAME, team:ID, channel:KIND, or status:open, urgent, done or blocked"
        raise InvalidField("filter", f"expected {expected}: {text[:MAX_NAME_CHARS]!r}")
    return ~condition if text.startswith("-") else condition


def count_waiting(database: Database, viewer: Viewer, conditions: Sequence[Any]) -> int:
    return _count(database, ConversationTable.waiting_since >= 0, visible(viewer), *conditions)


def count_assigned(database: Database, assignee: str, conditions: Sequence[Any]) -> int:
    """Count an agent's conversations that are not done. They are always visible to the agent."""
    table = ConversationTable
    return _count(database, table.assignee == assignee, table.is_done == 0, IS_LISTED, *conditions)


def group_waiting(database: Database) -> dict[CountGroup, int]:
    return _count_groups(database, ConversationTable.waiting_since >= 0)


def group_assigned(database: Database, assignees: Collection[str]) -> dict[CountGroup, int]:
    """Count these agents' conversations that are neither done nor snoozed."""
    counts: dict[CountGroup, int] = {}
    for batch in batched(assignees):
        is_assigned = ConversationTable.assignee.in_(batch)
        counts |= _count_groups(database, is_assigned, _STATUSES["open"], IS_LISTED)
    return counts


def _count_groups(database: Database, *conditions: Any) -> dict[CountGroup, int]:
    table = ConversationTable
    current_labels = Case(None, [(table.is_topic_ended, "")], fn.COALESCE(table.labels, ""))
    columns = (_FIELDS["team"], _FIELDS["assignee"], _FIELDS["channel"], current_labels)
    query = table.select(*columns, table.is_urgent, fn.COUNT(table.id)).where(*conditions)
    rows = database.execute(query.group_by(SQL("1, 2, 3, 4, 5"))).fetchall()
    counts: dict[CountGroup, int] = {}
    for team, assignee, channel, labels, is_urgent, count in rows:
        ids = tuple(sorted(int(label) for label in labels.split(",") if label))
        group = CountGroup(team or None, assignee or None, channel, ids, bool(is_urgent))
        counts[group] = counts.get(group, 0) + count
    return counts


def _count(database: Database, *conditions: Any) -> int:
    query = ConversationTable.select(fn.COUNT(ConversationTable.id)).where(*conditions)
    return int(query.bind(database).scalar())
