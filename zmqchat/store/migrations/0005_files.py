"""Files that are sent with messages, kept in parts, so that every node can serve them."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Make the tables, and the column by which a message has a file."""
    deferrable = "INITIALLY DEFERRED" if isinstance(db, peewee.SqliteDatabase) else None

    class File(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(32, unique=True)
        conversation = peewee.CharField(64, index=True)
        uploader = peewee.CharField(64, index=True)
        name = peewee.CharField(255)
        type = peewee.CharField(128)
        bytes = peewee.BigIntegerField(null=True)
        created_at = peewee.BigIntegerField()
        message = peewee.BigIntegerField(null=True, index=True)

        class Meta:
            database = db
            table_name = "file"

    class FileChunk(peewee.Model):
        id = peewee.BigAutoField()
        file = peewee.ForeignKeyField(File, index=False, deferrable=deferrable)
        number = peewee.BigIntegerField()
        data = peewee.BlobField()

        class Meta:
            database = db
            table_name = "file_chunk"
            indexes = ((("file", "number"), True),)

    make_tables(db, File, FileChunk)
    if not any(column.name == "file" for column in db.get_columns("message")):
        kind = "TEXT" if isinstance(db, peewee.SqliteDatabase) else "MEDIUMTEXT"
        db.execute_sql(f"ALTER TABLE message ADD COLUMN file {kind}")
