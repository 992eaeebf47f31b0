"""Messages that are to be delivered later."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class ScheduledMessage(peewee.Model):
        id = peewee.BigAutoField()
        author = peewee.CharField(64)
        client_id = peewee.CharField(64)
        sender = peewee.CharField(64)
        receiver = peewee.CharField(64)
        agent = peewee.CharField(64, null=True)
        msg = peewee.TextField()
        file = peewee.CharField(32, null=True)
        due_at = peewee.BigIntegerField(index=True)
        is_held = peewee.BooleanField()
        node = peewee.BigIntegerField(null=True)

        class Meta:
            database = db
            table_name = "scheduled_message"
            indexes = ((("author", "client_id"), True), (("node", "due_at"), False))

    make_tables(db, ScheduledMessage)
