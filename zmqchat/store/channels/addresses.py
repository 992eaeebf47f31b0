"""Maps the outside addresses of a channel to customers.

A customer's name is random. It reveals no address, and an erased person can write again.
"""

import secrets
from typing import Any, NamedTuple

from msgspec.structs import replace

from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import VISITOR_PREFIX, clean_name
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile
from zmqchat.store.models.channels import ChannelAddressTable


class ChannelAddress(NamedTuple):
    """An outside address with its customer."""

    channel: str
    address: str
    customer: str
    is_verified: bool
    handle: str = ""
    last_received_at: int = 0
    sent_count: int = 0
    is_blocked: bool = False
    thread: str = ""
    subject: str = ""
    via: str = ""


class Contact(NamedTuple):
    """An outside address, with the values for its customer if that is new."""

    kind: str  # of the channel, such as "email"
    channel: str
    address: str
    display_name: str = ""
    site: str | None = None
    email: str = ""
    handle: str = ""
    thread: str = ""
    subject: str = ""
    via: str = ""


_COLUMNS = [getattr(ChannelAddressTable, name) for name in ChannelAddress._fields]


def _select_by(column: Any) -> PreparedQuery[[str]]:
    return PreparedQuery(lambda value: ChannelAddressTable.select(*_COLUMNS).where(column == value))


_select_by_address = _select_by(ChannelAddressTable.address)
_select_by_customer = _select_by(ChannelAddressTable.customer)


def _from_row(row: tuple[Any, ...]) -> ChannelAddress:
    one = ChannelAddress(*row)
    return one._replace(is_verified=bool(one.is_verified), is_blocked=bool(one.is_blocked))


@PreparedQuery
def _select_one(channel: str, address: str, thread: str) -> Any:
    table = ChannelAddressTable
    query = table.select(*_COLUMNS)
    return query.where(table.address == address, table.channel == channel, table.thread == thread)


def find(database: Database, channel: str, address: str, thread: str = "") -> ChannelAddress | None:
    return next(map(_from_row, _select_one(database, channel, address, thread)), None)


def find_all(database: Database, address: str, thread: str | None = None) -> list[ChannelAddress]:
    """Return an address's customers in all channels. Without ``thread``, there can be thousands."""
    if thread is None:
        return [_from_row(row) for row in _select_by_address(database, address)]
    return [_from_row(row) for row in _select_by_thread(database, address, thread)]


@PreparedQuery
def _select_by_thread(address: str, thread: str) -> Any:
    table = ChannelAddressTable
    return table.select(*_COLUMNS).where(table.address == address, table.thread == thread)


def find_by_customer(database: Database, customer: str) -> ChannelAddress | None:
    return next(map(_from_row, _select_by_customer(database, customer)), None)


def get_or_create(transactions: Transactions, now_ms: int, contact: Contact) -> str:
    """Return the customer of an address, with an account and details, in an open transaction."""
    database = transactions.database
    while (found := find(database, contact.channel, contact.address, contact.thread)) is None:
        name = f"{VISITOR_PREFIX}{contact.kind}-{secrets.token_hex(8)}"
        name += f"@{contact.site}" if contact.site else ""
        place = (contact.channel, contact.address, contact.thread)
        texts = (contact.handle, contact.subject[: ChannelAddressTable.subject.max_length])
        _insert_if_new(database, now_ms, name, *place, *texts, contact.via)
    # Retention may have deleted the account or the details of a known address.
    customer = found.customer
    names = (contact.display_name, contact.address, contact.via, customer)
    display_name = next(filter(None, map(clean_name, names)))
    is_new = accounts.find(database, customer) is None
    accounts.get_or_create(transactions, now_ms, customer, Role.CUSTOMER, display_name)
    if is_new:
        contacts.inherit(transactions, now_ms, customer)
    if contact.email and not customer_profile.find(database, customer).email:
        details, edits = customer_profile.lock(transactions, now_ms, customer)
        customer_profile.save(database, customer, replace(details, email=contact.email), edits)
    return customer


@PreparedQuery
def _insert_if_new(
    now_ms: int,
    customer: str,
    channel: str,
    address: str,
    thread: str,
    handle: str,
    subject: str,
    via: str,
) -> Any:
    return ChannelAddressTable.insert(
        channel=channel,
        address=address,
        customer=customer,
        is_verified=False,
        handle=handle,
        thread=thread,
        subject=subject,
        via=via,
        created_at=now_ms,
    ).on_conflict_ignore()


def mark_verified(database: Database, customer: str) -> None:
    """Verify a conversation, and its contact's others that came from the address itself."""
    table = ChannelAddressTable
    update = table.update(is_verified=True).where(~table.is_verified)
    is_new = update.where(table.customer == customer).execute(database)
    if is_new and (address := contacts.find_address(database, customer)):
        update.where(table.address == address, table.via == "", contacts.IS_EMAIL).execute(database)
