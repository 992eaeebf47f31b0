"""The table of e-mails to customers that can be replied to."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names
from zmqchat.store.models.conversations import ConversationTable


class SentMailTable(Table):
    """An e-mail that was sent from a mailbox. Replies and bounces find it by its key."""

    id = peewee.BigAutoField()
    reply_key = no_names(peewee.CharField(32, unique=True))
    conversation = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    mailbox = no_names(peewee.CharField(32))  # its id
    sender = no_names(peewee.CharField(255))
    recipient = free_text(peewee.CharField(255))
    copies = free_text(peewee.TextField())  # JSON: address -> why it failed, or null
    blind_copies = free_text(peewee.TextField(null=True))  # likewise; only the team sees them
    attempts = no_names(peewee.TextField())  # JSON: seq of an answer -> number of its attempt
    is_reply = peewee.BooleanField()  # otherwise a chat mail
    is_automatic = peewee.BooleanField()  # a reply that no person wrote
    at = peewee.BigIntegerField(index=True)

    class Meta:
        indexes = ((("recipient", "at"), False),)
