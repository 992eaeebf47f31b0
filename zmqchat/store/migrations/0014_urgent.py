"""What is urgent."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Add what is not there yet."""
    if "is_urgent" not in {column.name for column in db.get_columns("conversation")}:
        db.execute_sql("ALTER TABLE conversation ADD COLUMN is_urgent SMALLINT NOT NULL DEFAULT 0")
