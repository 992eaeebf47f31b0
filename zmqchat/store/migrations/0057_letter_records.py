"""One record for each letter, from its draft to its end."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class LongText(peewee.TextField):
        field_type = "TEXT" if isinstance(db, peewee.SqliteDatabase) else "MEDIUMTEXT"

    class Letter(peewee.Model):
        id = peewee.BigAutoField()
        author = peewee.CharField(64)
        client_id = peewee.CharField(64)
        agent = peewee.CharField(64)
        kind = peewee.CharField(16)
        conversation = peewee.CharField(64, null=True, index=True)
        state = peewee.CharField(16)
        version = peewee.CharField(80)
        content = LongText(null=True)
        started_at = peewee.BigIntegerField()
        updated_at = peewee.BigIntegerField(index=True)

        class Meta:
            database = db
            legacy_table_names = False
            indexes = ((("author", "client_id"), True), (("state", "author"), False))

    make_tables(db, Letter)
