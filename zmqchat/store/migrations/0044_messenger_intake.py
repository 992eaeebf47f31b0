"""What messengers have received, and the state of their customers' addresses."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables

_ADDRESS_COLUMNS = {
    "handle": "VARCHAR(64) NOT NULL DEFAULT ''",
    "last_received_at": "BIGINT NOT NULL DEFAULT 0",
    "sent_count": "BIGINT NOT NULL DEFAULT 0",
    "is_blocked": "BOOLEAN NOT NULL DEFAULT 0",
    "block_changed_at": "BIGINT NOT NULL DEFAULT 0",
}


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class MessengerMessage(peewee.Model):
        id = peewee.BigAutoField()
        key_hash = peewee.CharField(64, index=True)
        customer = peewee.CharField(64)
        seq = peewee.BigIntegerField()
        last_seq = peewee.BigIntegerField()
        is_editable = peewee.BooleanField()
        changed_at = peewee.BigIntegerField()
        outside_id = peewee.CharField(255)
        at = peewee.BigIntegerField()

        class Meta:
            database = db
            legacy_table_names = False
            indexes = ((("customer", "seq"), False),)

    class MessengerBacklog(peewee.Model):
        id = peewee.BigAutoField()
        customer = peewee.CharField(64, index=True)
        content = peewee.TextField()
        at = peewee.BigIntegerField()

        class Meta:
            database = db
            legacy_table_names = False

    existing = {column.name for column in db.get_columns("channel_address")}
    for name, definition in _ADDRESS_COLUMNS.items():
        if name not in existing:
            db.execute_sql(f"ALTER TABLE channel_address ADD COLUMN {name} {definition}")
    make_tables(db, MessengerMessage, MessengerBacklog)
