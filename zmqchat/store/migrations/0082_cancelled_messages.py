"""The cancellations of scheduled messages, which a restore repeats."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class CancelledMessage(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(64, unique=True)
        at = peewee.BigIntegerField(index=True)

        class Meta:
            database = db
            table_name = "cancelled_message"
            legacy_table_names = False

    make_tables(db, CancelledMessage)
