"""Single sign-on: linked identities, their sessions, and used nonces."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Add columns and tables. Deletes cascade, so that an erasure by an older node is complete."""
    existing = {column.name for column in db.get_columns("user")}
    for name in ("sso_issuer", "sso_subject"):
        if name not in existing:
            db.execute_sql(f"ALTER TABLE user ADD COLUMN {name} VARCHAR(255)")

    class User(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "user"

    class SsoSession(peewee.Model):
        id = peewee.BigAutoField()
        owner = peewee.ForeignKeyField(User, on_delete="CASCADE")
        sign_in = peewee.CharField(64, unique=True)
        sid = peewee.CharField(255)
        refresh_token = peewee.TextField()
        group_names = peewee.TextField()
        confirmed_at = peewee.BigIntegerField()
        check_at = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "sso_session"

    class SsoNonce(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(64, unique=True)
        expires_at = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "sso_nonce"

    make_tables(db, SsoSession, SsoNonce)
