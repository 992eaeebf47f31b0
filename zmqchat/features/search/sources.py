"""Reads the matching messages, notes or conversations of a scope, in one common order."""

import functools
import itertools
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from zmqchat.errors import InvalidField
from zmqchat.features.search import notes
from zmqchat.features.search.messages import MessageSearch
from zmqchat.features.search.scope import Scope
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.protocol.names import MAX_NAME_CHARS
from zmqchat.protocol.ngrams import SearchQuery
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.db.ids import format_id, imported_id, time_of_id
from zmqchat.store.db.rows import MessageRow
from zmqchat.store.models import CaseEntryTable, ConversationTable

BATCH_ROWS = 600  # usually enough for a page
MAX_NOTES = 5000  # maximum notes to check per page

_CURSOR = re.compile(f"([0-7][0-9a-f]{{15}})-([0-9]{{1,19}})-(.{{0,{MAX_NAME_CHARS}}})")


class MatchPosition(NamedTuple):
    """A place in the results, which are in descending order."""

    id: int  # a message's id, or the id that corresponds to another row's time
    conversation: str = ""
    note: int = 0

    @classmethod
    def parse(cls, cursor: str | None) -> MatchPosition:
        if not cursor:
            return cls(MAX_NUMBER)
        parts = _CURSOR.fullmatch(cursor)
        if parts is None:
            raise InvalidField("before", f"invalid cursor {cursor[:40]!r}")
        return cls(int(parts[1], 16), parts[3], int(parts[2]))

    @property
    def cursor(self) -> str:
        return f"{format_id(self.id)}-{self.note}-{self.conversation}"


class SourceRow(NamedTuple):
    """A match. Without a time, it marks the position at which its source has stopped early."""

    position: MatchPosition
    time_ms: int | None = None
    message: MessageRow | None = None
    note: str = ""

    @property
    def has_text(self) -> bool:
        return bool(self.message or self.note)

    @property
    def text(self) -> str:
        return self.message.msg if self.message else self.note


class MatchSources:
    """Each source yields its rows below ``before``, and reads them when they are needed."""

    def __init__(
        self, database: Database, statements: SearchStatements, before: MatchPosition, wanted: int
    ) -> None:
        self.is_complete = True  # false if too many messages were not indexed yet
        self._database = database
        self._make_search = functools.partial(MessageSearch, database, statements)
        self._before = before
        self._wanted = wanted

    def messages(self, scope: Scope, terms: SearchQuery) -> Iterator[SourceRow]:
        before_id = self._before.id
        if self._before.conversation:  # a message can share its id with the time of other rows
            before_id = min(before_id + 1, MAX_NUMBER)
        search = self._make_search(scope)
        rows = search.find(terms, before_id, self._wanted)
        self.is_complete &= search.is_complete
        for row in rows:
            position = MatchPosition(row.id, row.conversation)
            if position < self._before:
                yield SourceRow(position, row.create_time, message=row)
        if search.stopped_at is not None:
            yield SourceRow(MatchPosition(search.stopped_at))

    def notes(self, scope: Scope, terms: SearchQuery) -> Iterator[SourceRow]:
        entry, case = CaseEntryTable, ConversationTable
        is_candidate, are_few = notes.choose_candidates(self._database, scope, terms)
        customer = case.select(case.customer).where(case.id == entry.conversation)
        query = entry.select(entry.create_time, customer, entry.id, entry.msg)
        query = query.where(is_candidate, scope.covers(entry))
        rows = self._read_by_time(query, entry.create_time + 0 if are_few else entry.create_time)
        for count, row in enumerate(rows, 1):
            if notes.matches(row.note, terms):
                yield row
            if count == MAX_NOTES:
                yield SourceRow(row.position)
                return

    def conversations(self, scope: Scope) -> Iterator[SourceRow]:
        table = ConversationTable
        query = table.select(table.updated_at, table.customer).where(scope.where)
        return self._read_by_time(query, scope.sort_key(table.updated_at))

    def _read_by_time(self, query: Any, time: Any) -> Iterator[SourceRow]:
        """Page through a query of the arguments of `_make_row`. No batch splits a millisecond."""
        newest_ms = time_of_id(self._before.id)
        size = min(BATCH_ROWS, 2 * self._wanted)
        while True:
            batch = query.where(time <= newest_ms).order_by(time.desc()).limit(size)
            values = list(self._database.execute(batch).fetchall())
            is_last = len(values) < size
            if not is_last:
                oldest_ms = values[-1][0]
                values = [one for one in values if one[0] > oldest_ms]
                values += self._database.execute(query.where(time == oldest_ms)).fetchall()
                newest_ms = oldest_ms - 1
            rows = sorted(itertools.starmap(_make_row, values), reverse=True)
            yield from (row for row in rows if row.position < self._before)
            if is_last:
                return
            size = BATCH_ROWS


def _make_row(time_ms: int, conversation: str, note_id: int = 0, note: str = "") -> SourceRow:
    position = MatchPosition(imported_id(time_ms, 0), conversation, note_id)
    return SourceRow(position, time_ms, note=note)
