"""Whether a message is formatted text."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for table in ("message", "scheduled_message"):
        if "is_formatted" not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN is_formatted BOOLEAN")
