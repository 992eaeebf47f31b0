"""Details of saved replies, and the sections of the help centre."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class ReplyDetails(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(32, unique=True)
        details = peewee.TextField()
        uses = peewee.BigIntegerField()

        class Meta:
            database = db
            legacy_table_names = False

    class ReplySection(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(80, unique=True)
        titles = peewee.TextField()
        position = peewee.BigIntegerField()

        class Meta:
            database = db
            legacy_table_names = False

    make_tables(db, ReplyDetails, ReplySection)
