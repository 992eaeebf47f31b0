"""Tables for topics and their labels."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names
from zmqchat.store.models.conversations import ConversationTable
from zmqchat.store.models.desk import CaseEntryTable


class LabelTable(Table):
    """A label that agents can add to topics."""

    id = peewee.BigAutoField()
    name = free_text(peewee.CharField(32))
    folded_name = no_names(peewee.CharField(96, unique=True))  # case folding can triple the length
    colour = peewee.SmallIntegerField()


class TopicTable(Table):
    """A stored topic. A topic that is still open may have no row yet; see `topics`."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable, index=False, on_delete="CASCADE")
    first_seq = peewee.BigIntegerField()
    started_at = peewee.BigIntegerField()
    ended_at = peewee.BigIntegerField(null=True, index=True)
    # The case entry that ended the topic.
    entry = peewee.ForeignKeyField(CaseEntryTable, null=True, on_delete="CASCADE")
    team = no_names(peewee.CharField(32, null=True))  # the conversation's team when the topic ended

    class Meta:
        indexes = (
            (("conversation", "first_seq"), True),
            (("conversation", "started_at", "first_seq"), False),
        )


class TopicLabelTable(Table):
    """A label of a topic."""

    id = peewee.BigAutoField()
    topic = peewee.ForeignKeyField(TopicTable, index=False, on_delete="CASCADE")
    label = peewee.ForeignKeyField(LabelTable, on_delete="CASCADE")

    class Meta:
        indexes = ((("topic", "label"), True),)
