"""Full-text search of messages, newest first.

The index returns the messages that contain the query's tokens, and each of these candidates is then
checked against the query. Messages that have not been indexed yet are scanned directly. So are
all messages if the query has no token, such as ``3.5``.
"""

import heapq
import re
from collections.abc import Iterator
from typing import Any

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.search.candidates import Candidates
from zmqchat.features.search.records import Hit, SearchPage
from zmqchat.features.search.scope import EVERYTHING, Scope, has_id
from zmqchat.features.search.spans import in_spans, indexed_until, limit_spans, list_recent_spans
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.protocol.ngrams import SearchQuery
from zmqchat.store.db.dialects.base import Database, SearchStatements
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.paging import batched, first_page
from zmqchat.store.db.rows import MessageRow
from zmqchat.store.messages.conversations import message_rows
from zmqchat.store.models import MessageTable, fetch_rows

MAX_UNINDEXED = 5000  # maximum unindexed messages to scan
MAX_CONVERSATIONS = 2000  # maximum conversations to scan for unindexed messages
MAX_CANDIDATES = 2000  # maximum candidates to check per result page
MAX_SCANNED = 20_000  # maximum messages to scan per result page, for a query without tokens
SCAN_BATCH = 2000

_CURSOR = re.compile("[0-9a-f]{16}")


class MessageSearch:
    """Searches the messages in a database. All methods are blocking."""

    def __init__(
        self, database: Database, statements: SearchStatements, scope: Scope = EVERYTHING
    ) -> None:
        self._database = database
        self._statements = statements
        self._scope = scope
        self.is_complete = True  # false if the last search skipped unindexed messages
        self.stopped_at: int | None = None  # if it ended early, the next continues below this id

    def page(self, q: str, before: str | None, limit: int) -> SearchPage:
        """Find the newest messages that contain all words of ``q``, starting at a cursor.

        Parts of words match, too. Case, compatibility forms, spaces and punctuation are ignored.
        All messages committed before the call are found. Raise `Refused` for an invalid query.
        """
        terms = SearchQuery.parse(q)
        before_id = MAX_NUMBER if before is None else _parse_cursor(before)
        hits, has_more = _first_hits(self.find(terms, before_id, limit + 1), limit)
        return SearchPage(hits, _next_cursor(hits, has_more, self.stopped_at), self.is_complete)

    def find(self, terms: SearchQuery, before_id: int, wanted: int) -> Iterator[MessageRow]:
        """Return the matches below an id. They are read lazily: there may be many long ones."""
        self.is_complete, self.stopped_at = True, None
        before_id = min(before_id, self._scope.id_range.stop)
        if not terms.grams:
            return self._scan_all(terms, before_id)
        unindexed = self._scan_unindexed(terms, before_id)
        candidates = Candidates(self._database, self._statements, self._scope, terms, wanted)
        return self._merge(unindexed, self._indexed_matches(terms, candidates, before_id))

    def _merge(self, *sources: Iterator[MessageRow]) -> Iterator[MessageRow]:
        """Yield each match once, newest first."""
        previous_id = None
        for row in heapq.merge(*sources, key=lambda row: row.id, reverse=True):
            if self.stopped_at is not None and row.id < self.stopped_at:
                return  # it belongs to the next page
            if row.id != previous_id:  # a message that was just indexed appears in both sources
                previous_id = row.id
                yield row

    def _scan_all(self, terms: SearchQuery, before_id: int) -> Iterator[MessageRow]:
        key = self._scope.sort_key(MessageTable.id)
        in_scope = (key >= self._scope.id_range.start) & self._scope.covers(MessageTable)
        for scanned in range(0, MAX_SCANNED, SCAN_BATCH):
            limit = min(SCAN_BATCH, MAX_SCANNED - scanned)
            ids = self._newest_ids((key < before_id) & in_scope, limit)
            yield from self._scan(terms, ids)
            if len(ids) < limit:
                return
            before_id = ids[-1]
        self.stopped_at = before_id

    def _indexed_matches(
        self, terms: SearchQuery, candidates: Candidates, before_id: int
    ) -> Iterator[MessageRow]:
        """Yield the matches among the candidates, which are read lazily."""
        checked = 0
        for ids in candidates.batches(before_id):
            yield from (row for row in self._read_rows(ids) if terms.matches(row.msg))
            checked += len(ids)
            if checked >= MAX_CANDIDATES:
                self.stopped_at = ids[-1]
                return
        self.stopped_at = candidates.stopped_at

    def _newest_ids(self, where: Any, limit: int) -> list[int]:
        query = (
            MessageTable.select(MessageTable.id)
            .where(where)
            .order_by(self._scope.sort_key(MessageTable.id).desc())
            .limit(limit)
        )
        return [message_id for (message_id,) in fetch_rows(self._database, query)]

    def _scan(self, terms: SearchQuery, ids: list[int]) -> Iterator[MessageRow]:
        """Yield the matches among these messages, reading in small batches to bound memory use."""
        for batch in batched(ids):
            texts = MessageTable.select(MessageTable.id, MessageTable.msg).where(
                has_id(MessageTable.id, batch)
            )
            rows = fetch_rows(self._database, texts)
            matching = [message_id for message_id, msg in rows if terms.matches(msg)]
            if matching:
                yield from self._read_rows(matching)

    def _scan_unindexed(self, terms: SearchQuery, before_id: int) -> Iterator[MessageRow]:
        database = self._database
        unindexed = list_recent_spans(
            database, indexed_until(database), MAX_CONVERSATIONS, self._scope
        )
        spans = limit_spans(MAX_UNINDEXED, unindexed, newest=True)
        self.is_complete = spans == unindexed and len(unindexed) < MAX_CONVERSATIONS
        ids = (
            self._newest_ids(in_spans(spans) & (MessageTable.id < before_id), MAX_UNINDEXED)
            if spans
            else []
        )
        return self._scan(terms, ids)

    def _read_rows(self, ids: list[int]) -> list[MessageRow]:
        where = has_id(MessageTable.id, ids) & ~MessageTable.is_withdrawn
        where &= self._scope.covers(MessageTable)
        return message_rows(self._database, where, MessageTable.id.desc())


def _first_hits(rows: Iterator[MessageRow], limit: int) -> tuple[list[Hit], bool]:
    hits = (Hit(row.to_message(), row.conversation, format_id(row.id)) for row in rows)
    return first_page(hits, limit)


def _next_cursor(hits: list[Hit], has_more: bool, stopped_at: int | None) -> str | None:
    if has_more:
        return hits[-1].cursor
    return None if stopped_at is None else format_id(stopped_at)


def _parse_cursor(cursor: str) -> int:
    message_id = int(cursor, 16) if _CURSOR.fullmatch(cursor) else -1
    if not 0 <= message_id <= MAX_NUMBER:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"before: invalid cursor {cursor[:40]!r}")
    return message_id
