"""Notifications, the steps and throttles of alerts, and the targets of queued events."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the tables. Deletes cascade, so that older nodes can still erase people."""
    is_sqlite = isinstance(db, peewee.SqliteDatabase)
    never_reused: Any = [peewee.SQL("AUTOINCREMENT")] if is_sqlite else None

    class User(peewee.Model):
        name = peewee.CharField(64, unique=True)

    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

    class Notification(peewee.Model):
        id = peewee.BigAutoField(constraints=never_reused)
        agent = peewee.ForeignKeyField(User, User.name, null=True, index=False, on_delete="CASCADE")
        kind = peewee.CharField(16)
        conversation = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        about = peewee.BigIntegerField(null=True)
        author = peewee.ForeignKeyField(User, User.name, null=True, on_delete="CASCADE")
        text = peewee.TextField()
        at = peewee.BigIntegerField(index=True)
        read_at = peewee.BigIntegerField(null=True)

        class Meta:
            database = db
            table_name = "notification"
            indexes = ((("agent", "read_at", "kind"), False),)

    class AlertStep(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, index=False, on_delete="CASCADE")
        waiting_since = peewee.BigIntegerField()
        step = peewee.CharField(16)
        at = peewee.BigIntegerField(index=True)

        class Meta:
            database = db
            table_name = "alert_step"
            indexes = ((("conversation", "waiting_since", "step"), True),)

    class AlertThrottle(peewee.Model):
        id = peewee.BigAutoField()
        medium = peewee.CharField(16)
        agent = peewee.ForeignKeyField(User, User.name, null=True, on_delete="CASCADE")
        target = peewee.CharField(64)
        at = peewee.BigIntegerField()
        conversation = peewee.BigIntegerField(null=True)

        class Meta:
            database = db
            table_name = "alert_throttle"

    make_tables(db, Notification, AlertStep, AlertThrottle)
    if "target" not in {column.name for column in db.get_columns("event")}:
        db.execute_sql("ALTER TABLE event ADD COLUMN target VARCHAR(64)")
