"""Topics, labels and snoozing."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables

_COLUMNS = (
    ("conversation", "labels", "VARCHAR(255)"),
    ("conversation", "is_topic_ended", "SMALLINT NOT NULL DEFAULT 0"),
    ("conversation", "snoozed_at", "BIGINT"),
    ("conversation", "snoozed_until", "BIGINT"),
    ("conversation", "reminder", "TEXT"),
    ("conversation", "back_since", "BIGINT"),
    ("case_entry", "seq", "BIGINT"),
)
_INDEXES = (
    ("conversation", ("snoozed_at",)),
    ("case_entry", ("kind", "seq")),
)


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the tables. Deletes cascade, so that older nodes can still purge and erase."""
    is_sqlite = isinstance(db, peewee.SqliteDatabase)
    never_reused: Any = [peewee.SQL("AUTOINCREMENT")] if is_sqlite else None

    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

    class CaseEntry(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            table_name = "case_entry"

    class Label(peewee.Model):
        id = peewee.BigAutoField(constraints=never_reused)
        name = peewee.CharField(32)
        folded_name = peewee.CharField(96, unique=True)
        colour = peewee.SmallIntegerField()

        class Meta:
            database = db
            table_name = "label"

    class Topic(peewee.Model):
        id = peewee.BigAutoField()
        conversation = peewee.ForeignKeyField(Conversation, index=False, on_delete="CASCADE")
        first_seq = peewee.BigIntegerField()
        started_at = peewee.BigIntegerField()
        ended_at = peewee.BigIntegerField(null=True, index=True)
        entry = peewee.ForeignKeyField(CaseEntry, null=True, on_delete="CASCADE")
        team = peewee.CharField(32, null=True)

        class Meta:
            database = db
            table_name = "topic"
            indexes = ((("conversation", "first_seq"), True),)

    class TopicLabel(peewee.Model):
        id = peewee.BigAutoField()
        topic = peewee.ForeignKeyField(Topic, index=False, on_delete="CASCADE")
        label = peewee.ForeignKeyField(Label, on_delete="CASCADE")

        class Meta:
            database = db
            table_name = "topic_label"
            indexes = ((("topic", "label"), True),)

    make_tables(db, Label, Topic, TopicLabel)
    for table, name, kind in _COLUMNS:
        if name not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN {name} {kind}")
    for table, columns in _INDEXES:
        name = "_".join((table, *columns))
        if name not in {index.name for index in db.get_indexes(table)}:
            db.execute_sql(f"CREATE INDEX {name} ON {table} ({', '.join(columns)})")
