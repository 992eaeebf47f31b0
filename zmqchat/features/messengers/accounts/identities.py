"""Remembers which outside account each id stands for, also after the account is removed.

Addresses, message ids and read positions are valid only at one outside account. With the token of
another, new messages would be dropped as duplicates, and answers could reach the wrong person.
"""

import hashlib
import itertools
from collections.abc import Collection, Mapping

from zmqchat.config.sections.messengers import CHANNEL_PREFIX
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models.channels import ChannelAddressTable, ChannelPositionTable

DUPLICATE = "this account is already connected"
OTHER_ACCOUNT = "its conversations belong to another account; add this one with a new id"
_PREFIX = "messenger_identity_"


def identify(class_: type[Messenger], values: Mapping[str, str]) -> str:
    """Return the kind, followed by a hash if its accounts have an id at the service."""
    kind, outside_id = class_.kind.name, class_.identify(values)
    return f"{kind} {hashlib.sha256(outside_id.encode()).hexdigest()}" if outside_id else kind


def is_unique(identity: str) -> bool:
    return " " in identity


def read(database: Database) -> dict[str, str]:
    stored = key_values.with_prefix(database, _PREFIX)
    return {key.removeprefix(_PREFIX): identity for key, identity in stored.items()}


def choose_id(database: Database, kind: str, identity: str, in_use: Collection[str]) -> str:
    """Return a removed account's id, so that its conversations continue, or else an unused id."""
    known = read(database)
    former = [one for one in reversed(known) if known[one] == identity and is_unique(identity)]
    numbered = (f"{kind}-{number}" if number > 1 else kind for number in itertools.count(1))
    unused = (one for one in numbered if one not in known)
    return next(one for one in itertools.chain(former, unused) if one not in in_use)


def bind(database: Database, account_id: str, identity: str) -> bool:
    """Store the identity in a transaction; return False if the id was used for another."""
    stored = key_values.get(database, _PREFIX + account_id)
    if stored not in (None, identity) and any(
        table.select().where(table.channel == CHANNEL_PREFIX + account_id).exists(database)
        for table in (ChannelPositionTable, ChannelAddressTable)
    ):
        return False
    key_values.put(database, _PREFIX + account_id, identity)
    return True
