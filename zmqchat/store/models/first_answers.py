"""The table in which first answers record what became of each question."""

import enum

import peewee

from zmqchat.store.models.base import Table, no_names
from zmqchat.store.models.conversations import ConversationTable


class Outcome(enum.StrEnum):
    """What became of an attempt. After the last four, first answers stay silent in its topic."""

    PENDING = "pending"
    REPLACED = "replaced"  # the conversation has changed meanwhile
    SENT = "sent"
    READ = "read"
    UNREAD = "unread"
    NONE = "none"  # the model found no fitting passage
    LEFT = "left"  # to a person, by a rule or a limit
    ERROR = "error"


class FirstAnswerTable(Table):
    """An attempt to answer a customer's open messages, up to ``question_seq``."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable, index=False, on_delete="CASCADE")
    question_seq = peewee.BigIntegerField()
    at = peewee.BigIntegerField(index=True)
    has_request = peewee.BooleanField(default=False)  # it counts towards the limits
    outcome = no_names(peewee.CharField(16))  # an `Outcome`
    passage = no_names(peewee.CharField(64, null=True))  # the key of the one that was sent
    answer_seq = peewee.BigIntegerField(null=True)
    check_at = peewee.BigIntegerField(null=True, index=True)  # null once nothing more can happen

    class Meta:
        indexes = ((("conversation", "question_seq"), True),)
