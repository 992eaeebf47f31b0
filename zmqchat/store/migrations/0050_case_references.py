"""Case entries that point to another conversation, and the time from which each thread waits."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "conversation"

    class CaseEntry(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "case_entry"

    class CaseReference(peewee.Model):
        id = peewee.BigAutoField()
        entry = peewee.ForeignKeyField(CaseEntry, on_delete="CASCADE")
        other = peewee.ForeignKeyField(Conversation, on_delete="CASCADE")
        first_seq = peewee.BigIntegerField()
        last_seq = peewee.BigIntegerField()
        undo_version = peewee.BigIntegerField(null=True)
        undo_since = peewee.BigIntegerField(null=True)

        class Meta:
            database = db
            table_name = "case_reference"
            legacy_table_names = False

    make_tables(db, CaseReference)
    (last_mail_at,) = db.execute_sql("SELECT MAX(at) FROM reply_route WHERE answer = ''").fetchone()
    if last_mail_at is not None:
        setting = peewee.Table("setting", ("key", "value")).bind(db)
        row = setting.insert(key="threads_wait_after", value=str(last_mail_at))
        row.on_conflict_ignore().execute()
