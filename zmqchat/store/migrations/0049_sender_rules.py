"""The sender rules of mailboxes, and how far each agent has seen the set-aside list."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Table(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            legacy_table_names = False

    class SenderRule(Table):
        mailbox = peewee.CharField(32, index=True)
        sender = peewee.CharField(255)
        action = peewee.CharField(16)
        is_spam = peewee.BooleanField()
        at = peewee.BigIntegerField()

        class Meta:
            indexes = ((("sender", "mailbox"), True),)

    class SetAsideMark(Table):
        agent = peewee.CharField(64, unique=True)
        seen_until = peewee.BigIntegerField()

    make_tables(db, SenderRule, SetAsideMark)
