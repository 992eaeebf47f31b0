"""What agents have edited in a customer's details."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if "edits" not in {column.name for column in db.get_columns("customer_details")}:
        db.execute_sql("ALTER TABLE customer_details ADD COLUMN edits TEXT")
