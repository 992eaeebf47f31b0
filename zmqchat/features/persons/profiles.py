"""Reads the addresses of conversations, and finds conversations by address."""

from collections.abc import Collection
from typing import Any, NamedTuple

import peewee

from zmqchat.features.persons import graph
from zmqchat.features.search.customers import to_address_word
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import imported
from zmqchat.store.channels import addresses as channel_addresses
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.visibility import IS_LISTED, UNRESTRICTED, Viewer, may_see
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import (
    ConversationTable,
    CustomerDetailsTable,
    DetailsWordTable,
)
from zmqchat.store.models.channels import ChannelAddressTable, ChannelPositionTable

MAX_MATCHES = 200  # the newest visitors that are considered for one address


class AddressProfile(NamedTuple):
    """A conversation with its customer's addresses."""

    customer: str
    member: str  # see `graph`
    last_seq: int
    updated_at: int
    addresses: dict[str, bool]  # whether each is verified; the first gets the e-mails

    @property
    def verified(self) -> set[str]:
        return {address for address, is_verified in self.addresses.items() if is_verified}


def read(
    database: Database, names: Collection[str], viewer: Viewer = UNRESTRICTED
) -> list[AddressProfile]:
    """Return the conversations that exist and are visible, most recently changed first."""
    found = [
        AddressProfile(
            name, graph.to_member(database, name), seq, at, _read_addresses(database, name, *stored)
        )
        for batch in batched(names)
        for name, seq, at, team, assignee, *stored in _select_listed(database, list(batch))
        if may_see(viewer, team, assignee)
    ]
    return sorted(found, key=lambda one: (-one.updated_at, one.customer))


@PreparedQuery
def _select_listed(names: list[str]) -> Any:
    table, details, outer = ConversationTable, CustomerDetailsTable, peewee.JOIN.LEFT_OUTER
    columns = (table.customer, table.last_seq, table.updated_at, table.team, table.assignee)
    query = table.select(*columns, details.details_json, details.edits)
    query = query.join(details, outer, on=details.customer == table.customer)
    return query.where(IS_LISTED, table.customer.in_(names))


def read_members(
    database: Database, members: Collection[str], viewer: Viewer = UNRESTRICTED
) -> list[AddressProfile]:
    """Like `read`, but an address with threads is represented by its latest visible one."""
    return read(database, {contacts.find_latest(database, one, viewer) for one in members}, viewer)


def _read_addresses(
    database: Database, customer: str, details: str | None, edits: str | None
) -> dict[str, bool]:
    if get_customer_channel(customer) == EMAIL_CHANNEL:
        own = channel_addresses.find_by_customer(database, customer)
        return {own.address: bool(own.is_verified)} if own and own.address else {}
    listed = list_addresses(*customer_profile.decode(details, edits))
    return {one.address.lower(): one.verified for one in listed}


def read_handle(database: Database, customer: str) -> str:
    """Return a customer's phone number or user name in a messenger, or ""."""
    own = channel_addresses.find_by_customer(database, customer)
    return own.handle if own else ""


def find_by_address(
    database: Database, addresses: Collection[str], without: set[str], viewer: Viewer = UNRESTRICTED
) -> list[AddressProfile]:
    """Find the members that have any of these addresses, except those in ``without``."""
    found = read_members(database, find_candidates(database, addresses, without), viewer)
    return [one for one in found if not one.addresses.keys().isdisjoint(addresses)]


def find_candidates(database: Database, addresses: Collection[str], without: set[str]) -> set[str]:
    """Find the members that may have any of these addresses, with or without a conversation.

    Visitors are found in the search index, which also covers those of earlier releases. It ignores
    accents and matches the ends of addresses, so the caller must compare the results again.
    """
    names = set[str]()
    for address in addresses:
        word = to_address_word(address)
        names.update(name for (name,) in _select_by_word(database, word))
        names.update(contacts.list_anchors(database, address))
    members = {graph.to_member(database, name) for name in names - without}
    return members - without


@PreparedQuery
def _select_by_word(word: str) -> Any:
    index = DetailsWordTable
    query = index.select(CustomerDetailsTable.customer).join(CustomerDetailsTable)
    return query.where(index.word == word).order_by(index.owner.desc()).limit(MAX_MATCHES)


def compares_addresses(database: Database) -> bool:
    """Whether the shop has used more than the chat: a channel, or an import."""
    return any(_select_channel_use(database)[0]) or imported.last_import_ms(database) > 0


@PreparedQuery
def _select_channel_use() -> Any:
    tables = (ChannelAddressTable, ChannelPositionTable)
    return peewee.Select(columns=[peewee.fn.EXISTS(one.select(peewee.SQL("1"))) for one in tables])
