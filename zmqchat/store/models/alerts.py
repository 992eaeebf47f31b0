"""Tables for notifications and alerts. Their rows are deleted with the account or conversation."""

import peewee

from zmqchat.store.models.accounts import UserTable
from zmqchat.store.models.base import Table, no_names
from zmqchat.store.models.conversations import ConversationTable


class NotificationTable(Table):
    """A notification for an agent, or for the team if ``agent`` is null."""

    id = peewee.BigAutoField()  # never reused
    agent = peewee.ForeignKeyField(
        UserTable, UserTable.name, null=True, index=False, on_delete="CASCADE"
    )
    kind = no_names(peewee.CharField(16))  # a `NotificationKind`
    conversation = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    about = peewee.BigIntegerField(null=True)  # a case entry id or a time, depending on ``kind``
    author = peewee.ForeignKeyField(UserTable, UserTable.name, null=True, on_delete="CASCADE")
    text = no_names(peewee.TextField())
    at = peewee.BigIntegerField(index=True)
    read_at = peewee.BigIntegerField(null=True)

    class Meta:
        indexes = ((("agent", "read_at", "kind"), False),)


class AlertStepTable(Table):
    """An escalation step that has already been triggered for a waiting customer."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable, index=False, on_delete="CASCADE")
    waiting_since = peewee.BigIntegerField()  # see `UnattendedCase.since_ms`
    step = no_names(peewee.CharField(16))
    at = peewee.BigIntegerField(index=True)

    class Meta:
        indexes = ((("conversation", "waiting_since", "step"), True),)


class AlertThrottleTable(Table):
    """The latest alert sent to an agent, team address or group chat, for rate limiting."""

    id = peewee.BigAutoField()
    medium = no_names(peewee.CharField(16))  # a `Medium`
    agent = peewee.ForeignKeyField(UserTable, UserTable.name, null=True, on_delete="CASCADE")
    target = no_names(peewee.CharField(64))  # the id of a team or group chat
    at = peewee.BigIntegerField()
    conversation = peewee.BigIntegerField(null=True)  # null if the alert listed several customers
