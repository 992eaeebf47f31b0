"""The table of the messages that answers have become at a messenger."""

import peewee

from zmqchat.store.models.base import Table, no_names
from zmqchat.store.models.conversations import ConversationTable, MessageTable


class MessengerPartTable(Table):
    """A part of an answer, without its text. Answers that were joined share a ``part_id``."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    message = peewee.ForeignKeyField(MessageTable, index=False, on_delete="CASCADE")
    number = peewee.BigIntegerField()  # from 0
    total = peewee.BigIntegerField()  # parts of the answer
    part_id = no_names(peewee.CharField(32, index=True))
    outside_id = no_names(peewee.CharField(255, index=True))  # "" until it is confirmed
    digest = no_names(peewee.CharField(32))  # of its content; "" if that is not certain
    version = peewee.SmallIntegerField()  # of the message
    event = peewee.BigIntegerField()  # the id under which the answer was queued
    attempt = peewee.BigIntegerField()
    state = no_names(peewee.CharField(16))
    reason = no_names(peewee.CharField(32, null=True))

    class Meta:
        indexes = ((("message", "number"), True),)
