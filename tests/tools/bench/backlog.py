"""The work that nodes do after delivering a message, as read from their database."""

import contextlib
import sqlite3
from pathlib import Path

# By figure: a table that the oldest releases lack, and the query.
_QUERIES = {
    "unindexed": (
        "search_mark",
        "SELECT (SELECT total(last_seq) FROM conversation) - total(seq) FROM search_mark",
    ),
    "undelivered": ("event", "SELECT count(*) FROM event"),
}


def read_backlog(database: Path | None) -> dict[str, int]:
    """Count the messages that the search index lacks, and the queued events and alerts."""
    if database is None:
        return {}
    with contextlib.closing(sqlite3.connect(database)) as connection:
        tables = {name for (name,) in connection.execute("SELECT name FROM sqlite_master")}
        return {
            figure: int(connection.execute(query).fetchone()[0])
            for figure, (table, query) in _QUERIES.items()
            if table in tables
        }
