"""Tables for the sending limits of mail providers. They hold no customer data."""

import peewee

from zmqchat.store.models.base import Table, no_names


class AcceptedMailTable(Table):
    """An e-mail that a provider has accepted. It counts for a day."""

    id = peewee.BigAutoField()
    provider = no_names(peewee.CharField(16))  # see `MailServer.provider`
    at = peewee.BigIntegerField(index=True)  # when its submission began
    is_notice = peewee.BooleanField()


class SendingLimitTable(Table):
    """What a provider's refusals mean for notices; see `sending_limits`."""

    id = peewee.BigAutoField()
    provider = no_names(peewee.CharField(16, unique=True))
    reached_at = peewee.BigIntegerField(null=True)  # null if no limit is known
    is_daily = peewee.BooleanField(null=True)
    accepted = peewee.BigIntegerField(null=True)  # e-mails in the day before that time
    notices_due_at = peewee.BigIntegerField(null=True)  # until then, personal mail awaits a retry
