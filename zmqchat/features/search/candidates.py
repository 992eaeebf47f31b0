# ruff: noqa: S608 - only placeholders are interpolated; this also covers each B608
"""Finds the indexed messages that have a query's tokens, newest first, by scan or index lookup.

Scanning the newest messages fills a page quickly if the words are common. The full-text index is
quick only for rare words, since a lookup reads every message that contains the token. A search
therefore first counts each token (n-gram) in a sample of messages. It then keeps scanning for the
estimated duration of an index lookup. Finally, only the rarest tokens are looked up.
"""

from collections.abc import Generator, Iterator, Sequence
from typing import Any

import peewee

from zmqchat.features.search.scope import Scope, all_of, has_row
from zmqchat.protocol.ngrams import Gram, SearchQuery
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.models import ConversationTable, MessageTable, SearchTextTable

SAMPLE_ROWS = 5000
# The message count used to estimate the cost of an index lookup. A smaller database is scanned for
# longer than necessary, but never takes longer to search than one of this size.
ASSUMED_MESSAGES = 10_000_000
MAX_SCAN_ROWS = 400_000
SCAN_GROWTH = 3  # growth factor from one chunk of a scan to the next
MAX_FREQUENCY_RATIO = 8  # look up tokens up to this many times as common as the rarest
BATCH_CANDIDATES = 200


class Candidates:
    """The candidates for one result page, which needs ``wanted`` matches. All methods block.

    If the search ended early, ``stopped_at`` is set, and the next page continues below that id.
    """

    def __init__(
        self,
        database: Database,
        statements: SearchStatements,
        scope: Scope,
        terms: SearchQuery,
        wanted: int,
    ) -> None:
        self.stopped_at: int | None = None
        self._database = database
        self._statements = statements
        self._scope = scope
        self._first_id = scope.id_range.start
        self._grams = terms.grams
        self._batch_size = min(wanted, BATCH_CANDIDATES)
        self._has_gram = f"INSTR(search_text.tokens, {database.param}) > 0"
        self._needles = [f" {gram.token}" for gram in self._grams]
        in_scope, values = self._scope_condition()
        self._condition = " AND ".join([*[self._has_gram] * len(self._grams), in_scope])
        self._values = [*self._needles, *values]

    def batches(self, before_id: int) -> Iterator[list[int]]:
        """Yield the ids below ``before_id``; each batch is read when it is needed."""
        if self._scope.is_small:
            yield from self._scan_conversations(self._scope, before_id)
            return
        lowest_id = yield from self._scan(before_id, SAMPLE_ROWS)
        if lowest_id is None:
            return
        counts = self._count_grams(lowest_id, before_id)
        frequency = min(counts) / max(1, SAMPLE_ROWS)
        if frequency and self._scope.conditions:
            scope = self._scope.resolve(self._database)
            if scope.is_small:
                yield from self._scan_conversations(scope, lowest_id)
                return
        rows = min(MAX_SCAN_ROWS, int(frequency * ASSUMED_MESSAGES * self._statements.lookup_cost))
        lowest_id = yield from self._scan(lowest_id, rows)
        if lowest_id is None:
            return
        if frequency > self._statements.max_lookup_share:
            self.stopped_at = lowest_id
        else:
            yield from self._look_up(_rarest(self._grams, counts), lowest_id)

    def _scan(self, before_id: int, rows: int) -> Generator[list[int], None, int | None]:
        """Scan up to ``rows`` messages; return the lowest id reached, or None at the end."""
        table, param = SearchTextTable, self._database.param
        sql = (
            f"SELECT message FROM search_text WHERE {self._condition}"
            f" AND message >= {param} AND message < {param} ORDER BY message DESC LIMIT {param}"
        )
        chunk_rows = max(1, SAMPLE_ROWS)
        while rows > 0:
            chunk_rows = min(rows, chunk_rows * SCAN_GROWTH)
            older = table.select(table.message).where(table.message < before_id)
            older = older.where(table.message >= self._first_id)
            last = older.order_by(table.message.desc()).limit(1).offset(chunk_rows - 1)
            lowest_id: int | None = last.bind(self._database).scalar()
            yield from self._read_pages(sql, [lowest_id or self._first_id], before_id)
            if lowest_id is None:
                return None
            before_id, rows = lowest_id, rows - chunk_rows
        return before_id

    def _count_grams(self, lowest_id: int, before_id: int) -> list[int]:
        """Count the messages with each n-gram in a range of ids, including hidden messages."""
        sums, param = ", ".join([f"SUM({self._has_gram})"] * len(self._grams)), self._database.param
        sql = f"SELECT {sums} FROM search_text WHERE message >= {param} AND message < {param}"
        counts = self._database.execute_sql(sql, (*self._needles, lowest_id, before_id)).fetchone()
        return [int(count or 0) for count in counts]

    def _look_up(self, grams: Sequence[Gram], before_id: int) -> Iterator[list[int]]:
        sql, expression = self._statements.lookup(grams, self._condition)
        return self._read_pages(sql, [expression], before_id)

    def _scan_conversations(self, scope: Scope, before_id: int) -> Iterator[list[int]]:
        table, key = SearchTextTable, scope.sort_key(MessageTable.id)
        has_grams = all_of(peewee.fn.INSTR(table.tokens, needle) > 0 for needle in self._needles)
        is_candidate = has_row(table.select().where(table.message == MessageTable.id, has_grams))
        query = MessageTable.select(MessageTable.id).order_by(key.desc())
        query = query.where(scope.covers(MessageTable), key < before_id, is_candidate)
        ids = [message_id for (message_id,) in self._database.execute(query).fetchall()]
        for start in range(0, len(ids), BATCH_CANDIDATES):
            yield ids[start : start + BATCH_CANDIDATES]

    def _read_pages(self, sql: str, values: Sequence[Any], before_id: int) -> Iterator[list[int]]:
        """Page through a query that takes the filter values, ``values``, an id and a limit."""
        while True:
            limit = self._batch_size
            cursor = self._database.execute_sql(sql, (*self._values, *values, before_id, limit))
            ids = [message_id for (message_id,) in cursor.fetchall()]
            if ids:
                yield ids
            if len(ids) < limit:
                return
            before_id, self._batch_size = ids[-1], BATCH_CANDIDATES

    def _scope_condition(self) -> tuple[str, list[Any]]:
        """Return the scope as an SQL condition on ``search_text``, and its values."""
        if not self._scope.conditions and not self._scope.has_dates:
            return "1 = 1", []
        is_candidate = MessageTable.id == peewee.SQL("search_text.message")
        # Use COUNT: MySQL would turn EXISTS into a join, and might not start with the index.
        query = MessageTable.select(peewee.fn.COUNT(MessageTable.id)).join(ConversationTable)
        conditions = [is_candidate, *self._scope.in_period(MessageTable), *self._scope.conditions]
        conditions += self._scope.hints
        sql, values = query.where(all_of(conditions)).bind(self._database).sql()
        return f"search_text.message + 0 >= {self._first_id:d} AND ({sql}) > 0", values


def has_tokens(terms: SearchQuery) -> Any:
    """Build a condition for `Scope.hints`."""
    tokens = peewee.SQL("search_text.tokens")
    return all_of(peewee.fn.INSTR(tokens, f" {gram.token}") > 0 for gram in terms.grams)


def _rarest(grams: Sequence[Gram], counts: Sequence[int]) -> list[Gram]:
    max_count = max(1, min(counts)) * MAX_FREQUENCY_RATIO
    return [gram for gram, count in zip(grams, counts, strict=True) if count <= max_count]
