"""Tables for single sign-on."""

import peewee

from zmqchat.store.models.accounts import UserTable
from zmqchat.store.models.base import Table, no_names


class SsoSessionTable(Table):
    """A browser session that stays valid only while the identity provider keeps confirming it."""

    id = peewee.BigAutoField()
    owner = peewee.ForeignKeyField(UserTable, on_delete="CASCADE")
    sign_in = no_names(peewee.CharField(64, unique=True))  # our own session id
    sid = no_names(peewee.CharField(255))  # the provider's session id, or ""
    refresh_token = no_names(peewee.TextField())  # encrypted; "" if the provider issued none
    group_names = no_names(peewee.TextField())  # JSON
    confirmed_at = peewee.BigIntegerField()
    check_at = peewee.BigIntegerField()  # when to ask the provider again


class SsoNonceTable(Table):
    """The hash of a used OAuth ``state`` value, logout token or ticket, to prevent replays."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(64, unique=True))
    expires_at = peewee.BigIntegerField()
