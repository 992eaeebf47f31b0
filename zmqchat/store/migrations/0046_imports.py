"""What imports have stored, and the state of the last run."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Base(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            legacy_table_names = False

    class ImportOrigin(Base):
        origin_hash = peewee.CharField(64, unique=True)
        name = peewee.CharField(64, index=True)
        is_erased = peewee.BooleanField()
        case_version = peewee.BigIntegerField()

    class ImportKey(Base):
        origin = peewee.BigIntegerField()
        key_hash = peewee.BigIntegerField()
        number = peewee.BigIntegerField()

        class Meta:
            indexes = ((("origin", "key_hash"), True),)

    class ImportRun(Base):
        holder = peewee.CharField(64)
        process = peewee.CharField(128)
        renewed_at = peewee.BigIntegerField()
        state = peewee.CharField(16)
        summary = peewee.TextField()
        details = peewee.TextField(null=True)

    make_tables(db, ImportOrigin, ImportKey, ImportRun)
    if "imported_seq" not in {column.name for column in db.get_columns("conversation")}:
        db.execute_sql("ALTER TABLE conversation ADD COLUMN imported_seq BIGINT NOT NULL DEFAULT 0")
