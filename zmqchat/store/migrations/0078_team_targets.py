"""The team whose target judges an ended wait, and how a conversation got its team."""

from typing import Any

_COLUMNS = (("ended_wait", "team", 32), ("conversation", "team_source", 16))


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for table, name, length in _COLUMNS:
        if name not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN {name} VARCHAR({length})")
