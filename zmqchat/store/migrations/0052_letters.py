"""A scheduled message can be a letter, with recipients and several files."""

from typing import Any

import peewee

_TABLE = "scheduled_message"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if "letter" not in {column.name for column in db.get_columns(_TABLE)}:
        kind = "TEXT" if isinstance(db, peewee.SqliteDatabase) else "MEDIUMTEXT"
        db.execute_sql(f"ALTER TABLE {_TABLE} ADD COLUMN letter {kind}")
