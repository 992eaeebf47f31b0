"""The default matching: all words are in one text, in the subject, or in the customer's name.

Programs rely on its results. The desk asks for `wide_matching` instead.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from typing import NamedTuple

from zmqchat.errors import InvalidField
from zmqchat.features.search import customer_scopes
from zmqchat.features.search.customers import list_prefixes, strip_separators
from zmqchat.features.search.query import ConversationQuery, split_address
from zmqchat.features.search.scope import Scope
from zmqchat.features.search.sources import SourceRow
from zmqchat.protocol.ngrams import SearchQuery
from zmqchat.protocol.search_text import fold
from zmqchat.store.db.dialects.base import Database

MAX_NAME_WORDS = 3  # before or after the other words
ANY_TEXT = SearchQuery(())


class QueryPlan(NamedTuple):
    """One search for a query: in which conversations, and for which text."""

    scope: Scope
    terms: SearchQuery = ANY_TEXT
    post_filter: Callable[[Iterator[SourceRow]], Iterator[SourceRow]] = iter
    is_by_name: bool = False  # its newest customers come first


class DefaultMatching:
    """Plans one query within the ``visible`` conversations. It blocks."""

    def __init__(self, database: Database, query: ConversationQuery, visible: Scope) -> None:
        self.address, self.words = split_address(query.q)
        self.terms = SearchQuery.parse(self.words) if self.words else ANY_TEXT
        self._database = database
        self._query = query
        self._scope = narrow_to_query(database, visible, query, self.address).resolve(database)

    def list_plans(self) -> Iterator[QueryPlan]:
        database, scope, words = self._database, self._scope, self.words
        yield QueryPlan(scope, self.terms)
        if not words:
            return
        yield from self._split_name(from_end=False)
        yield from self._split_name(from_end=True)
        if self._query.conversation is not None:
            return
        yield QueryPlan(customer_scopes.by_account(database, scope, self._query.q.strip()))
        yield QueryPlan(customer_scopes.by_subject(database, scope, words))
        if prefixes := list_prefixes(words):
            for prefix in prefixes:
                scope = customer_scopes.by_name(database, scope, prefix)
            yield QueryPlan(scope)

    def _split_name(self, *, from_end: bool) -> Iterator[QueryPlan]:
        """Read ``miller refund`` as the text ``refund`` in Miller's conversations."""
        scope, words = self._scope, self.words.split()
        for _ in range(min(MAX_NAME_WORDS, len(words) - 1)):
            name = strip_separators(fold(words.pop(-1 if from_end else 0)))
            scope = customer_scopes.by_name(self._database, scope, name, is_whole=True)
            with contextlib.suppress(InvalidField):  # the rest is too short to search for
                yield QueryPlan(scope, SearchQuery.parse(" ".join(words)))


def narrow_to_query(
    database: Database,
    visible: Scope,
    query: ConversationQuery,
    address: str,
    *,
    with_tags: bool = False,
) -> Scope:
    """Apply everything except the words."""
    scope = Scope((*visible.conditions, *query.list_conditions()), query.since, query.until)
    if query.conversation is not None:
        scope = customer_scopes.by_account(database, scope, query.conversation)
    if address:
        scope = customer_scopes.by_address(database, scope, address, with_tags=with_tags)
    return scope
