"""The health record of each outside service, and the admins' notifications about it."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class ServiceHealth(peewee.Model):
        id = peewee.BigAutoField()
        kind = peewee.CharField(16)
        item = peewee.CharField(255)
        stage = peewee.CharField(16)
        fingerprint = peewee.CharField(16)
        succeeded_at = peewee.BigIntegerField(null=True)
        duration_ms = peewee.BigIntegerField(null=True)
        slow_since = peewee.BigIntegerField(null=True)
        failed_at = peewee.BigIntegerField(null=True)
        failing_since = peewee.BigIntegerField(null=True)
        cause = peewee.CharField(255)

        class Meta:
            database = db
            table_name = "service_health"
            legacy_table_names = False
            indexes = ((("kind", "item", "stage"), True),)

    class User(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "user"

    class ServiceNotification(peewee.Model):
        id = peewee.BigAutoField()
        owner = peewee.ForeignKeyField(User, index=False, on_delete="CASCADE")
        kind = peewee.CharField(16)
        item = peewee.CharField(255)
        name = peewee.TextField()
        at = peewee.BigIntegerField()
        read_at = peewee.BigIntegerField(null=True)
        resolved_at = peewee.BigIntegerField(null=True)

        class Meta:
            database = db
            table_name = "service_notification"
            legacy_table_names = False
            indexes = ((("owner", "kind", "item"), True),)

    make_tables(db, ServiceHealth, ServiceNotification)
