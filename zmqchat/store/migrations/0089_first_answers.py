"""The attempts of first answers."""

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

    class FirstAnswer(Table):
        conversation = peewee.ForeignKeyField(Conversation, index=False, on_delete="CASCADE")
        question_seq = peewee.BigIntegerField()
        at = peewee.BigIntegerField(index=True)
        has_request = peewee.BooleanField(default=False)
        outcome = peewee.CharField(16)
        passage = peewee.CharField(64, null=True)
        answer_seq = peewee.BigIntegerField(null=True)
        check_at = peewee.BigIntegerField(null=True, index=True)

        class Meta:
            indexes = ((("conversation", "question_seq"), True),)

    make_tables(db, FirstAnswer)
