"""Scheduled answers record the last message before them, and are listed by customer."""

from typing import Any

_TABLE = "scheduled_message"
_INDEX = "scheduled_message_receiver"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if "after_seq" not in {column.name for column in db.get_columns(_TABLE)}:
        db.execute_sql(f"ALTER TABLE {_TABLE} ADD COLUMN after_seq BIGINT")
    if _INDEX not in {index.name for index in db.get_indexes(_TABLE)}:
        db.execute_sql(f"CREATE INDEX {_INDEX} ON {_TABLE} (receiver)")
