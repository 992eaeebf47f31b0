"""A *lane* holds customers whose names differ only in their individual part.

They share a channel and a site, and so their general targets and opening hours.
"""

import re
from typing import Any

import peewee

from zmqchat.protocol.names import VISITOR_PREFIX
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import ConversationTable

_ACCOUNTS = ""  # the lane of names without a site or a channel
_VISITOR = re.compile(rf"({VISITOR_PREFIX}(?:[a-z]+-)?)[0-9a-f]{{16}}(@[\w.-]+|)")
_SITE_USER = re.compile(r"[\w.-]+:")
_GLOB_TO_LIKE = str.maketrans({"?": "_", "*": "%", "_": r"\_"})


def get_lane(customer: str) -> str | None:
    """Return a customer's lane as a glob pattern, or None for a name of an unusual form.

    >>> get_lane("v-email-0123456789abcdef@shop"), get_lane("shop:42")
    ('v-email-????????????????@shop', 'shop:*')
    """
    if match := _VISITOR.fullmatch(customer):
        return f"{match[1]}{'?' * 16}{match[2]}"
    if match := _SITE_USER.match(customer):
        return f"{match[0]}*"
    return None if ":" in customer or customer.startswith(VISITOR_PREFIX) else _ACCOUNTS


def is_in_lane(database: Database, lane: str) -> Any:
    """Return a condition on `ConversationTable`. Patterns are cheaper than string functions."""
    if lane == _ACCOUNTS:
        return ~(is_in_lane(database, f"{VISITOR_PREFIX}*") | is_in_lane(database, "*:*"))
    is_sqlite = isinstance(database, peewee.SqliteDatabase)
    # Peewee writes this operator as GLOB or LIKE BINARY.
    return ConversationTable.customer % (lane if is_sqlite else lane.translate(_GLOB_TO_LIKE))
