"""Connects imported mail with the mailboxes.

Customers who were imported before their mailbox was connected have a placeholder for its channel.
The mailbox claims them when it is first read. Any mailbox claims one who writes to it.
"""

import hashlib
from typing import Any

from peewee import fn

from zmqchat.config import MailboxConfig
from zmqchat.config.sections.mailboxes import CHANNEL_PREFIX
from zmqchat.features.email.answers.own_addresses import to_stored
from zmqchat.store.channels import addresses, receipts
from zmqchat.store.channels.addresses import ChannelAddress
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable, ReplyRouteTable

UNCLAIMED_PREFIX = "imported-mail-"
_CLAIM_ROWS = 20  # per transaction


def to_unclaimed_channel(own_address: str) -> str:
    return UNCLAIMED_PREFIX + hashlib.sha256(own_address.encode()).hexdigest()[:16]


def to_key(identity: str) -> str:
    """Return an imported mail's key. It differs, so that an import can recognise received mail."""
    return hashlib.sha256(f"imported {identity}".encode()).hexdigest()


def is_known(database: Database, identity: str) -> bool:
    """Whether a mail has been received or imported."""
    return receipts.has_key(database, identity) or receipts.has_key(database, to_key(identity))


def resolve_mailbox(database: Database, customer: str, mailbox_id: str) -> str:
    """Return the id of a mail's mailbox. A claim leaves the placeholder in the mail's row."""
    if not mailbox_id.startswith(UNCLAIMED_PREFIX):
        return mailbox_id
    known = addresses.find_by_customer(database, customer)
    return known.channel.removeprefix(CHANNEL_PREFIX) if known else mailbox_id


def find_unclaimed(database: Database, channel: str, address: str) -> ChannelAddress | None:
    """Return an imported customer of an address whose place in this channel is free."""
    rows = _select_unclaimed(database, channel, address)
    return addresses.find_by_customer(database, rows[0][0]) if rows else None


@PreparedQuery
def _select_unclaimed(channel: str, address: str) -> Any:
    table, other = ChannelAddressTable, ChannelAddressTable.alias()
    taken = other.select(other.id).where(
        other.address == address, other.channel == channel, other.thread == table.thread
    )
    is_unclaimed = (table.channel > UNCLAIMED_PREFIX) & (table.channel < UNCLAIMED_PREFIX + "z")
    query = table.select(table.customer).where(table.address == address, is_unclaimed)
    return query.where(~fn.EXISTS(taken)).limit(1)


def claim(database: Database, channel: str, address: str) -> None:
    """Move an address's imported customers to a mailbox's channel, in an open transaction."""
    table, routes = ChannelAddressTable, ReplyRouteTable
    while found := find_unclaimed(database, channel, address):
        table.update(channel=channel).where(table.customer == found.customer).execute(database)
        old, new = (f'"channel":"{one}"' for one in (found.channel, channel))
        update = routes.update(route=fn.REPLACE(routes.route, old, new))
        update.where(routes.customer == found.customer).execute(database)


async def claim_writer(store: Store, channel: str, address: str) -> None:
    if await store.read(find_unclaimed, channel, address):
        await store.write(_claim_each, channel, [address])


async def claim_all(store: Store, mailbox: MailboxConfig) -> None:
    unclaimed, after = to_unclaimed_channel(to_stored(mailbox.address)), ""
    while page := await store.read(_list_addresses, unclaimed, after):
        await store.write(_claim_each, mailbox.channel, page)
        after = page[-1]


def _list_addresses(database: Database, channel: str, after: str) -> list[str]:
    table = ChannelAddressTable
    query = table.select(table.address).where(table.address > after, table.channel == channel)
    return [
        one for (one,) in fetch_rows(database, query.order_by(table.address).limit(_CLAIM_ROWS))
    ]


def _claim_each(transactions: Transactions, channel: str, page: list[str]) -> None:
    with transactions.write():
        for address in page:
            claim(transactions.database, channel, address)
