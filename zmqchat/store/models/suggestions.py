"""The questions from which suggestions learn."""

import peewee

from zmqchat.store.models.base import Table, no_names
from zmqchat.store.models.conversations import ConversationTable, MessageTable


class ReplyExampleTable(Table):
    """A customer's message, and the reply that fitted. Its vector reveals much of its text."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    message = peewee.ForeignKeyField(MessageTable, unique=True, on_delete="CASCADE")
    version = peewee.SmallIntegerField()  # of the message
    reply = no_names(peewee.CharField(32))  # its key; empty if no suggestion fitted
    at = peewee.BigIntegerField()
    revision = peewee.BigIntegerField(index=True)  # unlike an id, never reused, and in commit order
    model = no_names(peewee.CharField(32))  # empty if there is no vector
    vector = peewee.BlobField()

    class Meta:
        indexes = ((("reply", "model", "conversation"), False),)
