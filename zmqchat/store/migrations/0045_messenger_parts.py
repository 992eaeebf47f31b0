"""The parts in which answers are sent to messengers."""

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

    class MessengerPart(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        message = peewee.ForeignKeyField(Message, index=False, on_delete="CASCADE")
        number = peewee.BigIntegerField()
        total = peewee.BigIntegerField()
        part_id = peewee.CharField(32, index=True)
        outside_id = peewee.CharField(255, index=True)
        digest = peewee.CharField(32)
        version = peewee.SmallIntegerField()
        event = peewee.BigIntegerField()
        attempt = peewee.BigIntegerField()
        state = peewee.CharField(16)
        reason = peewee.CharField(32, null=True)

        class Meta:
            database = db
            legacy_table_names = False
            indexes = ((("message", "number"), True),)

    make_tables(db, MessengerPart)
