"""Records which address an answer was e-mailed to, and how often it has followed a new one."""

from typing import Any

_COLUMNS = {"recipient_hash": "VARCHAR(16)", "further_addresses": "SMALLINT"}


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    existing = {column.name for column in db.get_columns("delivery_state")}
    for name, kind in _COLUMNS.items():
        if name not in existing:
            db.execute_sql(f"ALTER TABLE delivery_state ADD COLUMN {name} {kind}")
