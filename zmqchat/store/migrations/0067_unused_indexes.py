"""Drops the search index that 0019 replaced, and the key that 0007 replaced."""

from typing import Any

import peewee

_KEY = "message_conversation_id_author_client_id"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    is_mysql = isinstance(db, peewee.MySQLDatabase)
    if not is_mysql:
        for trigger in ("message_tokens_owner", "indexed_owner"):  # they belong to other tables
            db.execute_sql(f"DROP TRIGGER IF EXISTS {trigger}")
    elif _KEY in {index.name for index in db.get_indexes("message")}:
        db.execute_sql(f"DROP INDEX {_KEY} ON message")
    for table in ("message_tokens", "message_index", "indexed"):
        db.execute_sql(f"DROP TABLE IF EXISTS `{table}`")
