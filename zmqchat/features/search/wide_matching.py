"""The desk's matching: each term is in the conversation's heading, or else in one common text.

Trying every division of the terms would take a search for each. Instead, the few conversations
with a rare term in their heading are searched for what their headings lack. In all others, the
rare terms must be in the text, so that one search of the index finds them.
"""

from __future__ import annotations

import itertools
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from zmqchat.features.search import customer_scopes
from zmqchat.features.search.candidates import has_tokens
from zmqchat.features.search.customers import list_prefixes
from zmqchat.features.search.headings import ComparedHeading, HeadingSearch, list_name_tests
from zmqchat.features.search.matching import ANY_TEXT, Interpretation, narrow_to_query
from zmqchat.features.search.query import ConversationQuery
from zmqchat.features.search.scope import Scope, has_id
from zmqchat.features.search.sources import SourceRow
from zmqchat.features.search.terms import SearchTerm, join_terms, make_address_term, parse_query
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.models import ConversationTable

BATCH_ROWS = 100
MAX_CHECKED = 5000  # rows of one source per page


class WideMatching:
    """Interprets one query within the ``visible`` conversations. It blocks."""

    def __init__(
        self,
        database: Database,
        statements: SearchStatements,
        query: ConversationQuery,
        visible: Scope,
    ) -> None:
        address, terms = parse_query(query.q)
        scope = narrow_to_query(database, visible, query, address)
        if address or query.filters:
            scope = scope.resolve(database)
        if address and scope.is_empty and not _has_owner(database, visible, address):
            terms.append(make_address_term(address))
            address = ""
            scope = narrow_to_query(database, visible, query, address)
        self.address = address
        self.words = " ".join(term.text for term in terms)
        self.terms = join_terms(terms)
        self._database = database
        self._query = query
        self._scope = scope
        self._terms = sorted(terms, key=_selectivity, reverse=True)
        self._headings = HeadingSearch(database, statements, self._terms)

    def interpret(self) -> Iterator[Interpretation]:
        if not self._terms or self._scope.is_empty:
            is_person = bool(self.address.partition("@")[0])
            yield Interpretation(self._scope, is_by_name=is_person)
        elif self._query.conversation is not None:
            yield from (one for one in self._by_terms() if one.terms != ANY_TEXT)
        else:
            yield from self._by_name()
            yield from self._by_terms()

    def _by_name(self) -> Iterator[Interpretation]:
        database, scope = self._database, self._scope
        for narrow in (customer_scopes.by_account, customer_scopes.by_account_prefix):
            yield Interpretation(narrow(database, scope, self._query.q.strip()), is_by_name=True)
        if list_prefixes(self.words):
            is_whole = any(term.is_exact for term in self._terms)
            for test in list_name_tests(self.words, is_whole=is_whole):
                scope = scope.narrow(database, *test)
            yield Interpretation(scope, is_by_name=True)

    def _by_terms(self) -> Iterator[Interpretation]:
        if self._scope.lengths is not None:
            yield Interpretation(self._scope, self.terms)
            yield from self._among_few(self._headings.may_have_any())
            return
        rare, ids = self._headings.find_rare()
        yield from self._among_all(rare)
        if ids:
            yield from self._among_few(has_id(ConversationTable.id, ids))

    def _among_few(self, where: Any) -> Iterator[Interpretation]:
        """Conversations that lack the same most selective term share a search."""
        groups: dict[object, list[ComparedHeading]] = defaultdict(list)
        for heading in self._headings.compare(self._scope.where & where):
            if len(heading.missing) < len(self._terms):
                groups[heading.missing[:1]].append(heading)
        for group in groups.values():
            scope = self._scope.with_lengths({one.id: one.length for one in group})
            variants = {one.missing for one in group}
            shared = [term for term in self._terms if all(term in one for one in variants)]
            meaning = Interpretation(scope, join_terms(shared))
            yield meaning if len(variants) == 1 else meaning._replace(check=self._check)

    def _among_all(self, rare: list[SearchTerm]) -> Iterator[Interpretation]:
        scope = self._scope
        common = [term for term in self._terms if term not in rare]
        if join_terms(rare).grams or not common:
            yield self._in_text(scope, rare, common)
            return
        # The index needs a word. Each common one is in the text, or else in the heading.
        for index, term in enumerate(common):
            if index == 0 or term.query.grams or term.query.literal:
                yield self._in_text(scope, [*rare, term], common[index + 1 :])
            scope = scope._replace(conditions=(*scope.conditions, self._headings.may_have(term)))
        if not rare or join_terms(rare).literal:  # a single letter isn't worth a scan
            yield self._in_text(scope, rare, [])

    def _in_text(
        self, scope: Scope, required: list[SearchTerm], anywhere: list[SearchTerm]
    ) -> Interpretation:
        if len(required) == len(self._terms):
            return Interpretation(scope, self.terms)
        hints = tuple(has_tokens(one.query) | self._headings.may_have(one) for one in anywhere)
        return Interpretation(scope._replace(hints=hints), join_terms(required), self._check)

    def _check(self, rows: Iterator[SourceRow]) -> Iterator[SourceRow]:
        """Keep the rows whose text has all that their heading lacks."""
        size, count = min(BATCH_ROWS, self._query.limit + 1), 0
        while batch := list(itertools.islice(rows, size)):
            names = sorted({row.position.conversation for row in batch})
            headings = self._headings.compare(ConversationTable.customer.in_(names))
            missing = {one.customer: one.missing for one in headings}
            for row in batch:
                terms = missing.get(row.position.conversation, self._terms)
                if row.time_ms is None or all(term.query.matches(row.text) for term in terms):
                    yield row
            count += len(batch)
            if count >= MAX_CHECKED:
                yield SourceRow(batch[-1].position)
                return
            size = min(BATCH_ROWS, 2 * size)


def _has_owner(database: Database, visible: Scope, address: str) -> bool:
    """Filters don't count: they must not change what a query means."""
    return not customer_scopes.by_address(database, visible, address).resolve(database).is_empty


def _selectivity(term: SearchTerm) -> tuple[bool, int]:
    return bool(term.query.grams), len(term.text)
