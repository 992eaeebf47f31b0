"""Counts the e-mails that each provider accepts, and stores its sending limit."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class AcceptedMail(peewee.Model):
        id = peewee.BigAutoField()
        provider = peewee.CharField(16)
        at = peewee.BigIntegerField(index=True)
        is_notice = peewee.BooleanField()

        class Meta:
            database = db
            table_name = "accepted_mail"

    class SendingLimit(peewee.Model):
        id = peewee.BigAutoField()
        provider = peewee.CharField(16, unique=True)
        reached_at = peewee.BigIntegerField(null=True)
        is_daily = peewee.BooleanField(null=True)
        accepted = peewee.BigIntegerField(null=True)
        notices_due_at = peewee.BigIntegerField(null=True)

        class Meta:
            database = db
            table_name = "sending_limit"

    make_tables(db, AcceptedMail, SendingLimit)
