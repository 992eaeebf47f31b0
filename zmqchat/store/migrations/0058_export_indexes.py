"""Indexes that let a person's export find their audit entries and the copies of their e-mails."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for table, column in (("audit", "actor"), ("incoming_mail", "key")):
        name = f"{table}_{column}"
        if name not in {index.name for index in db.get_indexes(table)}:
            db.execute_sql(f"CREATE INDEX {name} ON {table} (`{column}`)")
