"""What the desk knows of a conversation: whether it is done, who waits, whose it is, and notes."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables

_COLUMNS = {
    "is_done": "SMALLINT NOT NULL DEFAULT 0",
    "waiting_since": "BIGINT",
    "assignee": "VARCHAR(64)",
    "case_version": "BIGINT NOT NULL DEFAULT 0",
    "entries": "BIGINT NOT NULL DEFAULT 0",
}
_INDEXES = {
    "conversation_waiting_since": "waiting_since",
    "conversation_assignee": "assignee, is_done, updated_at",
}


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Add what is not there yet: on a server each statement is committed by itself."""
    there = {column.name for column in db.get_columns("conversation")}
    for name, kind in _COLUMNS.items():
        if name not in there:
            db.execute_sql(f"ALTER TABLE conversation ADD COLUMN {name} {kind}")
    indexes = {index.name for index in db.get_indexes("conversation")}
    for name, columns in _INDEXES.items():
        if name not in indexes:
            db.execute_sql(f"CREATE INDEX {name} ON conversation ({columns})")
    _make_entries(db)


def _make_entries(db: Any) -> None:
    deferrable = "INITIALLY DEFERRED" if isinstance(db, peewee.SqliteDatabase) else None

    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "conversation"

    class CaseEntry(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, deferrable=deferrable)
        kind = peewee.CharField(16)
        author = peewee.CharField(64, index=True)
        agent = peewee.CharField(64)
        given_to = peewee.CharField(64, null=True, index=True)
        msg = peewee.TextField()
        client_id = peewee.CharField(64, null=True)
        create_time = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "case_entry"

    make_tables(db, CaseEntry)
