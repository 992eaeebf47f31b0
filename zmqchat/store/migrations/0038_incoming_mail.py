"""Received e-mails, and their originals."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Table(peewee.Model):
        class Meta:
            database = db
            legacy_table_names = False

    class Message(Table):
        id = peewee.BigIntegerField(primary_key=True)

    class IncomingMail(Table):
        id = peewee.BigAutoField()
        key = peewee.CharField(32)
        key_hash = peewee.CharField(64, null=True)
        mailbox = peewee.CharField(32)
        customer = peewee.CharField(64, null=True)
        message = peewee.ForeignKeyField(Message, null=True, on_delete="CASCADE")
        seq = peewee.BigIntegerField(null=True)
        last_seq = peewee.BigIntegerField(null=True)
        aside_reason = peewee.CharField(16, null=True)
        address = peewee.CharField(255, index=True)
        at = peewee.BigIntegerField()
        expires_at = peewee.BigIntegerField(null=True, index=True)
        envelope = peewee.TextField()
        body = peewee.TextField()
        folded = peewee.TextField()

        class Meta:
            indexes = ((("customer", "seq"), False),)

    class MailChunk(Table):
        id = peewee.BigAutoField()
        mail = peewee.ForeignKeyField(IncomingMail, index=False, on_delete="CASCADE")
        number = peewee.BigIntegerField()
        data = peewee.BlobField()

        class Meta:
            indexes = ((("mail", "number"), True),)

    make_tables(db, IncomingMail, MailChunk)
