"""Detects a message that no customer could read, because its receiver is mistyped."""

from collections.abc import Collection

from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import VISITOR_PREFIX, get_customer_channel, get_customer_site
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import conversations


def find_receiver_problem(database: Database, name: str, sites: Collection[str]) -> str | None:
    """Return why a name cannot be a customer's. Site users and visitors need not be stored yet."""
    if conversations.last_seq(database, name):
        return None
    if account := accounts.find(database, name):
        return None if account.role is Role.CUSTOMER else f"{name!r} is not a customer"
    site = get_customer_site(name)
    if site and site not in sites:
        return f"{name!r} names the unknown site {site!r}"
    if get_customer_channel(name):
        is_possible = addresses.find_by_customer(database, name) is not None
    else:
        is_possible = name.startswith(VISITOR_PREFIX) or bool(site and name.partition(":")[2])
    if is_possible:
        return None
    return f"{name!r} is unknown; expected SITE:ID, or the name of a conversation"
