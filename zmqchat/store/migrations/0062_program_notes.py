"""Marks the notes that a program wrote with an agent's personal token."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if "by_program" not in {column.name for column in db.get_columns("case_entry")}:
        db.execute_sql("ALTER TABLE case_entry ADD COLUMN by_program BOOLEAN")
