"""Tables for received e-mail; see `zmqchat.features.email.intake`."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names
from zmqchat.store.models.conversations import MessageTable

KEPT_DAYS = 30  # for mail that was set aside
KEPT_MS = KEPT_DAYS * 24 * 3600 * 1000


class IncomingMailTable(Table):
    """A mail that became messages, was set aside, or, with neither, is still being stored."""

    id = peewee.BigAutoField()
    # Random, because SQLite reuses the ids of deleted rows.
    key = no_names(peewee.CharField(32, index=True))
    # Its row in ``channel_key``. A restore takes a key without a mail for that of an erased one.
    key_hash = no_names(peewee.CharField(64, null=True))
    mailbox = no_names(peewee.CharField(32))
    # Its conversation. For a mail that was set aside, the conversation that it responds to.
    customer = peewee.CharField(64, null=True)
    message = peewee.ForeignKeyField(MessageTable, null=True, on_delete="CASCADE")  # the first one
    seq = peewee.BigIntegerField(null=True)
    last_seq = peewee.BigIntegerField(null=True)
    aside_reason = no_names(peewee.CharField(16, null=True))
    # The sender; for a bounce, the failed recipient.
    address = no_names(peewee.CharField(255, index=True))
    at = peewee.BigIntegerField()
    # Null if it has messages. See also `zmqchat.store.accounts.missed_mail`.
    expires_at = peewee.BigIntegerField(null=True, index=True)
    envelope = free_text(peewee.TextField())  # an `Envelope` in JSON
    body = free_text(peewee.TextField())
    folded = free_text(peewee.TextField())
    id_hash = no_names(peewee.CharField(32, null=True, index=True))  # of its Message-ID
    # See `zmqchat.features.email.intake.quota`.
    sender_hash = peewee.BigIntegerField(null=True)
    writer_hash = peewee.BigIntegerField(null=True)
    quota_bytes = peewee.BigIntegerField(null=True)

    class Meta:
        indexes = (
            (("customer", "seq"), False),
            (("sender_hash", "at", "writer_hash", "quota_bytes"), False),
        )


class MailChunkTable(Table):
    """A chunk of a mail's original."""

    id = peewee.BigAutoField()
    mail = peewee.ForeignKeyField(IncomingMailTable, index=False, on_delete="CASCADE")
    # Zero-based. A packed chunk has ``~number``, which tells it from a plain one.
    number = peewee.BigIntegerField()
    data = peewee.BlobField()

    class Meta:
        indexes = ((("mail", "number"), True),)


class SenderRuleTable(Table):
    """What a mailbox does with mail from an address or a domain."""

    id = peewee.BigAutoField()
    mailbox = no_names(peewee.CharField(32, index=True))
    sender = no_names(peewee.CharField(255))  # an address, or a domain with a leading @
    action = no_names(peewee.CharField(16))
    is_spam = peewee.BooleanField()  # added by marking a conversation as spam
    at = peewee.BigIntegerField()

    class Meta:
        indexes = ((("sender", "mailbox"), True),)


class SetAsideMarkTable(Table):
    """How far an agent has seen the mails that were set aside."""

    id = peewee.BigAutoField()
    agent = peewee.CharField(64, unique=True)
    seen_until = peewee.BigIntegerField()  # a time, because SQLite reuses ids
