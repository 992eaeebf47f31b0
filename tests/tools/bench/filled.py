"""Generates large databases, as after years of use."""

import contextlib
import math
import time
from pathlib import Path

import peewee

from tests.tools.bench.texts import texts
from zmqchat.features.search.indexer import BATCH_MESSAGES
from zmqchat.protocol.ngrams import tokenize
from zmqchat.store.db import key_values, migrate
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import MessageIds
from zmqchat.store.models import SettingTable

MAX_TEXTS = 500_000  # then the texts repeat; also the messages per statement
APART_MS = 10_000  # ten million messages take three years
AT_ONCE = 20  # conversations whose messages alternate
TEAMS = 10  # team0, team1 … take the conversations in turn
SMALL_TEAM = "small"
SMALL_TEAM_CONVERSATIONS = 20  # the oldest ones
# The newest messages are indexed in small transactions, as nodes do it. That gives SQLite's index
# the many levels of segments that later writes have to merge.
INDEXED_IN_BATCHES = 50_000

# No other process uses the database yet, and it can be regenerated after a power failure.
_SQLITE_SETTINGS = (
    "PRAGMA journal_mode = OFF",
    "PRAGMA synchronous = OFF",
    "PRAGMA foreign_keys = OFF",
    "PRAGMA secure_delete = OFF",
    "PRAGMA cache_size = -1000000",
)
_SERVER_SETTINGS = ("SET unique_checks = 0, foreign_key_checks = 0, sql_mode = 'PIPES_AS_CONCAT'",)
_TEXTS = "CREATE TABLE texts (n INTEGER PRIMARY KEY, msg TEXT NOT NULL, tokens TEXT NOT NULL)"
_CONVERSATIONS = (
    "INSERT INTO conversation"
    " (id, customer, last_seq, customer_read_seq, desk_read_seq, updated_at, is_done, team)"
    " SELECT conversation_id, author, seq, seq, seq, create_time, 1,"
    f" CASE WHEN conversation_id <= {SMALL_TEAM_CONVERSATIONS} THEN '{SMALL_TEAM}'"
    f" ELSE 'team' || (conversation_id % {TEAMS}) END FROM message WHERE seq = {{each}}"
)
_MESSAGES = (
    "INSERT INTO message (id, conversation_id, seq, author, client_id, kind,"
    " audience, sender, receiver, msg, create_time)"
    " SELECT {id}, c, i % ({each} * {at_once}) {div} {at_once} + 1, 'old' || c, {client_id},"
    " 'text', 0, 'old' || c, 'super_admin', msg, {time}"
    " FROM (SELECT *, i {div} ({each} * {at_once}) * {at_once} + i % {at_once} + 1 AS c"
    " FROM {rows}) placed"
)
_TOKENS = "INSERT INTO search_text (message, tokens) SELECT {id}, tokens FROM {rows}"
_INDEXED = "INSERT INTO search_mark (conversation, seq) SELECT id, last_seq FROM conversation"


def fill(path: Path, messages: int, conversations: int) -> None:
    """Create an SQLite database; see `fill_url`."""
    fill_url(f"sqlite:///{path}", messages, conversations)


