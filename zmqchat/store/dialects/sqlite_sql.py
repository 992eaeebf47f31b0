# ruff: noqa: S608 - only placeholders are interpolated, which is also why B608 is suppressed
"""Batch and search SQL for SQLite.

Python releases the GIL at every step of a statement, and then competes with the event loop to get
it back. On a busy node, writing or fetching a batch of 200 rows one by one takes a second. Rows
are therefore inserted with multi-row statements, and conversation rows are fetched as one JSON
value. Statements have 1, 2, 4 … 256 rows, so that all variants fit in the statement cache.

Searches use FTS5, which reads the matches of a token lazily, but those of a prefix all at once.
The search expression contains only generated tokens, never user input.
"""

from __future__ import annotations

import functools
import itertools
import time
from collections.abc import Iterable, Sequence
from typing import Any

import msgspec

from zmqchat.store.dialects.base import (
    HEAD_COLUMNS,
    Cursor,
    FileAttachment,
    HeadRow,
    HeadUpdate,
    MarkUpdate,
    MessageKey,
    NewEvent,
    NewLogin,
    NewMessageRow,
    NewWait,
    event_insert_sql,
    expand_rows,
    message_insert_sql,
    one_column,
    wait_insert_sql,
)
from zmqchat.store.ngrams import Gram
from zmqchat.store.records import Login
from zmqchat.store.rows import FILE_COLUMNS, MESSAGE_COLUMNS, FileRow, MessageRow

_MAX_ROWS = 256  # per statement; uses up to 3,328 of the 32,766 parameters that SQLite allows

_cached_sql = functools.cache(expand_rows)
_encode = msgspec.json.Encoder().encode
_decode_heads = msgspec.json.Decoder(list[HeadRow]).decode
_decode_logins = msgspec.json.Decoder(list[tuple[str, int, str, int]]).decode


