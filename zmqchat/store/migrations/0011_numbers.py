"""What a team's numbers are made of: waits that ended, and ratings by their time."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables

RATINGS = "case_entry_kind_create_time"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Add what is not there yet: on a server each statement is committed by itself."""
    if "waited_since" not in {column.name for column in db.get_columns("conversation")}:
        db.execute_sql("ALTER TABLE conversation ADD COLUMN waited_since BIGINT")
    if RATINGS not in {index.name for index in db.get_indexes("case_entry")}:
        db.execute_sql(f"CREATE INDEX {RATINGS} ON case_entry (kind, create_time)")
    deferrable = "INITIALLY DEFERRED" if isinstance(db, peewee.SqliteDatabase) else None

    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "conversation"

    class EndedWait(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, deferrable=deferrable)
        site = peewee.CharField(64)
        since = peewee.BigIntegerField()
        ended_at = peewee.BigIntegerField(index=True)
        agent = peewee.CharField(64, null=True, index=True)

        class Meta:
            database = db
            table_name = "ended_wait"

    make_tables(db, EndedWait)
