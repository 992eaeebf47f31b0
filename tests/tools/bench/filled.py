"""Generates large databases, as after years of use."""

from __future__ import annotations

import contextlib
import sqlite3
import time
from pathlib import Path

from zmqchat.store import migrate
from zmqchat.store.dialects import dialect_from_url
from zmqchat.store.ids import MessageIds
from zmqchat.store.ngrams import tokenize

TEXT = "is my order on its way?"

# No other process uses the file yet, and it can be regenerated after a power failure.
_PRAGMAS = ("journal_mode = OFF", "synchronous = OFF", "cache_size = -2000000")
_CONVERSATIONS = (
    "INSERT INTO conversation"
    " (id, customer, last_seq, customer_read_seq, desk_read_seq, updated_at)"
    " WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < :conversations)"
    " SELECT i + 1, 'old' || (i + 1), :each, :each, :each, :start + :messages FROM n"
)
_MESSAGES = (
    "INSERT INTO message (id, conversation_id, seq, author, client_id, kind,"
    " audience, sender, receiver, msg, create_time)"
    " WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < :messages),"
    " sent(i, c) AS (SELECT i, i % :conversations + 1 FROM n)"
    " SELECT :first + (i << 22), c, i / :conversations + 1, 'old' || c, {client_id}, 'text',"
    " 0, 'old' || c, 'super_admin', :text, :start + i FROM sent"
)
_TOKENS = "INSERT INTO search_text (message, tokens) SELECT id, :tokens FROM message ORDER BY id"
_INDEXED = "INSERT INTO search_mark (conversation, seq) SELECT id, last_seq FROM conversation"
_GROWING = "printf('%012x%020x', :start + i, i)"  # time-ordered, as in the pages
_RANDOM = "lower(hex(randomblob(16)))"


def fill(path: Path, messages: int, conversations: int, *, random_ids: bool = False) -> None:
    """Create an SQLite database with ``messages`` messages, all indexed for search.

    They are 1 ms apart, end now, and rotate through the customers ``old1``, ``old2`` and so on.
    ``messages`` is rounded down to a multiple of ``conversations``.
    """
    migrate.migrate(dialect_from_url(f"sqlite:///{path}"))
    each = messages // conversations
    start_ms = time.time_ns() // 1_000_000 - messages
    values = {
        "messages": each * conversations,
        "conversations": conversations,
        "each": each,
        "start": start_ms,
        "first": MessageIds(1).take(start_ms, 1)[0],
        "text": TEXT,
        "tokens": tokenize(TEXT),
    }
    client_id = _RANDOM if random_ids else _GROWING
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        for pragma in _PRAGMAS:
            connection.execute(f"PRAGMA {pragma}")
        for statement in (_CONVERSATIONS, _MESSAGES.format(client_id=client_id), _TOKENS, _INDEXED):
            connection.execute(statement, values)
        connection.execute("PRAGMA journal_mode = WAL")
