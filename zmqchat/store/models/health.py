"""Tables for the health of outside services and timed jobs. They hold no customer data."""

import peewee

from zmqchat.store.models.accounts import UserTable
from zmqchat.store.models.base import Table, no_names


class ServiceHealthTable(Table):
    """The latest results of one stage of one service; see `zmqchat.store.db.health`."""

    id = peewee.BigAutoField()
    kind = no_names(peewee.CharField(16))  # a `ServiceKind`
    item = no_names(peewee.CharField(255))  # identifies the service among those of its kind
    stage = no_names(peewee.CharField(16))  # a `Stage`
    # Identifies the settings that the results were obtained with.
    fingerprint = no_names(peewee.CharField(16))
    succeeded_at = peewee.BigIntegerField(null=True)
    duration_ms = peewee.BigIntegerField(null=True)  # of the last success
    slow_since = peewee.BigIntegerField(null=True)  # null if the last success was quick
    failed_at = peewee.BigIntegerField(null=True)
    failing_since = peewee.BigIntegerField(null=True)  # null if the last attempt succeeded
    cause = no_names(peewee.CharField(255))  # of the last failure
    cause_code = no_names(peewee.CharField(64, null=True))
    # Unused. The column stays, because the last release writes it.
    coded_at = peewee.BigIntegerField(null=True)

    class Meta:
        indexes = ((("kind", "item", "stage"), True),)


class ServiceNotificationTable(Table):
    """An admin's notification about a service that has a problem."""

    id = peewee.BigAutoField()
    owner = peewee.ForeignKeyField(UserTable, index=False, on_delete="CASCADE")
    kind = no_names(peewee.CharField(16))
    item = no_names(peewee.CharField(255))
    name = no_names(peewee.TextField())  # of the service
    at = peewee.BigIntegerField()
    read_at = peewee.BigIntegerField(null=True)
    resolved_at = peewee.BigIntegerField(null=True)

    class Meta:
        indexes = ((("owner", "kind", "item"), True),)
