"""Marks an agent's notice, which is interim like a messenger's template, but asks for no reply."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if "is_agent_notice" not in {column.name for column in db.get_columns("message")}:
        db.execute_sql("ALTER TABLE message ADD COLUMN is_agent_notice BOOLEAN NOT NULL DEFAULT 0")
