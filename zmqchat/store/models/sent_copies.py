"""The table of e-mails that have yet to be copied to a Sent folder."""

import peewee

from zmqchat.store.models.base import Table, no_names
from zmqchat.store.models.conversations import MessageTable


class SentCopyTable(Table):
    """A chunk of an e-mail. Chunk 0 is stored last, and deleted first."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(32))  # random, since each attempt to send has other bytes
    number = peewee.BigIntegerField()
    mailbox = no_names(peewee.CharField(32))
    reply_key = no_names(peewee.CharField(32, index=True))
    message = peewee.ForeignKeyField(MessageTable, on_delete="CASCADE")  # its first answer
    at = peewee.BigIntegerField(index=True)
    data = peewee.BlobField()

    class Meta:
        indexes = ((("key", "number"), True),)
