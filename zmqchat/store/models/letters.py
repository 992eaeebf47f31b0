"""The table of the e-mails that agents write."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names


class LetterTable(Table):
    """A letter, from its first save. The row outlives its content, to stop late requests."""

    id = peewee.BigAutoField()
    author = peewee.CharField(64)
    client_id = no_names(peewee.CharField(64))  # also of its scheduled row and its first message
    agent = no_names(peewee.CharField(64, default=""))  # the display name; "" hides a draft
    kind = no_names(peewee.CharField(16, default=""))
    conversation = peewee.CharField(64, null=True, index=True)  # the answered or forwarded one
    state = no_names(peewee.CharField(16))
    version = no_names(peewee.CharField(80))
    content = free_text(peewee.TextField(null=True))  # JSON; null unless it is a draft or held
    started_at = peewee.BigIntegerField()
    updated_at = peewee.BigIntegerField(index=True)

    class Meta:
        indexes = ((("author", "client_id"), True), (("state", "author"), False))
