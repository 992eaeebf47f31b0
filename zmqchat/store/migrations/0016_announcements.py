"""What is said to everybody who is connected."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Announcement(peewee.Model):
        id = peewee.BigAutoField()
        msg = peewee.TextField()
        audience = peewee.CharField(16)
        create_time = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "announcement"

    make_tables(db, Announcement)
