"""Tokens with scopes, and their names in the audit log and the read log."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class User(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "user"

    class ScopedToken(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(32, unique=True)
        owner = peewee.ForeignKeyField(User, on_delete="CASCADE")
        password_version = peewee.BigIntegerField()
        name = peewee.CharField(64)
        scopes = peewee.CharField(255)
        created_at = peewee.BigIntegerField()
        expires_at = peewee.BigIntegerField(null=True)
        used_at = peewee.BigIntegerField(null=True)

        class Meta:
            database = db
            table_name = "scoped_token"
            legacy_table_names = False

    make_tables(db, ScopedToken)
    for table in ("audit", "read_log"):
        if "token" not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN token VARCHAR(64)")
