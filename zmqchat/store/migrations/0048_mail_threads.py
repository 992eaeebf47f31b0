"""An address can have one conversation per thread, which replies find by a Message-ID."""

from typing import Any

import peewee

_COLUMNS = (
    ("channel_address", "thread", "VARCHAR(32) NOT NULL DEFAULT ''"),
    ("channel_address", "subject", "VARCHAR(255) NOT NULL DEFAULT ''"),
    ("channel_address", "via", "VARCHAR(255) NOT NULL DEFAULT ''"),
    ("incoming_mail", "id_hash", "VARCHAR(32)"),
)
_INDEXES = (
    ("channel_address", "UNIQUE INDEX", ("address", "channel", "thread")),
    ("channel_address", "INDEX", ("address",)),
    ("channel_address", "INDEX", ("address", "via")),
    ("channel_address", "INDEX", ("address", "thread")),
    ("incoming_mail", "INDEX", ("id_hash",)),
)
_OLD_INDEX = "channel_address_address_channel"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for table, name, definition in _COLUMNS:
        if name not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN {name} {definition}")
    for table, kind, columns in _INDEXES:
        name = "_".join((table, *columns))
        if name not in {index.name for index in db.get_indexes(table)}:
            db.execute_sql(f"CREATE {kind} {name} ON {table} ({', '.join(columns)})")
    if _OLD_INDEX in {index.name for index in db.get_indexes("channel_address")}:
        on_table = " ON channel_address" if isinstance(db, peewee.MySQLDatabase) else ""
        db.execute_sql(f"DROP INDEX {_OLD_INDEX}{on_table}")
