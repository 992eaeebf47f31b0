"""The code of a service's last failure."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    existing = {column.name for column in db.get_columns("service_health")}
    for name, kind in (("cause_code", "VARCHAR(64)"), ("coded_at", "BIGINT")):
        if name not in existing:
            db.execute_sql(f"ALTER TABLE service_health ADD COLUMN {name} {kind}")
