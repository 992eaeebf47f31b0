"""Tables that let an import add only what is new."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names

# The origins of keys that belong to no customer.
SHARED_ORIGIN = 0
ERASED_ADDRESS_ORIGIN = -1


class ImportOriginTable(Table):
    """A person in another system, and their account here."""

    id = peewee.BigAutoField()
    origin_hash = no_names(peewee.CharField(64, unique=True))
    name = peewee.CharField(64, index=True)  # a pseudonym after an erasure
    is_erased = peewee.BooleanField()
    case_version = peewee.BigIntegerField()  # equals the case's until that is changed here


class ImportKeyTable(Table):
    """The hash of an imported record's id. It outlasts retention, so the record never returns."""

    id = peewee.BigAutoField()
    origin = peewee.BigIntegerField()
    key_hash = peewee.BigIntegerField()
    # A message's seq, a label's id, a mark's origin, an erasure's time, or 0.
    number = peewee.BigIntegerField()

    class Meta:
        indexes = ((("origin", "key_hash"), True),)


class ImportRunTable(Table):
    """The running or last import."""

    id = peewee.BigAutoField()
    holder = no_names(peewee.CharField(64))
    process = no_names(peewee.CharField(128))
    renewed_at = peewee.BigIntegerField()
    state = no_names(peewee.CharField(16))
    summary = no_names(peewee.TextField())
    details = free_text(peewee.TextField(null=True))
