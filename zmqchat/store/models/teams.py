"""Tables for team membership and the access log. The teams themselves are stored as settings."""

import peewee

from zmqchat.store.models.base import Table, no_names


class TeamMemberTable(Table):
    """An agent's membership in a team."""

    id = peewee.BigAutoField()
    team = no_names(peewee.CharField(32))
    agent = peewee.CharField(64)
    is_lead = peewee.BooleanField(default=False)

    class Meta:
        indexes = ((("agent", "team"), True),)


class ReadLogTable(Table):
    """Records that an agent opened a conversation, searched or exported."""

    id = peewee.BigAutoField()
    at = peewee.BigIntegerField(index=True)
    agent = peewee.CharField(64, index=True)
    kind = no_names(peewee.CharField(16))
    conversation = peewee.CharField(64, null=True, index=True)  # the customer's name
    detail = no_names(peewee.CharField(255, null=True))
    token = no_names(peewee.CharField(64, null=True))  # the name of the agent's scoped token
