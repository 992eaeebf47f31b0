"""Answers that agents give often."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class SavedReply(peewee.Model):
        id = peewee.BigAutoField()
        name = peewee.CharField(64, unique=True)
        en = peewee.TextField()
        zh = peewee.TextField()

        class Meta:
            database = db
            table_name = "saved_reply"

    make_tables(db, SavedReply)
