"""Accounts, what was done with them, and who was erased."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: peewee.Database) -> None:  # noqa: ARG001 - the runner passes it
    class User(peewee.Model):
        id = peewee.BigAutoField()
        name = peewee.CharField(64, unique=True)
        role = peewee.CharField(16)
        display_name = peewee.CharField(64)
        password_hash = peewee.CharField(255, null=True)
        password_version = peewee.BigIntegerField(default=0)
        link_hash = peewee.CharField(64, null=True, index=True)
        link_expires_at = peewee.BigIntegerField(null=True)
        disabled_at = peewee.BigIntegerField(null=True)
        changed_at = peewee.BigIntegerField(index=True)
        created_at = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "user"

    class AuditNote(peewee.Model):
        id = peewee.BigAutoField()
        at = peewee.BigIntegerField(index=True)
        node = peewee.CharField(64)
        action = peewee.CharField(32)
        actor = peewee.CharField(64)
        subject = peewee.CharField(64, null=True, index=True)
        address = peewee.CharField(64, null=True)
        detail = peewee.CharField(255, null=True)

        class Meta:
            database = db
            table_name = "audit"

    class Erasure(peewee.Model):
        id = peewee.BigAutoField()
        name_hash = peewee.CharField(64, unique=True)
        erased_at = peewee.BigIntegerField(index=True)

        class Meta:
            database = db
            table_name = "erasure"

    make_tables(db, User, AuditNote, Erasure)
