"""Who is a bot."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Add what is not there yet."""
    if "is_bot" not in {column.name for column in db.get_columns("user")}:
        db.execute_sql("ALTER TABLE user ADD COLUMN is_bot SMALLINT NOT NULL DEFAULT 0")
