"""Tables that extend saved replies to help articles. The texts are in `desk`."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names


class ReplyDetailsTable(Table):
    """Everything about a saved reply except its texts."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(32, unique=True))
    details = free_text(peewee.TextField())  # JSON
    uses = peewee.BigIntegerField()


class ReplySectionTable(Table):
    """A section of the help centre."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(80, unique=True))
    titles = free_text(peewee.TextField())  # a JSON object, keyed by language tag
    position = peewee.BigIntegerField()
