"""Records that the access from a customer's e-mailed links was ended."""

from typing import Any

_COLUMNS = {"link_access_ended_at": "BIGINT", "link_access_kept": "VARCHAR(32)"}


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    existing = {column.name for column in db.get_columns("user")}
    for name, kind in _COLUMNS.items():
        if name not in existing:
            db.execute_sql(f"ALTER TABLE user ADD COLUMN {name} {kind}")
