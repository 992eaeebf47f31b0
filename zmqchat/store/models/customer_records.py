"""The table of `zmqchat.features.customer_records`."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names


class CustomerRecordTable(Table):
    """Belongs to either ``customer`` or ``address``; the other is "".

    An emptied row stays until it expires, so that a repeated import cannot restore its content.
    """

    id = peewee.BigAutoField()
    customer = peewee.CharField(64)
    address = no_names(peewee.CharField(255))
    note = free_text(peewee.TextField(default=""))
    author = peewee.CharField(64, null=True, index=True)  # of the note
    noted_at = peewee.BigIntegerField(null=True)
    fields_json = free_text(peewee.TextField(default="{}"))
    changed_at = peewee.BigIntegerField(index=True)

    class Meta:
        indexes = ((("customer", "address"), True),)
