"""Records that a visitor has ended the identities that did not come from a link."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if "forgotten_at" not in {column.name for column in db.get_columns("user")}:
        db.execute_sql("ALTER TABLE user ADD COLUMN forgotten_at BIGINT")
