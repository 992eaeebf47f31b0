"""Indexes the words that indexing in the order of change times misses after a clock ran fast.

Rows that are dated in the future lie beyond every position, and can still change. A checksum of
their ids and times shows which of them must be read again. It is read at the start, and then only
while there are such rows or the clock is behind its highest reading.

All rows are checked once, newest first, unless `WORDS_CHECKED` is stored. Earlier releases don't
store it, and it is deleted if an indexer may have passed over rows; see `data`.
"""

import time
from collections.abc import Sequence
from typing import Any

from peewee import SQL, Expression, fn

from zmqchat.features.search.index_writer import IndexWriter
from zmqchat.features.search.word_index import WordIndexer
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.store.db import key_values
from zmqchat.store.db.clock import latest_plausible_ms
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions

CHECKSUM_INTERVAL_S = 20.0
_BLOCK_BITS = 6  # 64 consecutive ids share a checksum


class WordRepair:
    """Checks rows by id, beside the indexers, so that new rows don't wait. All methods block."""

    def __init__(
        self, transactions: Transactions, writer: IndexWriter, indexers: Sequence[WordIndexer]
    ) -> None:
        self._transactions = transactions
        self._writer = writer
        self._indexers = indexers
        self._future_rows = [_FutureRows(indexer) for indexer in indexers]
        self._unchecked: dict[WordIndexer, range] | None = None  # None before the first step

    @property
    def is_done(self) -> bool:
        return self._unchecked == {} and not any(rows.is_needed for rows in self._future_rows)

    def step(self, now_ms: int, highest_ms: int) -> bool:
        """Check some rows; return whether there may be more."""
        reader = self._transactions.reader
        if self._unchecked is None:
            is_due = key_values.get(reader, key_values.WORDS_CHECKED) is None
            self._unchecked = dict.fromkeys(self._indexers if is_due else (), range(MAX_NUMBER))
        if self._unchecked:
            rest = {one: left for one, ids in self._unchecked.items() if (left := one.check(ids))}
            if not rest:
                self._writer.write(self._save_checked)
            self._unchecked = rest
        has_more = [rows.step(reader, now_ms, highest_ms) for rows in self._future_rows]
        return any(has_more) or bool(self._unchecked)

    def _save_checked(self) -> bool:
        key_values.lock(self._transactions.database, key_values.WORDS_CHECKED, "1")
        return True


class _FutureRows:
    """Follows the changes to one source's rows that are dated in the future."""

    def __init__(self, indexer: WordIndexer) -> None:
        self._indexer = indexer
        changed_at = indexer.source.changed_at
        self._select = PreparedQuery[[int]](lambda now_ms: _select_checksums(changed_at, now_ms))
        self._checksums: set[tuple[Any, ...]] = set()
        self._compared_at = float("-inf")
        self.is_needed = True
        self._changed: list[range] = []  # ids, in ascending order

    def step(self, reader: Database, now_ms: int, highest_ms: int) -> bool:
        self.is_needed |= highest_ms > latest_plausible_ms(now_ms)
        is_due = self.is_needed and time.monotonic() - self._compared_at >= CHECKSUM_INTERVAL_S
        if is_due and not self._changed:
            checksums = set(self._select(reader, now_ms))
            self._changed = [
                range(block << _BLOCK_BITS, block + 1 << _BLOCK_BITS)
                for block, *_ in sorted(checksums - self._checksums)
            ]
            self._checksums, self._compared_at = checksums, time.monotonic()
            self.is_needed = bool(checksums)
        if self._changed:
            rest = self._indexer.check(self._changed[-1])
            self._changed[-1:] = [rest] if rest else []
        return bool(self._changed)


def _select_checksums(changed_at: Any, now_ms: int) -> Any:
    """Read only the index of the times, in which a right clock leaves nothing to find."""
    table = changed_at.model
    block = Expression(table.id, ">>", SQL(str(_BLOCK_BITS)))
    query = table.select(block, fn.SUM(table.id), fn.SUM(changed_at))
    return query.where(changed_at > now_ms).group_by(block)
