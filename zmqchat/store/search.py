"""Full-text search of messages, newest first.

An index of bigrams returns candidates, each of which is then compared with the query. Messages that
are too new to be indexed are scanned.
"""

from __future__ import annotations

import heapq
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.store.bigrams import Wanted
from zmqchat.store.conversations import message_rows
from zmqchat.store.dialects.base import Database, SearchStatements
from zmqchat.store.ids import id_text
from zmqchat.store.models import MessageTable, rows_of
from zmqchat.store.paging import first_page, parts_of
from zmqchat.store.records import Hit, SearchPage
from zmqchat.store.rows import MessageRow
from zmqchat.store.search_index import changed_last, cut_to, indexed_since, within

MAX_UNINDEXED = 5000  # messages that are scanned
MAX_CONVERSATIONS = 2000  # conversations that are checked for them
MAX_CANDIDATES = 2000  # compared for one page
CANDIDATES_AT_ONCE = 200

_CURSOR = re.compile("[0-9a-f]{16}")


class _Tail(NamedTuple):
    """Matches among messages that are not indexed, newest first; ``whole`` if all were scanned.

    Rows are read lazily: there may be thousands of long ones.
    """

    rows: Iterator[MessageRow]
    whole: bool


class MessageSearch:
    """Searches one database; blocks."""

    def __init__(self, database: Database, statements: SearchStatements) -> None:
        self._database = database
        self._statements = statements

    def page(self, q: str, before: str | None, limit: int) -> SearchPage:
        """Find the newest messages before a cursor that contain all words of ``q``.

        Parts of words match, too. Case, compatibility forms, spaces and punctuation are ignored.
        All messages committed before the call are found. Raise `Refused` for an invalid query.
        """
        wanted = Wanted.read(q)
        below = MAX_NUMBER if before is None else _read_cursor(before)
        tail = self._tail(wanted, below)
        looked_at = _Count()
        rows = self._found(wanted, below, tail.rows, looked_at)
        found = (Hit(row.to_message(), row.conversation, id_text(row.id)) for row in rows)
        hits, has_more = first_page(found, limit)
        if has_more:
            following: str | None = hits[-1].cursor
        else:
            following = None if looked_at.last is None else id_text(looked_at.last)
        return SearchPage(hits, following, complete=tail.whole)

    def _found(
        self, wanted: Wanted, below: int, tail: Iterator[MessageRow], looked_at: _Count
    ) -> Iterator[MessageRow]:
        """Yield each match once."""
        indexed = self._indexed(wanted, below, looked_at)
        last = below
        for row in heapq.merge(tail, indexed, key=lambda row: row.id, reverse=True):
            if looked_at.last is not None and row.id < looked_at.last:
                return  # it belongs to the next page
            if row.id < last:  # a message that was just indexed is in both
                last = row.id
                yield row

    def _indexed(self, wanted: Wanted, below: int, looked_at: _Count) -> Iterator[MessageRow]:
        """Yield the matches among the candidates, which are read lazily."""
        first = self._statements.scans_first
        if first:
            newest = self._newest(MessageTable.id < below, first)
            yield from self._looked_through(wanted, newest)
            if len(newest) < first:
                return
            below = newest[-1]
        while looked_at.candidates < MAX_CANDIDATES:
            ids = self._candidates(wanted, below)
            if ids:
                yield from (row for row in self._rows(ids) if wanted.is_in(row.msg))
                below = ids[-1]
            if len(ids) < CANDIDATES_AT_ONCE:
                return
            looked_at.candidates += len(ids)
        looked_at.last = below

    def _newest(self, where: Any, limit: int) -> list[int]:
        query = (
            MessageTable.select(MessageTable.id)
            .where(where)
            .order_by(MessageTable.id.desc())
            .limit(limit)
        )
        return [message_id for (message_id,) in rows_of(self._database, query)]

    def _looked_through(self, wanted: Wanted, ids: list[int]) -> Iterator[MessageRow]:
        """Yield the matches among these messages, read in small batches, since they may be long."""
        for some in parts_of(ids):
            texts = MessageTable.select(MessageTable.id, MessageTable.msg).where(
                MessageTable.id.in_(some)
            )
            rows = rows_of(self._database, texts)
            matching = [message_id for message_id, msg in rows if wanted.is_in(msg)]
            if matching:
                yield from self._rows(matching)

    def _candidates(self, wanted: Wanted, below: int) -> list[int]:
        sql, values = self._statements.candidates(wanted, below, CANDIDATES_AT_ONCE)
        return [found for (found,) in self._database.execute_sql(sql, values).fetchall()]

    def _tail(self, wanted: Wanted, below: int) -> _Tail:
        database = self._database
        changed = changed_last(database, indexed_since(database), MAX_CONVERSATIONS)
        lacking = [span for span in changed if span.messages]
        spans = cut_to(MAX_UNINDEXED, lacking, newest=True)
        whole = spans == lacking and len(changed) < MAX_CONVERSATIONS
        ids = (
            self._newest(within(spans) & (MessageTable.id < below), MAX_UNINDEXED) if spans else []
        )
        return _Tail(self._looked_through(wanted, ids), whole)

    def _rows(self, ids: list[int]) -> list[MessageRow]:
        return message_rows(self._database, MessageTable.id.in_(ids), MessageTable.id.desc())


class _Count:
    """The number of compared candidates; ``last`` is the id where the search stopped."""

    def __init__(self) -> None:
        self.candidates = 0
        self.last: int | None = None


def _read_cursor(cursor: str) -> int:
    found = int(cursor, 16) if _CURSOR.fullmatch(cursor) else -1
    if not 0 <= found <= MAX_NUMBER:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"before: invalid cursor {cursor[:40]!r}")
    return found
