"""Pointers to file contents in a bucket, and the list of its objects."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class FileObject(peewee.Model):
        id = peewee.BigAutoField()
        name = peewee.CharField(32, unique=True)
        bytes = peewee.BigIntegerField()
        created_at = peewee.BigIntegerField()
        unused_since = peewee.BigIntegerField(null=True)

        class Meta:
            database = db
            table_name = "file_object"
            legacy_table_names = False

    make_tables(db, FileObject)
    columns = {column.name for column in db.get_columns("file")}
    for name, length in (("object", 32), ("secret", 64)):
        if name not in columns:
            db.execute_sql(f"ALTER TABLE `file` ADD COLUMN `{name}` VARCHAR({length})")
    if "file_object_id" not in {index.name for index in db.get_indexes("file")}:
        db.execute_sql("CREATE INDEX file_object_id ON `file` (`object`, `id`)")
