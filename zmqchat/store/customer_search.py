"""Prefix search over customer names and e-mail addresses.

Words are folded like messages, and stored shortly after an account or a customer's details change.
``tom mei`` finds Tom Meier, and so do ``t.meier@ex`` and ``meier@example.com``.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Callable, Collection, Iterator
from typing import Any, NamedTuple

import msgspec
import peewee
from peewee import fn

from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import Details
from zmqchat.protocol.search_text import fold
from zmqchat.store import settings
from zmqchat.store.bigrams import encode_char
from zmqchat.store.dialects.base import Clock, Database
from zmqchat.store.index_writer import IndexWriter
from zmqchat.store.models import (
    ConversationTable,
    CustomerDetailsTable,
    DetailsWordTable,
    SettingTable,
    Table,
    UserTable,
    UserWordTable,
    fetch_rows,
)
from zmqchat.store.records import LOOK_BACK_MS, FoundCustomer
from zmqchat.store.transactions import Transactions
from zmqchat.store.visibility import UNRESTRICTED, Viewer, visible

MAX_WORD_CHARS = 64  # longer words are truncated
MAX_WORDS = 100  # maximum indexed words per customer
MAX_RESULTS = 20
MAX_CANDIDATES = 200
MAX_FIRST_MATCHES = 10_000  # maximum first-word matches to check against the remaining words
BATCH_ROWS = 100
_MAX_CHAR = "\U0010ffff"  # sorts after any continuation of a prefix

_decode = msgspec.json.Decoder(Details).decode


def extract_words(text: str) -> set[str]:
    """Return every substring that runs from the start of a word to the next space.

    In scripts without spaces between words, every character begins a word.

    >>> sorted(extract_words("Zoë t.meier@a.com"))
    ['a.com', 'com', 'meier@a.com', 't.meier@a.com', 'zoe']
    """
    parts = fold(text).split()
    found = [part[at:][:MAX_WORD_CHARS] for part in parts for at in _word_starts(part)]
    return set(found[:MAX_WORDS])


def _word_starts(part: str) -> Iterator[int]:
    in_word = False
    for at, char in enumerate(part):
        if unicodedata.category(char) == "Lo" or (encode_char(char) and not in_word):
            yield at
        in_word = encode_char(char) != ""


def find(database: Database, q: str, viewer: Viewer = UNRESTRICTED) -> list[FoundCustomer]:
    """Find matching customers who have a conversation, most recently updated first."""
    prefixes = sorted(set(map(_strip_separators, fold(q).split())) - {""}, key=len, reverse=True)
    if not prefixes or (len(prefixes[0]) < 2 and prefixes[0].isascii()):
        return []  # would match nearly every customer
    names = {name for (name,) in _by_account_name(database, q.strip(), viewer)}
    for source in SOURCES:
        names.update(source.customers(database, prefixes, viewer))
    query = ConversationTable.select(ConversationTable.customer, CustomerDetailsTable.told)
    same_customer = CustomerDetailsTable.customer == ConversationTable.customer
    query = query.join(CustomerDetailsTable, peewee.JOIN.LEFT_OUTER, on=same_customer)
    query = query.where(ConversationTable.customer.in_(sorted(names)), visible(viewer))
    rows = fetch_rows(
        database, query.order_by(ConversationTable.updated_at.desc()).limit(MAX_RESULTS)
    )
    return [FoundCustomer(name, _decode(details or "{}").preferred_email) for name, details in rows]


def _strip_separators(part: str) -> str:
    """Strip separators from both ends."""
    return part.strip("".join(char for char in part if not encode_char(char)))[:MAX_WORD_CHARS]


def _by_account_name(database: Database, q: str, viewer: Viewer) -> list[tuple[str]]:
    """Find customers by a prefix of their account name, case-sensitive."""
    name = ConversationTable.customer
    query = ConversationTable.select(name).where(name >= q, name < q + _MAX_CHAR, visible(viewer))
    return fetch_rows(database, query.order_by(name).limit(MAX_CANDIDATES))


def _user_words(row: tuple[Any, ...]) -> set[str]:
    role, display_name = row
    return extract_words(display_name) if role == Role.CUSTOMER else set()


def _details_words(row: tuple[Any, ...]) -> set[str]:
    details = _decode(row[0])
    return extract_words(f"{details.email} {details.proven.email} {details.said.email}")


class Source(NamedTuple):
    """A table of searchable customer data, together with its word index table."""

    model: type[Table]
    customer: Any
    columns: tuple[Any, ...]
    extract_words: Callable[[tuple[Any, ...]], set[str]]
    word: type[Table]
    since: str  # key of the setting that records indexing progress

    def customers(self, database: Database, prefixes: list[str], viewer: Viewer) -> list[str]:
        """Find customers by prefixes of words, all of which must match."""
        first, *others = prefixes  # start with the longest word, which is the most selective
        word: Any = self.word
        first_matches = word.select(word.owner).where(_has_prefix(word, first))
        first_matches = (
            first_matches.order_by(word.word, word.owner).limit(MAX_FIRST_MATCHES).alias("first")
        )
        model: Any = self.model
        query = model.select(self.customer).join(
            first_matches, on=first_matches.c.owner_id == model.id
        )
        for prefix in others:
            other: Any = word.alias()
            matches = (other.owner == model.id) & _has_prefix(other, prefix)
            # Use COUNT: MySQL would turn EXISTS into a join and sort all matches on either side.
            query = query.where(other.select(fn.COUNT(other.id)).where(matches) > 0)
        if viewer.restricted:  # hidden customers must not count towards the limit
            same_customer = (ConversationTable.customer == self.customer) & visible(viewer)
            count: Any = ConversationTable.select(fn.COUNT(ConversationTable.id)).where(
                same_customer
            )
            query = query.where(count > 0)
        return [name for (name,) in fetch_rows(database, query.limit(MAX_CANDIDATES))]


def _has_prefix(word: Any, prefix: str) -> Any:
    return (word.word >= prefix) & (word.word < prefix + _MAX_CHAR)


SOURCES = (
    Source(
        UserTable,
        UserTable.name,
        (UserTable.role, UserTable.display_name),
        _user_words,
        UserWordTable,
        settings.USER_WORDS_SINCE,
    ),
    Source(
        CustomerDetailsTable,
        CustomerDetailsTable.customer,
        (CustomerDetailsTable.told,),
        _details_words,
        DetailsWordTable,
        settings.DETAILS_WORDS_SINCE,
    ),
)


class WordIndexer:
    """Keeps one source's word index up to date. All methods are blocking.

    Several nodes may index concurrently. The slower nodes simply find nothing to change.
    """

    def __init__(
        self, transactions: Transactions, clock: Clock, writer: IndexWriter, source: Source
    ) -> None:
        self._transactions = transactions
        self._writer = writer
        self._clock = clock
        self._source = source
        self._position: tuple[int, int] | None = None  # time and id of the last row that was read

    def step(self) -> bool:
        """Index some rows, the oldest change first; return whether there may be more."""
        reader, model = self._transactions.reader, self._source.model
        changed, key = _column(model, "changed_at"), _column(model, "id")
        if self._position is None:
            stored_ms = int(settings.get(reader, self._source.since) or 0)
            self._position = (max(0, stored_ms - LOOK_BACK_MS), 0)
        since_ms, last = self._position
        settled_ms = self._clock(reader.cursor()) - LOOK_BACK_MS  # older changes are visible
        later = (changed > since_ms) | (key > last)
        query = model.select(key, changed, *self._source.columns).where(changed >= since_ms, later)
        rows = fetch_rows(reader, query.order_by(changed, key).limit(BATCH_ROWS))
        new_words = {
            row_id: self._source.extract_words(tuple(columns)) for row_id, _, *columns in rows
        }
        self._store(new_words, rows[-1][1] if rows else since_ms)
        if len(rows) == BATCH_ROWS:
            self._position = (rows[-1][1], rows[-1][0])
            return True
        self._position = max(self._position, (settled_ms, 0))
        return False

    def _store(self, new_words: dict[int, set[str]], upto_ms: int) -> None:
        """Update the index for rows whose words have changed."""
        indexed = self._stored_words(self._transactions.reader, new_words)
        if all(indexed[row_id] == words for row_id, words in new_words.items()):
            return
        word: Any = self._source.word
        key = _column(self._source.model, "id")
        database = self._transactions.database

        def store() -> bool:
            mark = SettingTable.update(value=str(upto_ms)).where(
                SettingTable.key == self._source.since
            )
            mark.execute(database)  # run this first to lock out other nodes until the commit
            existing = self._source.model.select(key).where(key.in_(list(new_words)))
            indexed = self._stored_words(
                database, {row_id for (row_id,) in fetch_rows(database, existing)}
            )
            changed = [row_id for row_id in sorted(indexed) if indexed[row_id] != new_words[row_id]]
            word.delete().where(word.owner.in_(changed)).execute(database)
            rows = [(row_id, text) for row_id in changed for text in sorted(new_words[row_id])]
            if rows:
                word.insert_many(rows, [word.owner, word.word]).execute(database)
            return True

        self._writer.write(store)

    def _stored_words(self, database: Database, owners: Collection[int]) -> dict[int, set[str]]:
        word: Any = self._source.word
        indexed: dict[int, set[str]] = {owner: set() for owner in owners}
        query = word.select(word.owner, word.word).where(word.owner.in_(list(owners)))
        for owner, text in fetch_rows(database, query) if owners else ():
            indexed[owner].add(text)
        return indexed


def _column(model: type[Table], name: str) -> Any:
    return getattr(model, name)
