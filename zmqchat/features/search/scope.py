"""The conversations and the period that a search covers.

Every source applies the scope in SQL, before any limit. Filtering afterwards would lose matches,
and an empty page with a cursor would reveal hidden ones.
"""

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from peewee import SQL, NodeList, fn

from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import imported_id
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import ConversationTable

FEW_ROWS = 2000  # fewer conversations or notes are read by id; more are tested row by row
FEW_MESSAGES = 50_000  # up to this many are read by conversation, and then sorted
ID_LEAD_MS = 86_400_000  # ids run ahead of their messages' times after a clock was set back


class Scope(NamedTuple):
    """The default covers everything. Methods that take a database block."""

    conditions: tuple[Any, ...] = ()  # on `ConversationTable`
    since_ms: int | None = None
    until_ms: int | None = None  # exclusive
    lengths: Mapping[int, int] | None = None  # messages by conversation id, once resolved
    hints: tuple[Any, ...] = ()  # on a message's tokens and conversation; they only save checks

    @classmethod
    def visible_to(cls, viewer: Viewer) -> Scope:
        return cls((visible(viewer),) if viewer.restricted else ())

    @property
    def where(self) -> Any:
        return all_of(self.conditions)

    @property
    def has_dates(self) -> bool:
        return self.since_ms is not None or self.until_ms is not None

    @property
    def id_range(self) -> range:
        """The ids that messages of the period can have."""
        start = imported_id(self.since_ms, 0) if self.since_ms else 0
        stop = MAX_NUMBER if self.until_ms is None else imported_id(self.until_ms + ID_LEAD_MS, 0)
        return range(min(start, MAX_NUMBER), min(stop, MAX_NUMBER))

    @property
    def is_empty(self) -> bool:
        return self.lengths is not None and not self.lengths

    @property
    def is_small(self) -> bool:
        return self.lengths is not None and sum(self.lengths.values()) <= FEW_MESSAGES

    def covers(self, table: Any) -> Any:
        """Build the condition for the table of messages, or that of case entries."""
        conditions = self.in_period(table)
        if self.lengths is not None:
            key = table.conversation if self.is_small else table.conversation + 0
            conditions.append(has_id(key, self.lengths))
        elif self.conditions:
            is_its_own = ConversationTable.id == table.conversation
            conditions.append(has_row(ConversationTable.select().where(is_its_own, self.where)))
        return all_of(conditions)

    def in_period(self, table: Any) -> list[Any]:
        conditions = []
        if self.since_ms is not None:
            conditions.append(table.create_time >= self.since_ms)
        if self.until_ms is not None:
            conditions.append(table.create_time < self.until_ms)
        return conditions

    def sort_key(self, column: Any) -> Any:
        """In a small scope, "+ 0" prevents a scan of the whole table in the order of an index."""
        return column + 0 if self.is_small else column

    def resolve(self, database: Database) -> Scope:
        """Replace the conditions with the ids of their conversations, if those are few."""
        if self.lengths is not None:
            return self
        table = ConversationTable
        query = table.select(table.id, table.last_seq).where(self.where).limit(FEW_ROWS)
        lengths = dict(database.execute(query).fetchall())
        if len(lengths) == FEW_ROWS:
            return self
        return self.with_lengths(lengths)

    def with_lengths(self, lengths: Mapping[int, int]) -> Scope:
        """Cover exactly these conversations."""
        return self._replace(conditions=(has_id(ConversationTable.id, lengths),), lengths=lengths)

    def narrow(self, database: Database, condition: Any, candidates: Iterable[Any]) -> Scope:
        """Add a condition. The queries in ``candidates`` select all ids that can satisfy it."""
        if self.is_empty:
            return self
        conditions = (*self.conditions, condition)
        if self.lengths is None:
            ids = read_ids_if_few(database, candidates)
            if ids is None:
                return self._replace(conditions=conditions)
            if not ids:
                return self.with_lengths({})
            conditions = (has_id(ConversationTable.id, ids), *conditions)
        return self._replace(conditions=conditions, lengths=None).resolve(database)


EVERYTHING = Scope()


def read_ids_if_few(database: Database, queries: Iterable[Any]) -> set[int] | None:
    ids: list[int | None] = []
    for query in queries:
        ids += [row_id for (row_id,) in database.execute(query.limit(FEW_ROWS)).fetchall()]
        if len(ids) >= FEW_ROWS:
            return None
    return {row_id for row_id in ids if row_id is not None}


def all_of(conditions: Iterable[Any]) -> Any:
    """Join conditions without nesting, since SQLite's parser has a small stack."""
    return NodeList([*conditions] or [SQL("1 = 1")], " AND ", parens=True)


def any_of(conditions: list[Any]) -> Any:
    return NodeList(conditions, " OR ", parens=True)


def has_id(column: Any, ids: Iterable[int]) -> Any:
    """Write the ids into the SQL. As parameters, they take longer to build than to look up."""
    listed = ",".join(f"{row_id:d}" for row_id in ids)
    return column.in_(SQL(f"({listed or 'NULL'})"))


def has_row(query: Any) -> Any:
    """Use COUNT: MySQL would turn EXISTS into a join, and might start with the wrong table."""
    return query.select(fn.COUNT(SQL("*"))) > 0
