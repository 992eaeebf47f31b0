"""Edited and withdrawn messages, and replies."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables

_COLUMNS = (
    ("message", "reply_to", "BIGINT"),
    ("message", "version", "SMALLINT NOT NULL DEFAULT 0"),
    ("message", "edit_time", "BIGINT"),
    ("message", "is_withdrawn", "SMALLINT NOT NULL DEFAULT 0"),
    ("scheduled_message", "reply_to", "BIGINT"),
)


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the table. Deletes cascade, so that older nodes can still purge and erase."""

    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

    class Message(peewee.Model):
        id = peewee.BigIntegerField(primary_key=True)

    class MessageEdit(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        message = peewee.ForeignKeyField(Message, index=False, on_delete="CASCADE")
        version = peewee.SmallIntegerField()
        msg = peewee.TextField()
        file_name = peewee.CharField(255, null=True)
        at = peewee.BigIntegerField(index=True)

        class Meta:
            database = db
            table_name = "message_edit"
            indexes = ((("message", "version"), True),)

    make_tables(db, MessageEdit)
    for table, name, kind in _COLUMNS:
        if name not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN {name} {kind}")