def fill_url(url: str, messages: int, conversations: int) -> None:
    """Fill an empty database with messages that end now, all indexed for search.

    The customers are ``old1``, ``old2`` and so on, and their conversations are done. ``messages``
    is rounded down to a multiple of ``conversations``.
    """
    dialect = dialect_from_url(url)
    migrate.migrate(dialect)
    database = dialect.database(for_writing=True, no_timeout=True)
    with contextlib.closing(database):
        _Filler(database, messages // conversations, conversations).run()


def conversation_of(message: int, each: int, conversations: int) -> int:
    """Return the conversation id of the message with this number, counted from 0."""
    at_once = math.gcd(conversations, AT_ONCE)
    return message // (each * at_once) * at_once + message % at_once + 1


class _Filler:
    def __init__(self, database: Database, each: int, conversations: int) -> None:
        self._database = database
        self._is_sqlite = isinstance(database, peewee.SqliteDatabase)
        self._messages = each * conversations
        self._texts = min(self._messages, MAX_TEXTS)
        self._end_ms = time.time_ns() // 1_000_000
        start_ms = self._end_ms - self._messages * APART_MS
        at = f"({start_ms} + i * {APART_MS})"
        self._parts = {
            "each": each,
            "at_once": math.gcd(conversations, AT_ONCE),
            "time": at,
            "id": f"{MessageIds(1).take(start_ms, 1)[0]} + (i * {APART_MS} << 22)",
            "div": "/" if self._is_sqlite else "DIV",
            "client_id": f"printf('%012x%020d', {at}, i)"  # time-ordered, as in the pages
            if self._is_sqlite
            else f"LOWER(LPAD(HEX({at}), 12, '0')) || LPAD(i, 20, '0')",
        }

    def run(self) -> None:
        self._connect()
        self._store_texts()
        self._insert(_MESSAGES, 0, self._messages, self._texts)
        self._execute(_CONVERSATIONS.format(**self._parts))
        if self._is_sqlite:
            self._index_sqlite()
        else:
            self._index_server()
        self._execute(_INDEXED)
        self._execute("DROP TABLE texts")
        progress = SettingTable.update(value=str(self._end_ms))
        progress.where(SettingTable.key == key_values.SEARCH_SINCE).execute(self._database)
        self._execute(
            "PRAGMA journal_mode = WAL"
            if self._is_sqlite
            else "ANALYZE TABLE conversation, message, search_text"
        )

    def _connect(self) -> None:
        for statement in _SQLITE_SETTINGS if self._is_sqlite else _SERVER_SETTINGS:
            self._execute(statement)

    def _index_sqlite(self) -> None:
        in_bulk = max(0, self._messages - INDEXED_IN_BATCHES)
        own = dict(self._database.execute_sql("SELECT k, v FROM search_index_config"))
        self._configure(hashsize=256 << 20, automerge=0)  # one segment per statement
        self._insert(_TOKENS, 0, in_bulk, self._texts)
        if in_bulk:
            batches = max(1, min(in_bulk, self._texts) / BATCH_MESSAGES)  # per segment
            self._raise_segments(round(math.log(batches, own["automerge"])))
        self._configure(hashsize=1 << 20, automerge=own["automerge"])  # the default size
        self._insert(_TOKENS, in_bulk, self._messages, BATCH_MESSAGES)

    def _raise_segments(self, levels: int) -> None:
        """Move the segments to the level that they would have reached by merges.

        On the lowest level, they would be merged with the next small ones. FTS5's structure record
        has a cookie of four bytes, three varints of which the first counts the levels, and then
        the levels, where two zeros make an empty one.
        """
        where = "WHERE id = 10"
        query = f"SELECT block FROM search_index_data {where}"
        (old,) = self._database.execute_sql(query).fetchone()
        end = [index + 1 for index in range(4, len(old)) if old[index] < 0x80][2]
        new = old[:4] + bytes([old[4] + levels]) + old[5:end] + bytes(2 * levels) + old[end:]
        self._database.execute_sql(f"UPDATE search_index_data SET block = ? {where}", (new,))
        self._database.close()  # the connection has cached the record
        self._connect()

    def _configure(self, **options: int) -> None:
        for option in options.items():
            self._execute(f"INSERT INTO search_index (search_index, rank) VALUES {option}")

    def _index_server(self) -> None:
        """Build the full-text index afterwards, which is faster than maintaining it."""
        self._execute("DROP INDEX search_text_tokens ON search_text")
        self._insert(_TOKENS, 0, self._messages, self._texts)
        self._execute("CREATE FULLTEXT INDEX search_text_tokens ON search_text (tokens)")

    def _store_texts(self) -> None:
        self._execute(_TEXTS if self._is_sqlite else f"{_TEXTS} CHARSET utf8mb4")
        rows = ((n, text, tokenize(text)) for n, text in enumerate(texts(self._texts)))
        values = ", ".join([self._database.param] * 3)
        with self._database.atomic():
            self._database.cursor().executemany(f"INSERT INTO texts VALUES ({values})", rows)

    def _insert(self, statement: str, start: int, stop: int, batch: int) -> None:
        """Run a statement for the messages with the numbers ``i`` from ``start`` to ``stop``."""
        while start < stop:
            first = start % self._texts
            count = min(batch, stop - start, self._texts - first)
            rows = (
                f"(SELECT n + {start - first} AS i, msg, tokens FROM texts"
                f" WHERE n >= {first} AND n < {first + count}) numbered"
            )
            self._execute(statement.format(rows=rows, **self._parts))
            start += count

    def _execute(self, statement: str) -> None:
        self._database.cursor().execute(statement)  # without values, % needs no escaping
