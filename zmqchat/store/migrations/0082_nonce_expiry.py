"""Indexes the expiry of nonces, since those of cancelled messages are stored for a year."""

from typing import Any

_INDEX = "ssononce_expires_at"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if _INDEX not in {index.name for index in db.get_indexes("sso_nonce")}:
        db.execute_sql(f"CREATE INDEX {_INDEX} ON sso_nonce (expires_at)")
