"""The e-mails that were sent from mailboxes."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Table(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            legacy_table_names = False

    class Conversation(Table):
        pass

    class SentMail(Table):
        reply_key = peewee.CharField(32, unique=True)
        conversation = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        mailbox = peewee.CharField(32)
        sender = peewee.CharField(255)
        recipient = peewee.CharField(255)
        copies = peewee.TextField()
        attempts = peewee.TextField()
        is_reply = peewee.BooleanField()
        is_automatic = peewee.BooleanField()
        at = peewee.BigIntegerField(index=True)

        class Meta:
            indexes = ((("recipient", "at"), False),)

    make_tables(db, SentMail)
