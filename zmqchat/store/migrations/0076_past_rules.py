"""The earlier targets and opening hours. A node adds the first rows: they depend on nodes.yaml."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class PastRules(peewee.Model):
        id = peewee.BigAutoField()
        since = peewee.BigIntegerField()
        value = peewee.TextField()

        class Meta:
            database = db
            table_name = "past_rules"
            legacy_table_names = False

    make_tables(db, PastRules)
