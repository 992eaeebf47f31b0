"""Links between the conversations of one person."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class PersonLink(peewee.Model):
        id = peewee.BigAutoField()
        customer = peewee.CharField(64)
        other = peewee.CharField(64, index=True)
        state = peewee.CharField(16)
        at = peewee.BigIntegerField()

        class Meta:
            database = db
            legacy_table_names = False
            indexes = ((("customer", "other"), True),)

    make_tables(db, PersonLink)
