"""Finds the conversations of the person who owns an e-mail address."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from zmqchat.errors import InvalidField
from zmqchat.features.email.intake.lookup import list_owned
from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.persons import graph
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import contacts
from zmqchat.store.db.bulk import scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import CustomerDetailsTable


class Ownership(NamedTuple):
    """A person's further conversations. One thread stands for all threads of its address."""

    proven: list[str]
    unproven: list[str]  # they are only linked, or have the address without proof


def parse_address(email: str) -> str:
    if not (address := normalize_address(email)):
        raise InvalidField("email", "expected an e-mail address")
    return address


def find(database: Database, names: list[str], address: str) -> Ownership:
    """The caller vouches that the accounts ``names`` and the address are one person's."""
    included = {one for name in names for one in contacts.list_all(database, name)}
    proven: list[str] = []
    unproven: set[str] = set()
    for name in (*contacts.list_anchors(database, address), *_find_entered(database, address)):
        if name in included or not is_customer(database, name):
            continue
        if address in list_owned(database, name):
            proven.append(name)
            included.update(contacts.list_all(database, name))
        else:
            unproven.add(name)
    for name in (*names, *proven):
        unproven.update(graph.find_members(database, name))
    return Ownership(proven, sorted(unproven - included))


def is_customer(database: Database, name: str) -> bool:
    account = accounts.find(database, name)
    return account is None or account.role is Role.CUSTOMER


def _find_entered(database: Database, address: str) -> Iterator[str]:
    """Scan all details for an address: the search index lags, and limits its matches."""
    table = CustomerDetailsTable
    local_part = address.rpartition("@")[0].lower()
    for _, name, details, edits in scan(
        database, (table.customer, table.details_json, table.edits)
    ):
        if local_part not in details.lower():
            continue
        entered = list_addresses(*customer_profile.decode(details, edits))
        if any(normalize_address(one.address) == address for one in entered):
            yield name
