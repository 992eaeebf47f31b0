"""Tables for webhook and e-mail delivery."""

import peewee

from zmqchat.store.models.base import Table, no_names
from zmqchat.store.models.conversations import (
    ConversationTable,
    MessageTable,
)


class EventTable(Table):
    """An event queued for a webhook or for e-mail. The row is deleted after delivery."""

    id = peewee.BigAutoField()  # never reused
    receiver = no_names(peewee.CharField(32))  # names the destination: a webhook, mail or alerts
    conversation = peewee.ForeignKeyField(ConversationTable, index=False)
    kind = no_names(peewee.CharField(16))
    about = peewee.BigIntegerField(null=True)  # id of the message, rating entry or notification
    at = peewee.BigIntegerField()  # when it was queued
    due_at = peewee.BigIntegerField()  # when to deliver it
    tries = peewee.BigIntegerField()  # failed attempts
    # For notifications; see `notifications.Medium`.
    target = no_names(peewee.CharField(64, null=True))

    class Meta:
        indexes = (
            (("conversation", "receiver", "due_at"), False),
            (("receiver", "due_at", "conversation"), False),
        )


class DeliveryStateTable(Table):
    """What became of an answer on a channel outside the chat; see `delivery_states`."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    message = peewee.ForeignKeyField(MessageTable, index=False, on_delete="CASCADE")
    channel = no_names(peewee.CharField(64))
    version = peewee.SmallIntegerField()  # of the message, at the last attempt
    state = no_names(peewee.CharField(16, index=True))
    reason = no_names(peewee.CharField(32, null=True))
    attempts = peewee.BigIntegerField()
    at = peewee.BigIntegerField(index=True)  # when the state or the reason last changed
    # Only for the chat's e-mails; see `answer_mails`.
    recipient_hash = no_names(peewee.CharField(16, null=True))  # of the last attempt
    further_addresses = peewee.SmallIntegerField(null=True)  # how often a new address restarted it

    class Meta:
        indexes = ((("message", "channel"), True),)


class WebhookDeliveryTable(Table):
    """A recent attempt to deliver an event to a webhook."""

    id = peewee.BigAutoField()
    receiver = no_names(peewee.CharField(32, index=True))
    at = peewee.BigIntegerField()
    kind = no_names(peewee.CharField(16))
    status = peewee.BigIntegerField(null=True)  # null if there was no HTTP response
    response = no_names(peewee.TextField())
    duration_ms = peewee.BigIntegerField()
