"""Scheduled answers that are held if a colleague answers first."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if "hold_if_answered" not in {column.name for column in db.get_columns("scheduled_message")}:
        db.execute_sql(
            "ALTER TABLE scheduled_message ADD COLUMN hold_if_answered BOOLEAN NOT NULL DEFAULT 0"
        )
