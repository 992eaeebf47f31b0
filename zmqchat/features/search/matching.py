"""Plans the search for conversations.

A conversation matches if each term is in its metadata (the subject, and the customer's name and
address), or else in one message or note that has all the remaining terms. Only those texts have a
full-text index, and trying every split of n terms would take 2**n searches. So the terms are
classed as rare or common, by the number of conversations that have them in their metadata.

Take ``becker order voucher``. Two customers are called Becker, and no subject has "voucher", so
both terms are rare. Thousands of subjects have "order".

1. `_plan_names` looks for a customer with all three words in the name, and finds none. Nor
   does `FieldSearch` find a field with the whole query as its value.
2. `_plan_candidates` takes the two Beckers. "Order 17" lacks only "voucher", and "Hello" also
   "order". One plan searches the texts of both for "voucher".
3. `_plan_index_search` covers everybody else. Their metadata has no rare term, so a text must have
   "becker" and "voucher": one lookup in the index.
4. `_post_filter` drops the hits of 2 and 3 that have "order" in neither text nor metadata.

A word such as ``王小明20777`` may be one name, or a name and an order's number. Such a query is
planned in both readings.

`conversations` runs the plans, and merges their rows.
"""

import itertools
from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from zmqchat.features.search import customer_scopes
from zmqchat.features.search.candidates import has_tokens
from zmqchat.features.search.customers import list_prefixes
from zmqchat.features.search.fields import FieldSearch
from zmqchat.features.search.metadata import MetadataMatch, MetadataSearch, list_name_tests
from zmqchat.features.search.name_variants import NameVariants
from zmqchat.features.search.query import ConversationQuery
from zmqchat.features.search.scope import Scope, has_id
from zmqchat.features.search.sources import SourceRow
from zmqchat.features.search.terms import (
    SearchTerm,
    drop_subject_prefixes,
    join_terms,
    make_address_term,
    parse_query,
)
from zmqchat.protocol.ngrams import SearchQuery
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.models import ConversationTable

BATCH_ROWS = 100
MAX_CHECKED = 5000  # rows of one source per page
ANY_TEXT = SearchQuery(())


class QueryPlan(NamedTuple):
    """One search for a query: in which conversations, and for which text."""

    scope: Scope
    terms: SearchQuery = ANY_TEXT
    post_filter: Callable[[Iterator[SourceRow]], Iterator[SourceRow]] = iter
    is_by_name: bool = False  # its newest customers come first


