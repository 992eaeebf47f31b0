"""Finds a query's terms in metadata: a conversation's subject, and its customer's name and address.

SQL only preselects subjects. They are then compared like messages.
"""

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from zmqchat.features.search import customer_scopes, scope
from zmqchat.features.search.customer_scopes import OWN_CHANNEL, NameTest
from zmqchat.features.search.customers import strip_separators
from zmqchat.features.search.name_variants import NameVariants, list_splits
from zmqchat.features.search.scope import all_of, has_id, has_row, read_ids_if_few
from zmqchat.features.search.spellings import may_contain
from zmqchat.features.search.terms import APOSTROPHES, SearchTerm
from zmqchat.protocol.ngrams import MAX_CHARS
from zmqchat.protocol.search_text import MIN_PHONE_DIGITS, fold
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.models import ConversationTable
from zmqchat.store.models.channels import ChannelAddressTable

SAMPLE_SUBJECTS = 100  # they show which term is too common
MIN_PREFIX_CHARS = 3  # a shorter term begins too many names


class MetadataMatch(NamedTuple):
    """A conversation, and the terms that its metadata lacks."""

    id: int
    customer: str
    length: int  # in messages
    missing: tuple[SearchTerm, ...]


class MetadataSearch:
    """Compares one query's terms with metadata. All methods block."""

    def __init__(
        self,
        database: Database,
        statements: SearchStatements,
        terms: list[SearchTerm],
        variants: NameVariants,
    ) -> None:
        self._variants = variants
        self._database = database
        self._statements = statements
        self._terms = terms
        self._names: dict[SearchTerm, Any] = {}  # conditions, for the terms that some name has
        self._named_ids: set[int] = set()
        self._common: set[SearchTerm] = set()
        if len(terms) > 1:  # a single term finds its customers by the beginning of a word
            for term in terms:
                self._look_up_name(term)

    def find_rare(self) -> tuple[list[SearchTerm], set[int]]:
        """Return the terms in the metadata of few conversations, and those conversations' ids."""
        table = ChannelAddressTable
        rare = [term for term in self._terms if term not in self._common]
        while rare:
            query = table.select(table.id).where(self._subject_may_have(rare))
            rows = self._database.execute(query.limit(scope.FEW_ROWS)).fetchall()
            ids = [row_id for (row_id,) in rows]
            if len(ids) < scope.FEW_ROWS:
                return rare, self._named_ids | self._read_conversation_ids(ids)
            rare.remove(self._find_most_common(rare, ids[:SAMPLE_SUBJECTS]))
        return [], set()

    def may_have(self, term: SearchTerm) -> Any:
        """Build an SQL prefilter for metadata with the term. `compare` drops false positives."""
        in_subject = has_row(OWN_CHANNEL.where(self._subject_may_have([term])))
        return in_subject | self._names[term] if term in self._names else in_subject

    def may_have_any(self) -> Any:
        in_subject = has_row(OWN_CHANNEL.where(self._subject_may_have(self._terms)))
        return scope.any_of([in_subject, *self._names.values()])

    def compare(self, where: Any) -> Iterator[MetadataMatch]:
        """Yield the selected conversations, each with the terms that its metadata lacks."""
        table, own_subject = ConversationTable, OWN_CHANNEL.select(ChannelAddressTable.subject)
        columns = (table.id, table.customer, table.last_seq, own_subject, *self._names.values())
        rows = self._database.execute(table.select(*columns).where(where)).fetchall()
        for row_id, customer, length, subject, *flags in rows:
            in_name = dict(zip(self._names, flags, strict=True))
            others = (term for term in self._terms if not in_name.get(term))
            missing = tuple(term for term in others if not term.query.matches(subject or ""))
            yield MetadataMatch(row_id, customer, length, missing)

    def _look_up_name(self, term: SearchTerm) -> None:
        is_whole = term.is_exact or len(term.text) < MIN_PREFIX_CHARS
        tests = list_name_tests(term.text, self._variants, is_whole=is_whole)
        if not tests:
            return
        condition = all_of(test.condition for test in tests)
        ids = read_ids_if_few(self._database, tests[0].candidates)
        if ids is None:
            self._names[term] = condition
            self._common.add(term)
        elif ids:
            others = [test.condition for test in tests[1:]]
            self._names[term] = all_of([has_id(ConversationTable.id, ids), *others])
            self._named_ids |= ids

    def _subject_may_have(self, terms: list[SearchTerm]) -> Any:
        needles = [term.needle for term in terms]
        return may_contain(self._statements, ChannelAddressTable.subject, needles)

    def _find_most_common(self, terms: list[SearchTerm], ids: list[int]) -> SearchTerm:
        if len(terms) == 1:
            return terms[0]
        table = ChannelAddressTable
        query = table.select(table.subject).where(has_id(table.id, ids))
        subjects = [fold(subject) for (subject,) in self._database.execute(query).fetchall()]
        return max(terms, key=lambda term: sum(term.needle in one for one in subjects))

    def _read_conversation_ids(self, ids: list[int]) -> set[int]:
        if not ids:
            return set()
        query = customer_scopes.select_by_channel(has_id(ChannelAddressTable.id, ids))
        return {row_id for (row_id,) in self._database.execute(query).fetchall() if row_id}


def list_name_tests(text: str, variants: NameVariants, *, is_whole: bool) -> list[NameTest]:
    """Return a test for each word, the most selective first; none if it is too long a name."""
    if len(text) > MAX_CHARS:
        return []
    words = sorted(set(map(strip_separators, fold(text).split())) - {""}, key=len, reverse=True)
    return [
        customer_scopes.make_phone_test(word)
        if word.isdigit() and len(word) >= MIN_PHONE_DIGITS
        else _make_word_test(word, variants, is_whole=is_whole)
        for word in words
    ]


def _make_word_test(word: str, variants: NameVariants, *, is_whole: bool) -> NameTest:
    """Match a word with any kind of apostrophe and, unless it must be whole, in its variants."""
    forms = sorted({re.sub(f"[{APOSTROPHES}]", mark, word) for mark in APOSTROPHES})
    tests = [customer_scopes.make_name_test(form, is_whole=is_whole) for form in forms]
    if not is_whole:
        tests += [customer_scopes.make_variant_test(*variant) for variant in variants.find(word)]
    if splits := list_splits(word):
        tests.append(customer_scopes.make_split_test(splits, is_whole=is_whole))
    candidates = [query for test in tests for query in test.candidates]
    return NameTest(scope.any_of([test.condition for test in tests]), candidates)
