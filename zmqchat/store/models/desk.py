"""Tables for the support desk: case history, customer details, saved replies and announcements."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names
from zmqchat.store.models.conversations import (
    ConversationTable,
)


class EndedWaitTable(Table):
    """A past period in which a customer was waiting for an answer."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable)
    site = no_names(peewee.CharField(64))  # "" if none is known
    since = peewee.BigIntegerField()
    ended_at = peewee.BigIntegerField(index=True)
    agent = peewee.CharField(64, null=True, index=True)  # who answered; null if unanswered
    reason = no_names(peewee.CharField(16, null=True))  # a `WaitEnd`; null in old rows
    # The conversation's team when the wait ended. It selects the target; null in old rows.
    team = no_names(peewee.CharField(32, null=True))


class WaitMarkTable(Table):
    """A `case_state.WaitMark`."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    kind = no_names(peewee.CharField(16))
    since = peewee.BigIntegerField()
    at = peewee.BigIntegerField()
    start = peewee.BigIntegerField()

    class Meta:
        indexes = ((("since", "conversation"), False),)


class CaseEntryTable(Table):
    """An entry in a conversation's history: an agent's action, an internal note or a rating."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable)
    kind = no_names(peewee.CharField(16))
    author = peewee.CharField(64, index=True)
    agent = no_names(peewee.CharField(64))  # the author's display name
    # The agent that the case was assigned to, or for a rating, the agent who was rated.
    assignee = peewee.CharField(64, null=True, index=True, column_name="given_to")
    msg = free_text(peewee.TextField())
    client_id = no_names(peewee.CharField(64, null=True))
    create_time = peewee.BigIntegerField(index=True)
    team = no_names(peewee.CharField(32, null=True))  # the team that the case was assigned to
    reason = no_names(peewee.CharField(16, null=True))  # set for automatic changes
    # Holds those of `ADDED_REASONS`. An entry's reason is in this column or in ``reason``.
    added_reason = no_names(peewee.CharField(16, null=True))
    by_program = peewee.BooleanField(null=True)  # true for a personal token's note, otherwise null
    # The sequence number of the last message before this entry.
    seq = peewee.BigIntegerField(null=True)

    class Meta:
        indexes = (
            (("kind", "create_time"), False),
            (("kind", "seq"), False),
            (("added_reason", "conversation"), False),
            (("create_time", "conversation"), False),
        )


class CaseReferenceTable(Table):
    """The other conversation that a case entry points to."""

    id = peewee.BigAutoField()
    entry = peewee.ForeignKeyField(CaseEntryTable, on_delete="CASCADE")
    other = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    # The duplicate's or the redirected messages, in the conversation that they arrived in; or 0.
    first_seq = peewee.BigIntegerField()
    last_seq = peewee.BigIntegerField()
    # While the case has this version, Undo sets its ``waiting_since`` back to ``undo_since``.
    undo_version = peewee.BigIntegerField(null=True)
    undo_since = peewee.BigIntegerField(null=True)


class CustomerDetailsTable(Table):
    """Customer details: a `customer_profile.Details` in JSON."""

    id = peewee.BigAutoField()
    customer = peewee.CharField(64, unique=True)
    # The column keeps its legacy name.
    details_json = free_text(peewee.TextField(column_name="told"))
    changed_at = peewee.BigIntegerField(index=True)
    edits = free_text(peewee.TextField(null=True))  # `Edits` in JSON


class SavedReplyTable(Table):
    """Copies of replies' English and Chinese texts, which only earlier releases write."""

    id = peewee.BigAutoField()
    name = free_text(peewee.CharField(64, unique=True))
    en = free_text(peewee.TextField())
    zh = free_text(peewee.TextField())


class AnnouncementTable(Table):
    """An announcement to connected users."""

    id = peewee.BigAutoField()
    msg = free_text(peewee.TextField())
    audience = no_names(peewee.CharField(16))  # a `client_events.Recipients` value
    create_time = peewee.BigIntegerField()


class ReplyTranslationTable(Table):
    """The texts of a saved reply in all of its languages; see `replies`."""

    id = peewee.BigAutoField()
    name = no_names(peewee.CharField(64, unique=True))
    texts = free_text(peewee.TextField())  # a JSON object, keyed by language tag
