"""What receivers outside are to be told of."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    is_sqlite = isinstance(db, peewee.SqliteDatabase)
    # SQLite would give the id of a row that is gone once more.
    once: Any = [peewee.SQL("AUTOINCREMENT")] if is_sqlite else None

    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "conversation"

    class Event(peewee.Model):
        id = peewee.BigAutoField(constraints=once)
        receiver = peewee.CharField(32)
        conversation = peewee.ForeignKeyField(
            Conversation, index=False, deferrable="INITIALLY DEFERRED" if is_sqlite else None
        )
        kind = peewee.CharField(16)
        about = peewee.BigIntegerField(null=True)
        at = peewee.BigIntegerField()
        due_at = peewee.BigIntegerField()
        tries = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "event"
            indexes = (
                (("conversation", "receiver", "due_at"), False),
                (("receiver", "due_at", "conversation"), False),
            )

    make_tables(db, Event)
