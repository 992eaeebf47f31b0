"""An agent's consent to show their first name and picture to customers."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Add the column. It has a default, so that older nodes can still insert rows."""
    if "is_public" not in {column.name for column in db.get_columns("user")}:
        db.execute_sql("ALTER TABLE user ADD COLUMN is_public SMALLINT NOT NULL DEFAULT 0")
