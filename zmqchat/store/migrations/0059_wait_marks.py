"""The times from which waits count, where they differ from the stored start."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "conversation"

    class WaitMark(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        kind = peewee.CharField(16)
        since = peewee.BigIntegerField()
        at = peewee.BigIntegerField()
        start = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "wait_mark"
            legacy_table_names = False

    make_tables(db, WaitMark)
