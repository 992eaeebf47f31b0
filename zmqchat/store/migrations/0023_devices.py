"""Signed-in devices, alert preferences, and the agents who are looking at the desk."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the tables. Deletes cascade, so that an erasure by an older node is complete."""

    class User(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "user"

    class Device(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(32, unique=True)
        owner = peewee.ForeignKeyField(User, on_delete="CASCADE")
        sign_in = peewee.CharField(64, unique=True)
        password_version = peewee.BigIntegerField()
        label = peewee.CharField(64)
        is_installed = peewee.BooleanField()
        language = peewee.CharField(32)
        created_at = peewee.BigIntegerField()
        used_at = peewee.BigIntegerField()
        expires_at = peewee.BigIntegerField()
        endpoint = peewee.TextField(null=True)
        p256dh = peewee.CharField(128, null=True)
        auth = peewee.CharField(32, null=True)

        class Meta:
            database = db
            table_name = "device"

    class AlertPreference(peewee.Model):
        id = peewee.BigAutoField()
        owner = peewee.ForeignKeyField(User, unique=True, on_delete="CASCADE")
        paused_until = peewee.BigIntegerField(null=True)
        quiet_hours = peewee.CharField(255, null=True)
        email = peewee.BooleanField()
        language = peewee.CharField(32)

        class Meta:
            database = db
            table_name = "alert_preference"

    class Looking(peewee.Model):
        id = peewee.BigAutoField()
        node = peewee.BigIntegerField(index=True)
        agent = peewee.CharField(64)
        expires_at = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "looking"

    make_tables(db, Device, AlertPreference, Looking)
