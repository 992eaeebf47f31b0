"""Why a wait ended, new reasons for entries, typing, and when a scheduled answer was written."""

from typing import Any

_COLUMNS = (
    ("ended_wait", "reason", "VARCHAR(16)"),
    ("case_entry", "added_reason", "VARCHAR(16)"),
    ("conversation", "typed_at", "BIGINT"),
    ("message", "after_seq", "BIGINT"),
    ("scheduled_message", "written_at", "BIGINT"),
)


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for table, name, kind in _COLUMNS:
        if name not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN {name} {kind}")
