"""Sign-ins that were ended before their tokens did."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: peewee.Database) -> None:  # noqa: ARG001 - the runner passes it
    class SignOut(peewee.Model):
        id = peewee.BigAutoField()
        sign_in = peewee.CharField(64, unique=True)
        at = peewee.BigIntegerField(index=True)

        class Meta:
            database = db
            table_name = "sign_out"

    make_tables(db, SignOut)
