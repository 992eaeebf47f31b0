"""Tables for agents' devices, alert preferences and desk activity."""

import peewee

from zmqchat.store.models.accounts import UserTable
from zmqchat.store.models.base import Table, no_names


class DeviceTable(Table):
    """A browser in which a team member is signed in, with its web push subscription."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(32, unique=True))  # the public id; SQLite reuses row ids
    owner = peewee.ForeignKeyField(UserTable, on_delete="CASCADE")
    sign_in = no_names(peewee.CharField(64, unique=True))  # the id of the browser's session
    password_version = peewee.BigIntegerField()
    label = no_names(peewee.CharField(64, default=""))
    is_installed = peewee.BooleanField(default=False)
    language = no_names(peewee.CharField(32, default=""))
    created_at = peewee.BigIntegerField()
    used_at = peewee.BigIntegerField()
    expires_at = peewee.BigIntegerField()
    endpoint = no_names(peewee.TextField(null=True))
    p256dh = no_names(peewee.CharField(128, null=True))
    auth = no_names(peewee.CharField(32, null=True))


class AlertPreferenceTable(Table):
    """An agent's personal alert settings."""

    id = peewee.BigAutoField()
    owner = peewee.ForeignKeyField(UserTable, unique=True, on_delete="CASCADE")
    paused_until = peewee.BigIntegerField(null=True)
    quiet_hours = no_names(peewee.CharField(255, null=True))  # JSON
    email = peewee.BooleanField(default=True)
    language = no_names(peewee.CharField(32, default=""))


class LookingTable(Table):
    """An agent who is viewing the desk page, and the node that the page is connected to."""

    id = peewee.BigAutoField()
    node = peewee.BigIntegerField(index=True)
    agent = peewee.CharField(64)
    expires_at = peewee.BigIntegerField()
