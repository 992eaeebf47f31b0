"""The addresses, keys, read positions and reply routes of channels."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Table(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            legacy_table_names = False

    class ChannelAddress(Table):
        channel = peewee.CharField(32)
        address = peewee.CharField(255)
        customer = peewee.CharField(64, unique=True)
        is_verified = peewee.BooleanField()
        created_at = peewee.BigIntegerField()

        class Meta:
            indexes = ((("address", "channel"), True),)

    class ChannelKey(Table):
        key_hash = peewee.CharField(64, unique=True)

    class ChannelPosition(Table):
        channel = peewee.CharField(32, unique=True)
        position = peewee.TextField()

    class ReplyRoute(Table):
        customer = peewee.CharField(64)
        answer = peewee.CharField(32)
        seq = peewee.BigIntegerField()
        route = peewee.TextField()
        at = peewee.BigIntegerField(index=True)

        class Meta:
            indexes = ((("customer", "answer", "seq"), False),)

    make_tables(db, ChannelAddress, ChannelKey, ChannelPosition, ReplyRoute)
