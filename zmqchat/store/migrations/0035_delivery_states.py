"""The delivery states of answers that leave the chat."""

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

    class DeliveryState(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        message = peewee.ForeignKeyField(Message, index=False, on_delete="CASCADE")
        channel = peewee.CharField(64)
        version = peewee.SmallIntegerField()
        state = peewee.CharField(16, index=True)
        reason = peewee.CharField(32, null=True)
        attempts = peewee.BigIntegerField()
        at = peewee.BigIntegerField(index=True)

        class Meta:
            database = db
            table_name = "delivery_state"
            legacy_table_names = False
            indexes = ((("message", "channel"), True),)

    make_tables(db, DeliveryState)
