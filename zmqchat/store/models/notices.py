"""The tables that decide whether an e-mail address gets a notice. They hold only its hash."""

import peewee

from zmqchat.store.models.base import Table, no_names
from zmqchat.store.models.conversations import ConversationTable


class NoticeObstacleTable(Table):
    """A reason why an address gets no notices. It is not linked to a customer."""

    id = peewee.BigAutoField()
    address_hash = no_names(peewee.CharField(64))
    reason = no_names(peewee.CharField(32))  # a `NoticeObstacle`

    class Meta:
        indexes = ((("address_hash", "reason"), True),)


class NoticeClaimTable(Table):
    """The one conversation through which an address gets a notice."""

    id = peewee.BigAutoField()
    key_hash = no_names(peewee.CharField(64, unique=True))  # of the notice and the address
    conversation = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    at = peewee.BigIntegerField(index=True)
