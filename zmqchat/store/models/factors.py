"""The table of second factors."""

import peewee

from zmqchat.store.models.accounts import UserTable
from zmqchat.store.models.base import Table, no_names


class FactorTable(Table):
    """A team member's passkey, authenticator app or recovery code; see `factors.Factor`."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(32, unique=True))
    owner = peewee.ForeignKeyField(UserTable, on_delete="CASCADE")
    kind = no_names(peewee.CharField(16))
    verifier = no_names(peewee.TextField())
    counter = peewee.BigIntegerField()
    label = no_names(peewee.CharField(64))
    created_at = peewee.BigIntegerField()
    used_at = peewee.BigIntegerField(null=True)
    attempts = peewee.BigIntegerField(default=0)  # codes entered since the last correct one
    locked_until = peewee.BigIntegerField(default=0)
