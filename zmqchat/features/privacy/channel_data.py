"""Export, erasure and expiry of the addresses and reply routes of channels."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from msgspec.json import decode
from peewee import fn

from zmqchat.store.channels import addresses
from zmqchat.store.db.bulk import RowChange, scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import IS_LISTED
from zmqchat.store.declarations import PersonalData, PurgeRule, Record
from zmqchat.store.models import ConversationTable, UserTable
from zmqchat.store.models.channels import ChannelAddressTable, ReplyRouteTable
from zmqchat.store.person import Person, eraser_by_name


def _export_address(database: Database, name: str) -> Iterator[Record]:
    if (found := addresses.find_by_customer(database, name)) is not None:
        record = {"channel": found.channel, "address": found.address, "verified": found.is_verified}
        yield record | ({"handle": found.handle} if found.handle else {})


def _is_unused_address(cutoff_ms: int) -> Any:
    """An address stays while its customer is blocked, or can still expect an answer."""
    table, case = ChannelAddressTable, ConversationTable
    account = UserTable.select(UserTable.id).where(UserTable.name == table.customer)
    listed = case.select(case.id).where(case.customer == table.customer, IS_LISTED)
    return (table.created_at < cutoff_ms) & ~fn.EXISTS(account) & ~fn.EXISTS(listed)


def _export_routes(database: Database, name: str) -> Iterator[Record]:
    table = ReplyRouteTable
    for _, seq, route in scan(database, (table.seq, table.route), table.customer == name):
        yield {"afterSeq": seq, "route": decode(route)}


def _route_rows(_: Database, person: Person) -> Iterator[RowChange]:
    yield RowChange(ReplyRouteTable, ReplyRouteTable.customer == person.name)


ADDRESS = PersonalData(
    "channel address", _export_address, eraser_by_name(ChannelAddressTable.customer)
)
OLD_ADDRESSES = PurgeRule(
    "channel addresses", ChannelAddressTable, _is_unused_address, is_in_summary=False
)
ROUTE = PersonalData("reply route", _export_routes, rows=_route_rows)
OLD_ROUTES = PurgeRule(
    "reply routes", ReplyRouteTable, lambda ms: ReplyRouteTable.at < ms, is_in_summary=False
)
