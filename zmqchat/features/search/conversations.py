"""Finds the conversations for a query, by merging all that can match, newest first.

A page ends where the first source stops early, so it never has a gap.
"""

from __future__ import annotations

import heapq
from collections.abc import Iterable, Iterator

from zmqchat.features.search.matches import describe_matches
from zmqchat.features.search.matching import ANY_TEXT, DefaultMatching, Interpretation
from zmqchat.features.search.query import ConversationQuery
from zmqchat.features.search.records import MatchPage
from zmqchat.features.search.scope import Scope
from zmqchat.features.search.sources import MatchPosition, MatchSources, SourceRow
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import ConversationTable

_IS_LISTED = ConversationTable.updated_at + 0 > 0  # "+ 0": nearly all are, so its index is slower


class ConversationSearch:
    """Reads one page. It blocks, and raises `Refused` for an invalid query."""

    def __init__(
        self, database: Database, statements: SearchStatements, query: ConversationQuery
    ) -> None:
        query.check_dates()
        self._database = database
        self._query = query
        before = MatchPosition.parse(query.before)
        self._sources = MatchSources(database, statements, before, query.limit + 1)

    def page(self, viewer: Viewer) -> MatchPage:
        database = self._database
        matching = DefaultMatching(database, self._query, Scope((visible(viewer), _IS_LISTED)))
        sources = [rows for one in matching.interpret() for rows in self._open_sources(one)]
        merged = heapq.merge(*sources, key=_order, reverse=True)
        rows, end = self._take_page(merged)
        return MatchPage(
            matches=describe_matches(database, rows, viewer, matching.terms, matching.address),
            next=None if end is None else end.cursor,
            complete=self._sources.is_complete,
            address=matching.address,
            words=matching.words,
        )

    def _open_sources(self, meaning: Interpretation) -> Iterator[Iterator[SourceRow]]:
        scope, terms = meaning.scope, meaning.terms
        if scope.is_empty:
            return
        if terms == ANY_TEXT and not scope.has_dates:
            yield meaning.check(self._sources.conversations(scope))
            return
        for read in (self._sources.messages, self._sources.notes):
            rows = read(scope, terms)
            yield meaning.check(map(_without_text, rows) if terms == ANY_TEXT else rows)

    def _take_page(self, rows: Iterable[SourceRow]) -> tuple[list[SourceRow], MatchPosition | None]:
        """Return the page, and its end unless it is the last."""
        page: dict[object, SourceRow] = {}
        end = None
        for row in rows:
            if row.time_ms is None:
                return list(page.values()), row.position
            key = row.position.conversation if self._query.conversation is None else row.position
            known = page.get(key)
            if known is None and len(page) == self._query.limit:
                return list(page.values()), end
            if known is None or (row.has_text and not known.has_text):
                page[key] = row
            end = row.position
        return list(page.values()), None


def _order(row: SourceRow) -> tuple[MatchPosition, bool]:
    """A source's stop follows the other sources' matches at the same position."""
    return row.position, row.time_ms is not None


def _without_text(row: SourceRow) -> SourceRow:
    return SourceRow(row.position, row.time_ms)
