"""The e-mail addresses that get no notices, and those that have got one."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Table(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            legacy_table_names = False

    class Conversation(Table):
        pass

    class NoticeObstacle(Table):
        address_hash = peewee.CharField(64)
        reason = peewee.CharField(32)

        class Meta:
            indexes = ((("address_hash", "reason"), True),)

    class NoticeClaim(Table):
        key_hash = peewee.CharField(64, unique=True)
        conversation = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        at = peewee.BigIntegerField(index=True)

    make_tables(db, NoticeObstacle, NoticeClaim)
