"""Finds or creates the customers of an account, and maintains the state of their addresses.

All functions run in an open transaction. Locking an address puts its updates in one order, also if
they arrive at different nodes.
"""

from collections.abc import Collection
from typing import Any

import msgspec
import peewee

from zmqchat.features.messengers.interface.updates import BlockUpdate, OutsideUser
from zmqchat.features.messengers.receiving.records import SourceAccount
from zmqchat.protocol.customer_profile import Details, Visit
from zmqchat.protocol.names import clean_name
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import CustomerDetailsTable, UserTable
from zmqchat.store.models.channels import ChannelAddressTable, MessengerBacklogTable


class LockedCustomer(msgspec.Struct):
    """An address with its customer's account."""

    row: int
    name: str
    handle: str
    last_received_at: int
    is_blocked: bool
    block_changed_at: int
    display_name: str | None  # None if retention has deleted the account
    disabled_at: int | None
    has_backlog: bool


@PreparedQuery
def _lock(channel: str, wanted: list[str]) -> Any:
    table = ChannelAddressTable
    query = table.select(table.id).where(table.channel == channel, table.address.in_(wanted))
    return query.for_update()


@PreparedQuery
def _select(channel: str, wanted: list[str]) -> Any:
    table, user, backlog = ChannelAddressTable, UserTable, MessengerBacklogTable
    query = table.select(
        *(table.address, table.id, table.customer, table.handle, table.last_received_at),
        *(table.is_blocked, table.block_changed_at, user.display_name, user.disabled_at),
        peewee.fn.EXISTS(backlog.select(backlog.id).where(backlog.customer == table.customer)),
    )
    query = query.join(user, peewee.JOIN.LEFT_OUTER, on=user.name == table.customer)
    return query.where(table.channel == channel, table.address.in_(wanted))


@PreparedQuery
def _open_window(at_ms: int, rows: list[int]) -> Any:
    table = ChannelAddressTable
    return table.update(last_received_at=at_ms, sent_count=0).where(table.id.in_(rows))


@PreparedQuery
def _insert_details(now_ms: int, customer: str, details: str) -> Any:
    query = CustomerDetailsTable.insert(customer=customer, details_json=details, changed_at=now_ms)
    return query.on_conflict_ignore()


class LockedCustomers:
    """The customers of one transaction. Call `save` before the commit."""

    def __init__(self, transactions: Transactions, now_ms: int, source: SourceAccount) -> None:
        self.by_address: dict[str, LockedCustomer] = {}
        self.changed: dict[str, LockedCustomer] = {}  # by name
        self._transactions = transactions
        self._database = transactions.database
        self._now_ms = now_ms
        self._source = source
        self._windows: dict[int, int] = {}  # their new starts, by row

    def lock(self, wanted: Collection[str]) -> None:
        if not wanted:
            return
        if self._database.for_update:
            _lock(self._database, self._source.channel, list(wanted))
        for address, *row in _select(self._database, self._source.channel, list(wanted)):
            self.by_address[address] = LockedCustomer(*row)

    def get_or_create(self, user: OutsideUser) -> LockedCustomer:
        return self.find_and_update(user) or self._create(user)

    def find_and_update(self, user: OutsideUser) -> LockedCustomer | None:
        """Return the customer of a user whose addresses were passed to `lock`."""
        found = self.by_address.get(user.address)
        if found is None and (found := self.by_address.get(user.former_address)):
            self._update(found, address=user.address)
            self.by_address[user.address] = found
        if found is None or found.display_name is None:
            return None
        # A real name is never replaced, since an agent may have entered it.
        is_renamed = user.name not in ("", found.display_name)
        if is_renamed and found.display_name in (found.handle, clean_name(user.address)):
            accounts.change(self._database, self._now_ms, found.name, display_name=user.name)
            found.display_name, self.changed[found.name] = user.name, found
        if user.handle not in ("", found.handle):
            self._update(found, handle=user.handle)
            accounts.change(self._database, self._now_ms, found.name)  # for the search index
            found.handle = user.handle
        return found

    def note_message(self, customer: LockedCustomer, sent_at_ms: int | None) -> None:
        """Start a new reply window and quota, unless a newer message has arrived first."""
        latest_ms = max(self._now_ms, customer.last_received_at)
        at_ms = min(sent_at_ms or latest_ms, latest_ms)
        if at_ms >= customer.last_received_at:
            self._windows[customer.row] = customer.last_received_at = at_ms
        if customer.is_blocked:
            self._set_blocked(customer, at_ms, is_blocked=False)

    def note_block(self, customer: LockedCustomer, update: BlockUpdate) -> None:
        at_ms = min(update.changed_at_ms, self._now_ms)
        self._set_blocked(customer, at_ms, is_blocked=update.is_blocked)

    def save(self) -> None:
        rows_by_time: dict[int, list[int]] = {}
        for row, at_ms in self._windows.items():
            rows_by_time.setdefault(at_ms, []).append(row)
        for at_ms, rows in rows_by_time.items():
            _open_window(self._database, at_ms, rows)

    def _set_blocked(self, customer: LockedCustomer, at_ms: int, *, is_blocked: bool) -> None:
        # Services report whole seconds, but a message without a time gets ours.
        if at_ms >= max(customer.block_changed_at, customer.last_received_at // 1000 * 1000):
            self._update(customer, is_blocked=is_blocked, block_changed_at=at_ms)
            customer.is_blocked, customer.block_changed_at = is_blocked, at_ms

    def _update(self, customer: LockedCustomer, **values: object) -> None:
        table = ChannelAddressTable
        table.update(values).where(table.id == customer.row).execute(self._database)
        self.changed[customer.name] = customer

    def _create(self, user: OutsideUser) -> LockedCustomer:
        source, shown = self._source, user.name or user.handle or clean_name(user.address) or "?"
        contact = addresses.Contact(
            source.kind, source.channel, user.address, shown, source.site, handle=user.handle
        )
        name = addresses.get_or_create(self._transactions, self._now_ms, contact)
        if user.language or user.email:
            details = msgspec.json.encode(Details(user.email, Visit(language=user.language)))
            _insert_details(self._database, self._now_ms, name, details.decode())
        self.lock([user.address])
        return self.by_address[user.address]
