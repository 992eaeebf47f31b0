"""The e-mails that have yet to be copied to a Sent folder."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Table(peewee.Model):
        class Meta:
            database = db
            legacy_table_names = False

    class Message(Table):
        id = peewee.BigIntegerField(primary_key=True)

    class SentCopy(Table):
        id = peewee.BigAutoField()
        key = peewee.CharField(32)
        number = peewee.BigIntegerField()
        mailbox = peewee.CharField(32)
        reply_key = peewee.CharField(32, index=True)
        message = peewee.ForeignKeyField(Message, on_delete="CASCADE")
        at = peewee.BigIntegerField(index=True)
        data = peewee.BlobField()

        class Meta:
            indexes = ((("key", "number"), True),)

    make_tables(db, SentCopy)
