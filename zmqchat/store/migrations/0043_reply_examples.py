"""The questions from which suggestions learn."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "conversation"

    class Message(peewee.Model):
        id = peewee.BigIntegerField(primary_key=True)

        class Meta:
            database = db
            table_name = "message"

    class ReplyExample(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        message = peewee.ForeignKeyField(Message, unique=True, on_delete="CASCADE")
        version = peewee.SmallIntegerField()
        reply = peewee.CharField(32)
        at = peewee.BigIntegerField()
        revision = peewee.BigIntegerField(index=True)
        model = peewee.CharField(32)
        vector = peewee.BlobField()

        class Meta:
            database = db
            legacy_table_names = False
            indexes = ((("reply", "model", "conversation"), False),)

    make_tables(db, ReplyExample)
