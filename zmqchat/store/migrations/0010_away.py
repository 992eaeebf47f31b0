"""Agents who are away, and who is an agent."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Add what is not there yet: on a server each statement is committed by itself."""
    if "away_at" not in {column.name for column in db.get_columns("user")}:
        db.execute_sql("ALTER TABLE user ADD COLUMN away_at BIGINT")
    indexes = {index.name for index in db.get_indexes("user")}
    for column in ("away_at", "role"):
        if f"user_{column}" not in indexes:
            db.execute_sql(f"CREATE INDEX user_{column} ON user ({column})")
