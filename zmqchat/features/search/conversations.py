"""Finds the conversations for a query, by merging all that can match, newest first.

A page ends where the first source stops early, so it never has a gap.
"""

import heapq
import itertools
from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from zmqchat.features.search.matches import describe_matches, mark_named
from zmqchat.features.search.matching import ANY_TEXT, QueryPlan, QueryPlanner
from zmqchat.features.search.query import ConversationQuery
from zmqchat.features.search.records import MatchPage
from zmqchat.features.search.scope import Scope
from zmqchat.features.search.sources import MatchPosition, MatchSources, SourceRow
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import ConversationTable

MAX_BY_NAME = 4  # customers who come first; more would push the texts out of the palette
MAX_NAMED_ROWS = 500  # conversations among which they are chosen

_IS_LISTED = ConversationTable.updated_at + 0 > 0  # "+ 0": nearly all are, so its index is slower


class ConversationSearch:
    """Reads one page. It blocks, and raises `Refused` for an invalid query."""

    def __init__(
        self, database: Database, statements: SearchStatements, query: ConversationQuery
    ) -> None:
        query.check_dates()
        self._database = database
        self._statements = statements
        self._query = query
        before = MatchPosition.parse(query.before)
        self._sources = MatchSources(database, statements, before, query.limit + 1)

    def page(self, viewer: Viewer) -> MatchPage:
        database, scope = self._database, Scope((visible(viewer), _IS_LISTED))
        planner = QueryPlanner(database, self._statements, self._query, scope)
        page = self._run(planner, planner.list_plans(), viewer, planner.address)
        if not page.matches and page.next is None:
            plans = [plan for plan in planner.list_fallback_plans() if not plan.scope.is_empty]
            page = self._run(planner, plans, viewer, address="") if plans else page
        is_complete = page.complete and planner.fields.is_complete
        return replace(page, matches=planner.fields.add_fields(page.matches), complete=is_complete)

    def _run(
        self, planner: QueryPlanner, plans: Iterable[QueryPlan], viewer: Viewer, address: str
    ) -> MatchPage:
        database = self._database
        named, merged = self._merge(plans)
        first = self._choose_customers(named)
        rows, end = self._take_page(first, merged)
        matches = describe_matches(database, rows, viewer, planner.terms, address)
        return MatchPage(
            matches=mark_named(database, matches, first),
            next=None if end is None else end.cursor,
            complete=self._sources.is_complete,
            address=address,
            words=planner.words,
        )

    def _merge(self, plans: Iterable[QueryPlan]) -> tuple[Iterator[SourceRow], Iterator[SourceRow]]:
        """Return the rows that match by name, and all rows in order."""
        named, sources = [], []
        for plan in plans:
            rows: Iterator[SourceRow] = _merge_rows(self._open_sources(plan))
            if plan.is_by_name:
                rows, copy = itertools.tee(rows)
                named.append(copy)
            sources.append(rows)
        return itertools.chain(*named), _merge_rows(sources)

    def _choose_customers(self, named: Iterator[SourceRow]) -> dict[object, SourceRow]:
        """Return the rows that begin the first page: the newest thread of each contact."""
        query = self._query
        if query.before or query.conversation is not None:
            return {}
        count = min(MAX_BY_NAME, query.limit - 1)  # the cursor needs a row in order
        rows = (row for row in itertools.islice(named, MAX_NAMED_ROWS) if row.time_ms is not None)
        newest: dict[object, SourceRow] = {}
        size = count
        while len(newest) < count and (batch := list(itertools.islice(rows, size))):
            names = [row.position.conversation for row in batch]
            headings = contacts.read_headings(self._database, set(names))
            for name, row in zip(names, batch, strict=True):
                contact = headings[name].contact if name in headings else ""
                newest.setdefault(contact or (name,), row)
            size *= 3
        return {row.position.conversation: row for row in list(newest.values())[:count]}

    def _open_sources(self, plan: QueryPlan) -> Iterator[Iterator[SourceRow]]:
        scope, terms = plan.scope, plan.terms
        if scope.is_empty:
            return
        if terms == ANY_TEXT and not scope.has_dates:
            yield plan.post_filter(self._sources.conversations(scope))
            return
        for read in (self._sources.messages, self._sources.notes):
            rows = read(scope, terms)
            yield plan.post_filter(map(_without_text, rows) if terms == ANY_TEXT else rows)

    def _take_page(
        self, first: dict[object, SourceRow], rows: Iterable[SourceRow]
    ) -> tuple[list[SourceRow], MatchPosition | None]:
        """Return the page, and its end unless it is the last."""
        page = dict(first)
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


def _merge_rows(sources: Iterable[Iterator[SourceRow]]) -> Iterator[SourceRow]:
    return iter(heapq.merge(*sources, key=_order, reverse=True))


def _order(row: SourceRow) -> tuple[MatchPosition, bool]:
    """A source's stop follows the other sources' matches at the same position."""
    return row.position, row.time_ms is not None


def _without_text(row: SourceRow) -> SourceRow:
    return SourceRow(row.position, row.time_ms)
