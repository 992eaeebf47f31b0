"""The buttons of messages, and a customer's request for a person."""

from typing import Any

_COLUMNS = (
    ("message", "button_count", "SMALLINT"),
    ("message", "wants_person", "BOOLEAN"),
    ("message", "is_interim", "BOOLEAN"),
    ("scheduled_message", "button_count", "SMALLINT"),
    ("conversation", "person_asked_at", "BIGINT"),
)


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for table, name, kind in _COLUMNS:
        if name not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN {name} {kind} NOT NULL DEFAULT 0")
