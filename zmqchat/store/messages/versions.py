"""The few columns that show whether a node or a desk has missed a change of a conversation."""

from collections.abc import Collection
from typing import Any, NamedTuple

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.visibility import IS_LISTED
from zmqchat.store.models import ConversationTable


class ConversationVersion(NamedTuple):
    """A conversation's latest seq and the version of its case."""

    conversation: str
    last_seq: int
    case_version: int
    updated_at_ms: int


class RowVersion(NamedTuple):
    """The versions of a row in the desk's lists, and who may see it."""

    last_seq: int
    case_version: int
    updated_at_ms: int
    desk_read_seq: int
    team: str | None
    assignee: str | None

    def is_newer_than(self, last_seq: int, case_version: int, desk_read_seq: int) -> bool:
        return (
            self.last_seq > last_seq
            or self.case_version > case_version
            or self.desk_read_seq > desk_read_seq
        )


def changed_since(database: Database, since_ms: int, limit: int) -> list[ConversationVersion]:
    """List changed conversations, oldest change first; see `conversations.changed_since`."""
    return [ConversationVersion(*row) for row in _select_changed(database, since_ms, limit)]


def read(database: Database, conversations: Collection[str]) -> list[ConversationVersion]:
    return [
        ConversationVersion(*row)
        for batch in batched(conversations)
        for row in _select_named(database, list(batch))
    ]


def read_listed(database: Database, conversations: Collection[str]) -> dict[str, RowVersion]:
    """Leave out the conversations that no list shows."""
    return {
        name: RowVersion(*row)
        for batch in batched(conversations)
        for name, *row in _select_rows(database, list(batch))
    }


@PreparedQuery
def _select_rows(names: list[str]) -> Any:
    table = ConversationTable
    query = _select().select_extend(table.desk_read_seq, table.team, table.assignee)
    return query.where(table.customer.in_(names), IS_LISTED)


def _select() -> Any:
    table = ConversationTable
    return table.select(table.customer, table.last_seq, table.case_version, table.updated_at)


@PreparedQuery
def _select_changed(since_ms: int, limit: int) -> Any:
    changed = ConversationTable.updated_at
    return _select().where(changed >= since_ms).order_by(changed, ConversationTable.id).limit(limit)


@PreparedQuery
def _select_named(names: list[str]) -> Any:
    return _select().where(ConversationTable.customer.in_(names))
