"""Finds the conversations for a query, by merging all that can match, newest first.

A page ends where the first source stops early, so it never has a gap.
"""

from __future__ import annotations

import contextlib
import heapq
from collections.abc import Iterable, Iterator

from zmqchat.errors import InvalidField
from zmqchat.features.search import customer_scopes
from zmqchat.features.search.customers import list_prefixes, strip_separators
from zmqchat.features.search.matches import describe_matches
from zmqchat.features.search.query import ConversationQuery, split_address
from zmqchat.features.search.records import MatchPage
from zmqchat.features.search.scope import Scope
from zmqchat.features.search.sources import MatchPosition, MatchSources, SourceRow
from zmqchat.protocol.ngrams import SearchQuery
from zmqchat.protocol.search_text import fold
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import ConversationTable

MAX_NAME_WORDS = 3  # before or after the other words

_ANY_TEXT = SearchQuery(())
_IS_LISTED = ConversationTable.updated_at + 0 > 0  # "+ 0": nearly all are, so its index is slower


class ConversationSearch:
    """Reads one page. It blocks, and raises `Refused` for an invalid query."""

    def __init__(
        self, database: Database, statements: SearchStatements, query: ConversationQuery
    ) -> None:
        query.check_dates()
        self._database = database
        self._query = query
        self._address, self._words = split_address(query.q)
        self._terms = SearchQuery.parse(self._words) if self._words else _ANY_TEXT
        before = MatchPosition.parse(query.before)
        self._sources = MatchSources(database, statements, before, query.limit + 1)

    def page(self, viewer: Viewer) -> MatchPage:
        sources = self._open_sources(self._read_scope(viewer))
        merged = heapq.merge(*sources, key=_order, reverse=True)
        rows, end = self._take_page(merged)
        return MatchPage(
            matches=describe_matches(self._database, rows, viewer, self._terms, self._address),
            next=None if end is None else end.cursor,
            complete=self._sources.is_complete,
            address=self._address,
            words=self._words,
        )

    def _read_scope(self, viewer: Viewer) -> Scope:
        database, query = self._database, self._query
        conditions = (visible(viewer), _IS_LISTED, *query.list_conditions())
        scope = Scope(conditions, query.since, query.until)
        if query.conversation is not None:
            scope = customer_scopes.by_account(database, scope, query.conversation)
        if self._address:
            scope = customer_scopes.by_address(database, scope, self._address)
        return scope.resolve(database)

    def _open_sources(self, whole: Scope) -> Iterator[Iterator[SourceRow]]:
        for scope, terms in self._interpret_words(whole):
            if scope.is_empty:
                continue
            if terms is _ANY_TEXT and not scope.has_dates:
                yield self._sources.conversations(scope)
                continue
            for read in (self._sources.messages, self._sources.notes):
                rows = read(scope, terms)
                yield map(_without_text, rows) if terms is _ANY_TEXT else rows

    def _interpret_words(self, scope: Scope) -> Iterator[tuple[Scope, SearchQuery]]:
        """Yield each meaning of the words: where to search, and for which text."""
        database, words = self._database, self._words
        yield scope, self._terms
        if not words:
            return
        yield from self._split_name(scope, from_end=False)
        yield from self._split_name(scope, from_end=True)
        if self._query.conversation is not None:
            return
        yield customer_scopes.by_account(database, scope, self._query.q.strip()), _ANY_TEXT
        yield customer_scopes.by_subject(database, scope, words), _ANY_TEXT
        if prefixes := list_prefixes(words):
            for prefix in prefixes:
                scope = customer_scopes.by_name(database, scope, prefix)
            yield scope, _ANY_TEXT

    def _split_name(self, scope: Scope, *, from_end: bool) -> Iterator[tuple[Scope, SearchQuery]]:
        """Read ``miller refund`` as the text ``refund`` in Miller's conversations."""
        words = self._words.split()
        for _ in range(min(MAX_NAME_WORDS, len(words) - 1)):
            name = strip_separators(fold(words.pop(-1 if from_end else 0)))
            scope = customer_scopes.by_name(self._database, scope, name, is_whole=True)
            with contextlib.suppress(InvalidField):  # the rest is too short to search for
                yield scope, SearchQuery.parse(" ".join(words))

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
