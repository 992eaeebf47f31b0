"""Passkeys, authenticator apps and recovery codes."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the table. Deletes cascade, so that an erasure by an older node is complete."""

    class User(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "user"

    class Factor(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(32, unique=True)
        owner = peewee.ForeignKeyField(User, on_delete="CASCADE")
        kind = peewee.CharField(16)
        verifier = peewee.TextField()
        counter = peewee.BigIntegerField()
        label = peewee.CharField(64)
        created_at = peewee.BigIntegerField()
        used_at = peewee.BigIntegerField(null=True)
        attempts = peewee.BigIntegerField()
        locked_until = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "factor"

    make_tables(db, Factor)
