"""Indexes the values of customers' fields: those from a site's page or token, and from the API.

The index has a hash of each value, since a value can be longer than a word, and only the whole of
it matches. It follows the rows' change times, whichever release has written them. An import or a
restore adds rows with old times, so a *backfill* then reads all rows again.
"""

import hashlib
from typing import Any

import msgspec

from zmqchat.features.search.index_writer import IndexWriter
from zmqchat.features.search.query import QUOTES
from zmqchat.features.search.records import FoundField
from zmqchat.features.search.word_index import WordIndexer, WordSource
from zmqchat.protocol.customer_profile import Details
from zmqchat.protocol.search_text import fold
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import CustomerDetailsTable, SettingTable
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.models.search import DetailsFieldTable, RecordFieldTable

MIN_VALUE_CHARS = 4


def hash_value(value: str, *, unverified: bool = False) -> str:
    """Return a value's key in the index, or "" if it is too short.

    >>> hash_value("C-90210") == hash_value(' "c-90210" '), hash_value("C-9")
    (True, '')
    """
    folded = fold(" ".join(value.split())).strip(QUOTES + " ")
    if len(folded) < MIN_VALUE_CHARS:
        return ""
    return hashlib.sha256(f"{unverified:d}{folded}".encode()).hexdigest()[:32]


def list_details_fields(details_json: str) -> list[FoundField]:
    details = msgspec.json.decode(details_json, type=Details)
    return [
        FoundField(name, str(value), unverified)
        for attributes, unverified in ((details.proven, False), (details.said, True))
        for name, value in attributes.fields.items()
    ]


def list_record_fields(fields_json: str) -> list[FoundField]:
    fields = msgspec.json.decode(fields_json, type=dict[str, str])
    return [FoundField(name, value, unverified=False) for name, value in fields.items()]


def _hash_all(fields: list[FoundField]) -> set[str]:
    return {hash_value(field.value, unverified=field.unverified) for field in fields} - {""}


_SOURCES = (
    WordSource(
        changed_at=CustomerDetailsTable.changed_at,
        columns=(CustomerDetailsTable.details_json,),
        extract_words=lambda encoded: _hash_all(list_details_fields(encoded)),
        word=DetailsFieldTable,
        since=key_values.DETAILS_FIELDS_SINCE,
    ),
    WordSource(
        changed_at=CustomerRecordTable.changed_at,
        columns=(CustomerRecordTable.fields_json,),
        extract_words=lambda encoded: _hash_all(list_record_fields(encoded)),
        word=RecordFieldTable,
        since=key_values.RECORD_FIELDS_SINCE,
    ),
)


class FieldIndexer:
    """Keeps the index of fields up to date. It blocks, and several nodes may run it at once."""

    def __init__(self, transactions: Transactions, writer: IndexWriter) -> None:
        self._transactions = transactions
        self._writer = writer
        self.indexers = [WordIndexer(transactions, writer, source) for source in _SOURCES]
        self._backfill = ""  # the id of the one that this node is running
        self._imported_at = ""  # as of the last step

    def has_new_import(self, database: Database) -> bool:
        return bool(_select_other_import(database, self._imported_at))

    def step(self, now_ms: int) -> bool:
        """Index some rows; return whether there may be more."""
        finished, due = _read_backfills(self._transactions.reader)
        self._imported_at = due.partition("/")[0]
        if due not in (finished, self._backfill):
            self._save_progress("0", since_ms=0)
            self._backfill = due
            for indexer in self.indexers:
                indexer.rewind()
        has_more = [indexer.step(now_ms) for indexer in self.indexers]
        if self._backfill and not any(has_more):
            self._save_progress(self._backfill, since_ms=now_ms)
            self._backfill = ""
        return any(has_more)

    def _save_progress(self, finished: str, since_ms: int) -> None:
        def save() -> bool:
            database = self._transactions.database
            values = {source.since: str(since_ms) for source in _SOURCES}
            for key, value in {key_values.FIELDS_BACKFILL: finished, **values}.items():
                key_values.lock(database, key, value)  # two nodes' `put` could deadlock
                key_values.put(database, key, value)
            return True

        self._writer.write(save)


def is_complete(database: Database) -> bool:
    """Whether no backfill is due. A new database has the id ``0/``, as it has no epoch yet."""
    finished, due = _read_backfills(database)
    return "/" in finished and due.startswith(finished)


def _read_backfills(database: Database) -> tuple[str, str]:
    """Return the ids of the finished backfill and of the one that is due: ``import time/epoch``."""
    values = dict(_select_state(database))
    due = f"{values.get(key_values.IMPORTED_AT, 0)}/{values.get(key_values.DATABASE_EPOCH, '')}"
    return values.get(key_values.FIELDS_BACKFILL, ""), due


@PreparedQuery
def _select_state() -> Any:
    table = SettingTable
    keys = [key_values.FIELDS_BACKFILL, key_values.IMPORTED_AT, key_values.DATABASE_EPOCH]
    return table.select(table.key, table.value).where(table.key.in_(keys))


@PreparedQuery
def _select_other_import(imported_at: str) -> Any:
    query = SettingTable.select(SettingTable.id).where(SettingTable.key == key_values.IMPORTED_AT)
    return query.where(SettingTable.value != imported_at)
