"""What each received e-mail has taken from its sender's quota."""

from typing import Any

_INDEXED = ("sender_hash", "at", "writer_hash", "quota_bytes")
_INDEX = "_".join(("incoming_mail", *_INDEXED))


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for name in _INDEXED:
        if name not in {column.name for column in db.get_columns("incoming_mail")}:
            db.execute_sql(f"ALTER TABLE incoming_mail ADD COLUMN {name} BIGINT")
    if _INDEX not in {index.name for index in db.get_indexes("incoming_mail")}:
        db.execute_sql(f"CREATE INDEX {_INDEX} ON incoming_mail ({', '.join(_INDEXED)})")