class QueryPlanner:
    """Plans one query within the ``visible`` conversations. It blocks."""

    def __init__(
        self,
        database: Database,
        statements: SearchStatements,
        query: ConversationQuery,
        visible: Scope,
        *,
        splits_words: bool = False,
    ) -> None:
        address, terms = parse_query(query.q, splits_words=splits_words)
        self._split_reading: QueryPlanner | None = None
        if terms != parse_query(query.q, splits_words=True)[1]:
            self._split_reading = QueryPlanner(
                database, statements, query, visible, splits_words=True
            )
        scope = _narrow_to_query(database, visible, query, address)
        if address or query.filters:
            scope = scope.resolve(database)
        if address and scope.is_empty and not _has_owner(database, visible, address):
            terms.append(make_address_term(address))
            address = ""
            scope = _narrow_to_query(database, visible, query, address)
        self.address = address
        self.words = " ".join(term.text for term in terms)
        self.terms = join_terms(terms)
        self._database = database
        self._query = query
        self._scope = scope
        self._terms = sorted(terms, key=_selectivity, reverse=True)
        self._variants = NameVariants(database, query.q)
        self._metadata = MetadataSearch(database, statements, self._terms, self._variants)
        self._without_address = _narrow_to_query(database, visible, query, "") if address else scope
        self.fields = FieldSearch(database, query.q if query.conversation is None else "")

    def list_plans(self) -> Iterator[QueryPlan]:
        """Yield plans that together find every match. Their results may overlap."""
        if not self._terms or self._scope.is_empty:
            is_person = bool(self.address.partition("@")[0])
            yield QueryPlan(self._scope, is_by_name=is_person)
        elif self._query.conversation is not None:
            yield from (plan for plan in self._plan_terms() if plan.terms != ANY_TEXT)
        else:
            yield from self._plan_names()
            yield from self._plan_terms()
        for scope in self.fields.list_scopes(self._without_address):
            yield QueryPlan(scope, is_by_name=True)
        if self._split_reading is not None:
            yield from self._split_reading.list_plans()

    def list_fallback_plans(self) -> Iterator[QueryPlan]:
        """Read a query that found nothing as a pasted subject with another customer's address.

        This scans all subjects. It is skipped if a filter may be the reason for the empty result.
        """
        query = self._query
        is_filtered = query.filters or self._scope.has_dates or query.conversation is not None
        if self.address and self._terms and not is_filtered:
            subjects = [query.q.strip(), drop_subject_prefixes(query.q)]
            scope = self._without_address
            yield QueryPlan(customer_scopes.by_exact_subject(self._database, scope, subjects))

    def _plan_names(self) -> Iterator[QueryPlan]:
        """Find the customers whose account, name or address matches the whole query."""
        database, scope = self._database, self._scope
        for narrow in (customer_scopes.by_account, customer_scopes.by_account_prefix):
            yield QueryPlan(narrow(database, scope, self._query.q.strip()), is_by_name=True)
        is_whole = any(term.is_exact for term in self._terms)
        tests = list_name_tests(self.words, self._variants, is_whole=is_whole)
        if tests and list_prefixes(self.words):
            for test in tests:
                scope = scope.narrow(database, *test)
            yield QueryPlan(scope, is_by_name=True)

    def _plan_terms(self) -> Iterator[QueryPlan]:
        """Find the terms in any split between metadata and text."""
        if self._scope.lengths is not None:  # few enough to compare all their metadata
            yield QueryPlan(self._scope, self.terms)
            yield from self._plan_candidates(self._metadata.may_have_any())
            return
        rare, ids = self._metadata.find_rare()
        yield from self._plan_index_search(rare)
        if ids:
            yield from self._plan_candidates(has_id(ConversationTable.id, ids))

    def _plan_candidates(self, where: Any) -> Iterator[QueryPlan]:
        """Search the texts of a few conversations for the terms that their metadata lacks.

        They are grouped by their most selective missing term. A group's plan searches for the terms
        that all its members lack, and needs the post-filter only if some lack more.
        """
        groups: dict[object, list[MetadataMatch]] = defaultdict(list)
        for match in self._metadata.compare(self._scope.where & where):
            if len(match.missing) < len(self._terms):
                groups[match.missing[:1]].append(match)
        for group in groups.values():
            scope = self._scope.with_lengths({match.id: match.length for match in group})
            missing = {match.missing for match in group}
            shared = [term for term in self._terms if all(term in terms for terms in missing)]
            plan = QueryPlan(scope, join_terms(shared))
            yield plan if len(missing) == 1 else plan._replace(post_filter=self._post_filter)

    def _plan_index_search(self, rare: list[SearchTerm]) -> Iterator[QueryPlan]:
        """Find the conversations that have all ``rare`` terms in a text."""
        scope = self._scope
        common = [term for term in self._terms if term not in rare]
        if join_terms(rare).grams or not common:
            yield self._plan_text(scope, rare, common)
            return
        # No rare term can be looked up. So plan n looks up the nth common term, in the
        # conversations that have all earlier ones in their metadata.
        for index, term in enumerate(common):
            if index == 0 or term.query.grams or term.query.literal:
                yield self._plan_text(scope, [*rare, term], common[index + 1 :])
            scope = scope._replace(conditions=(*scope.conditions, self._metadata.may_have(term)))
        if not rare or join_terms(rare).literal:  # a single letter isn't worth a scan
            yield self._plan_text(scope, rare, [])

    def _plan_text(
        self, scope: Scope, required: list[SearchTerm], anywhere: list[SearchTerm]
    ) -> QueryPlan:
        """Find texts with the ``required`` terms; those in ``anywhere`` may be in the metadata."""
        if len(required) == len(self._terms):
            return QueryPlan(scope, self.terms)
        hints = tuple(has_tokens(one.query) | self._metadata.may_have(one) for one in anywhere)
        return QueryPlan(scope._replace(hints=hints), join_terms(required), self._post_filter)

    def _post_filter(self, rows: Iterator[SourceRow]) -> Iterator[SourceRow]:
        """Keep the rows whose text has all that their metadata lacks; stop at `MAX_CHECKED`.

        A row without a time is no match: it marks where the next page continues.
        """
        size, count = min(BATCH_ROWS, self._query.limit + 1), 0
        while batch := list(itertools.islice(rows, size)):
            names = sorted({row.position.conversation for row in batch})
            matches = self._metadata.compare(ConversationTable.customer.in_(names))
            missing = {match.customer: match.missing for match in matches}
            for row in batch:
                terms = missing.get(row.position.conversation, self._terms)
                if row.time_ms is None or all(term.query.matches(row.text) for term in terms):
                    yield row
            count += len(batch)
            if count >= MAX_CHECKED:
                yield SourceRow(batch[-1].position)
                return
            size = min(BATCH_ROWS, 2 * size)


def _narrow_to_query(
    database: Database, visible: Scope, query: ConversationQuery, address: str
) -> Scope:
    """Apply everything except the words."""
    scope = Scope((*visible.conditions, *query.list_conditions()), query.since, query.until)
    if query.conversation is not None:
        scope = customer_scopes.by_account(database, scope, query.conversation)
    if address:
        scope = customer_scopes.by_address(database, scope, address)
    return scope


def _has_owner(database: Database, visible: Scope, address: str) -> bool:
    """Whether a visible conversation has the address. Filters must not change a query's meaning."""
    owned = customer_scopes.by_address(database, visible, address)
    return not owned.resolve(database).is_empty


def _selectivity(term: SearchTerm) -> tuple[bool, int]:
    """Rank a term: indexed and longer ones probably have fewer matches."""
    return bool(term.query.grams), len(term.text)
