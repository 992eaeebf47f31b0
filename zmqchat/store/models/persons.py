"""The table of `zmqchat.features.persons`."""

import peewee

from zmqchat.store.models.base import Table, no_names


class PersonLinkTable(Table):
    """Whether two conversations belong to one person. ``customer`` sorts before ``other``.

    It holds names: a foreign key would lock the other conversation in a message's transaction.
    """

    id = peewee.BigAutoField()
    customer = peewee.CharField(64)
    other = peewee.CharField(64, index=True)
    state = no_names(peewee.CharField(16))  # a `PairState`
    at = peewee.BigIntegerField()

    class Meta:
        indexes = ((("customer", "other"), True),)
