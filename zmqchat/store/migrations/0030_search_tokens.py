"""Empties the search index of messages, which nodes then rebuild with longer tokens."""

from typing import Any

import peewee


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Delete the tokens and the progress; every statement can be repeated."""
    db.execute_sql("UPDATE setting SET value = '0' WHERE `key` = 'search_since'")
    db.execute_sql("DELETE FROM search_mark")
    for statement in _SERVER if isinstance(db, peewee.MySQLDatabase) else _SQLITE:
        db.execute_sql(statement)


_SERVER = ("TRUNCATE search_text",)

# The index needs no positions, since no query has a phrase. It merges 64 segments at a time, the
# maximum: on the way to ten million messages a token is then rewritten twice instead of 8 times.
_SQLITE = (
    "DROP TRIGGER search_text_removed",
    "DELETE FROM search_text",
    "DROP TABLE search_index",
    "CREATE VIRTUAL TABLE search_index USING fts5(tokens, content='search_text',"
    " content_rowid='message', tokenize=\"ascii tokenchars '_'\", columnsize=0, detail=none)",
    "INSERT INTO search_index (search_index, rank) VALUES ('automerge', 64)",
    "INSERT INTO search_index (search_index, rank) VALUES ('crisismerge', 256)",
    "CREATE TRIGGER search_text_removed AFTER DELETE ON search_text BEGIN"
    " INSERT INTO search_index (search_index, rowid, tokens)"
    " VALUES ('delete', old.message, old.tokens); END",
)