class SqliteStatements:
    """The statements of a batch; see `zmqchat.store.dialects.base.Statements`."""

    def now_ms(self, cursor: Cursor) -> int:  # noqa: ARG002 - required by the protocol
        """Return the local clock's time; with SQLite, all nodes run on one machine."""
        return time.time_ns() // 1_000_000

    def lock_names_shared(self, cursor: Cursor) -> None:
        """Do nothing: the transaction locks the whole file."""

    def lock_names_exclusive(self, cursor: Cursor) -> None:
        """Do nothing: the transaction locks the whole file."""

    def find_blocked_names(
        self, cursor: Cursor, names: Sequence[str], hashes: Sequence[str]
    ) -> set[str]:
        # All names are passed as one JSON value, so that this is always the same statement.
        cursor.execute(
            "SELECT name FROM user WHERE name IN (SELECT value FROM json_each(?))"
            " AND disabled_at > 0 UNION ALL"
            " SELECT name_hash FROM erasure WHERE name_hash IN (SELECT value FROM json_each(?))",
            (_encode(names), _encode(hashes)),
        )
        return {text for (text,) in cursor.fetchall()}

    def messages_by_id(self, cursor: Cursor, ids: Sequence[int]) -> list[MessageRow]:
        sql = (
            f"SELECT {MESSAGE_COLUMNS} FROM message m"  # nosec B608
            " JOIN conversation c ON c.id = m.conversation_id WHERE m.id IN ([?])"
        )
        return [MessageRow._make(row) for row in _execute(cursor, sql, one_column(ids))]

    def messages_by_key(self, cursor: Cursor, keys: Sequence[MessageKey]) -> list[MessageRow]:
        # CROSS JOIN fixes the join order. A tuple with IN would scan the whole table.
        sql = (
            "WITH sent(customer, author, client_id) AS (VALUES [(?,?,?)])"  # nosec B608
            f" SELECT {MESSAGE_COLUMNS} FROM sent"
            " CROSS JOIN conversation c ON c.customer = sent.customer"
            " CROSS JOIN message m ON m.conversation_id = c.id"
            " AND m.author = sent.author AND m.client_id = sent.client_id"
        )
        return [MessageRow._make(row) for row in _execute(cursor, sql, keys)]

    def lock_conversations(self, cursor: Cursor, customers: Sequence[str]) -> None:
        """Do nothing: the transaction locks the whole file."""

    def advance_heads(self, cursor: Cursor, updates: Sequence[HeadUpdate]) -> None:
        sql = (
            "INSERT INTO conversation"
            "(customer, last_seq, customer_read_seq, desk_read_seq, updated_at,"
            " waiting_since, assignee, case_version, waited_since)"
            " VALUES [(?,?,?,?,?,?,?,?,?)]"
            " ON CONFLICT(customer) DO UPDATE SET"
            " customer_read_seq = customer_read_seq"
            " + excluded.customer_read_seq * (customer_read_seq = last_seq),"
            " desk_read_seq = desk_read_seq + excluded.desk_read_seq * (desk_read_seq = last_seq),"
            " last_seq = last_seq + excluded.last_seq,"
            " updated_at = max(updated_at, excluded.updated_at),"
            " waited_since = iif(excluded.waited_since IS NULL, waited_since, waiting_since),"
            " is_done = is_done AND excluded.waiting_since IS NULL,"
            " waiting_since = iif(excluded.waiting_since IS NULL, NULL,"
            " coalesce(waiting_since, excluded.waiting_since)),"
            " assignee = coalesce(assignee, excluded.assignee),"
            " case_version = iif((waiting_since IS NULL) = (excluded.waiting_since IS NULL)"
            " AND (assignee IS NOT NULL OR excluded.assignee IS NULL),"
            " case_version, max(case_version + 1, excluded.case_version))"
        )
        _execute(cursor, sql, updates)

    def read_heads(self, cursor: Cursor, customers: Sequence[str]) -> list[HeadRow]:
        sql = (
            f"SELECT json_group_array(json_array({HEAD_COLUMNS}))"  # nosec B608
            " FROM conversation WHERE customer IN ([?])"
        )
        results = _execute(cursor, sql, one_column(customers))
        return [row for (text,) in results for row in _decode_heads(text)]

    def set_teams(self, cursor: Cursor, teams: Sequence[tuple[str, int]]) -> None:
        sql = (
            "WITH teams(team, id) AS (VALUES [(?,?)])"
            " UPDATE conversation SET team = teams.team FROM teams WHERE conversation.id = teams.id"
        )
        _execute(cursor, sql, teams)

    def unassign_closed(self, cursor: Cursor, customers: Sequence[str]) -> None:
        sql = "UPDATE conversation SET assignee = NULL WHERE is_done AND customer IN ([?])"
        _execute(cursor, sql, one_column(customers))

    def delete_empty_conversations(self, cursor: Cursor, conversations: Sequence[int]) -> None:
        _execute(cursor, "DELETE FROM conversation WHERE id IN ([?])", one_column(conversations))

    def insert_messages(self, cursor: Cursor, rows: Sequence[NewMessageRow]) -> None:
        # OR FAIL avoids the statement journal that SQLite keeps to undo a failed statement. The
        # whole batch is rolled back on failure anyway.
        _execute(cursor, f"INSERT OR FAIL {message_insert_sql('?')}", rows)

    def lock_files(self, cursor: Cursor, keys: Sequence[str]) -> list[FileRow]:
        sql = f"SELECT {FILE_COLUMNS} FROM file WHERE key IN ([?])"  # nosec B608
        return [FileRow._make(row) for row in _execute(cursor, sql, one_column(keys))]

    def attach_files(self, cursor: Cursor, attachments: Sequence[FileAttachment]) -> None:
        sql = (
            "WITH sent(message, id) AS (VALUES [(?,?)])"
            " UPDATE file SET message = sent.message FROM sent WHERE file.id = sent.id"
        )
        _execute(cursor, sql, attachments)

    def set_read_marks(self, cursor: Cursor, marks: Sequence[MarkUpdate]) -> None:
        sql = (
            "WITH marks(customer_read_seq, desk_read_seq, id) AS (VALUES [(?,?,?)])"
            " UPDATE conversation SET customer_read_seq = marks.customer_read_seq,"
            " desk_read_seq = marks.desk_read_seq FROM marks WHERE conversation.id = marks.id"
        )
        _execute(cursor, sql, marks)

    def insert_ended_waits(self, cursor: Cursor, waits: Sequence[NewWait]) -> None:
        _execute(cursor, f"INSERT {wait_insert_sql('?')}", waits)

    def add_events(self, cursor: Cursor, events: Sequence[NewEvent]) -> None:
        _execute(cursor, f"INSERT {event_insert_sql('?')}", events)

    def lock_logins(self, cursor: Cursor, users: Sequence[str]) -> list[Login]:
        sql = (
            "SELECT json_group_array(json_array(user, login_epoch, session, node))"
            " FROM login WHERE user IN ([?])"
        )
        results = _execute(cursor, sql, one_column(users))
        return [Login(*row) for (text,) in results for row in _decode_logins(text)]

    def log_in(self, cursor: Cursor, rows: Sequence[NewLogin]) -> None:
        sql = (
            "INSERT INTO login(login_epoch, user, session, node, incarnation)"
            " VALUES [(1,?,?,?,?)] ON CONFLICT(user) DO UPDATE SET"
            " login_epoch = login_epoch + 1, session = excluded.session, node = excluded.node,"
            " incarnation = excluded.incarnation"
        )
        _execute(cursor, sql, rows)


def _execute(cursor: Cursor, sql: str, rows: Sequence[Iterable[Any]]) -> list[tuple[Any, ...]]:
    """Run a statement over all rows, in chunks whose size is a power of two."""
    results: list[tuple[Any, ...]] = []
    start = 0
    while start < len(rows):
        size = min(_MAX_ROWS, 1 << (len(rows) - start).bit_length() - 1)
        values = list(itertools.chain.from_iterable(rows[start : start + size]))
        cursor.execute(_cached_sql(sql, size), values)
        results += cursor.fetchall()
        start += size
    return results


class SqliteSearch:
    """See `zmqchat.store.dialects.base.SearchStatements`."""

    duty_cycle = 0.01  # indexing locks the whole file
    lookup_cost = 0.5
    max_lookup_share = 1.0

    def lookup(self, grams: Sequence[Gram], condition: str) -> tuple[str, str]:
        sql = (
            "SELECT search_index.rowid FROM search_index"  # nosec B608
            f" CROSS JOIN search_text ON search_text.message = search_index.rowid WHERE {condition}"
            " AND search_index MATCH ? AND search_index.rowid < ?"
            " ORDER BY search_index.rowid DESC LIMIT ?"
        )
        return sql, " AND ".join(f'"{token}"{"*" * is_prefix}' for token, is_prefix in grams)

    def with_row_lock(self, query: Any, *, shared: bool) -> Any:  # noqa: ARG002 - the protocol's signature
        """Do nothing: a write transaction locks the whole file."""
        return query
