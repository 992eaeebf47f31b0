"""Requests a merge of SQLite's search index, which still has erased and withdrawn words."""

from typing import Any

import peewee


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if not isinstance(db, peewee.MySQLDatabase):
        db.execute_sql(
            "INSERT OR IGNORE INTO setting (`key`, value) SELECT 'index_merges', '1 0 0'"
            " WHERE EXISTS (SELECT 1 FROM erasure) OR EXISTS (SELECT 1 FROM message_edit)"
        )
