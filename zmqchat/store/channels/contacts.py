"""A contact is an e-mail address with all its conversations, in every mailbox.

Each conversation has its own account. A block, an edited name and a verification are copied to all
of them when they change, and to each new thread. Any few rows therefore describe the contact.

An address without threads groups nothing: its conversations, one per mailbox, stay independent.
Neither does the empty address. A thread that came *via* another sender only names the address, so
it follows the contact and never changes it. The exception is a block, if the address only adds a
``+tag`` to that sender's.
"""

from collections.abc import Collection
from typing import Any, NamedTuple

from msgspec.structs import replace
from peewee import fn

from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import VISITOR_PREFIX, get_customer_channel
from zmqchat.store.accounts import accounts
from zmqchat.store.channels.address_tags import list_untagged
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import IS_LISTED, Viewer, visible
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable, UserTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable

RECENT = 100  # conversations of a contact

_PREFIX = f"{VISITOR_PREFIX}{EMAIL_CHANNEL}-"
# A user id in a messenger proves nothing, even if it looks like an e-mail address.
IS_EMAIL = fn.SUBSTR(ChannelAddressTable.customer, 1, len(_PREFIX)) == _PREFIX


class ThreadHeading(NamedTuple):
    """What an e-mail conversation is about, and with whom."""

    subject: str = ""
    contact: str = ""
    via: str = ""
    thread: str = ""

    @property
    def is_indirect(self) -> bool:
        return bool(self.via and self.thread)

    @property
    def can_block_contact(self) -> bool:
        return not self.is_indirect or self.via in list_untagged(self.contact)


NO_HEADING = ThreadHeading()


def read_headings(database: Database, customers: Collection[str]) -> dict[str, ThreadHeading]:
    """Return the headings of the e-mail conversations among these."""
    names = [name for name in customers if get_customer_channel(name) == EMAIL_CHANNEL]
    return {
        name: ThreadHeading(*columns)
        for batch in batched(names)
        for name, *columns in _select_headings(database, list(batch))
    }


def read_heading(database: Database, customer: str) -> ThreadHeading:
    return read_headings(database, [customer]).get(customer, NO_HEADING)


@PreparedQuery
def _select_headings(names: list[str]) -> Any:
    table = ChannelAddressTable
    query = table.select(table.customer, table.subject, table.address, table.via, table.thread)
    return query.where(table.customer.in_(names))


# -- a contact's conversations ----------------------------------------------------------------


def select_customers(address: str) -> Any:
    table = ChannelAddressTable
    return table.select(table.customer).where(table.address == address, IS_EMAIL)


def _prepare(where: Any, order: Any, limit: int | None) -> PreparedQuery[[str]]:
    return PreparedQuery(
        lambda address: select_customers(address).where(where).order_by(order).limit(limit)
    )


_ID, _THREAD = ChannelAddressTable.id, ChannelAddressTable.thread
_select_any_thread = _prepare(_THREAD > "", _THREAD, 1)
_select_unthreaded = _prepare(_THREAD == "", _THREAD, None)
_select_all = PreparedQuery(lambda address: select_customers(address).order_by(_THREAD == "", _ID))
_select_oldest = _prepare(IS_EMAIL, _ID, 1)
_select_recent = _prepare(IS_EMAIL, _ID.desc(), RECENT)
_select_newest_direct = _prepare(ChannelAddressTable.via == "", _ID.desc(), 3)


def _to_names(rows: list[tuple[Any, ...]]) -> list[str]:
    return list(dict.fromkeys(name for (name,) in rows))


def find_address(database: Database, customer: str) -> str:
    """Return the address that groups this conversation with others, or ""."""
    own = read_heading(database, customer)
    has_threads = own.contact and (own.thread or _select_any_thread(database, own.contact))
    return own.contact if has_threads else ""


def list_recent(database: Database, customer: str) -> list[str]:
    """List the contact's newest conversations, newest first, and always this one."""
    address = find_address(database, customer)
    return _to_names([*(_select_recent(database, address) if address else ()), (customer,)])


def find_latest(database: Database, customer: str, viewer: Viewer) -> str:
    """Return the contact's most recently changed thread that is visible, or else ``customer``."""
    table, names = ConversationTable, list_recent(database, customer)
    if len(names) == 1:
        return customer
    query = table.select(table.updated_at, table.id, table.customer)
    rows = fetch_rows(database, query.where(table.customer.in_(names), IS_LISTED, visible(viewer)))
    return str(max(rows)[2]) if rows else customer


def list_all(database: Database, customer: str) -> list[str]:
    """List all of the contact's conversations: this one, the threads by age, then the rest."""
    if not (address := find_address(database, customer)):
        return [customer]
    return _to_names([(customer,), *_select_all(database, address)])


def list_anchors(database: Database, address: str) -> list[str]:
    """List an address's oldest conversation, and then those that are no threads."""
    return _to_names(_select_oldest(database, address) + _select_unthreaded(database, address))


# -- what the conversations share -------------------------------------------------------------


def list_samples(database: Database, address: str) -> list[str]:
    """List a few conversations that describe the contact."""
    if not address:
        return []
    newest = _select_newest_direct(database, address)
    return _to_names(newest + _select_unthreaded(database, address))


def is_blocked(database: Database, address: str) -> bool:
    names = list_samples(database, address)
    return bool(names and _select_disabled(database, names)) or _is_tag_blocked(database, address)


def _is_tag_blocked(database: Database, address: str) -> bool:
    """A few samples are not enough, since an old block may cover only one of these threads."""
    return any(
        blocked_ms is not None
        for via in list_untagged(address)
        for (blocked_ms,) in _select_block_times(database, address, via)
    )


@PreparedQuery
def _select_block_times(address: str, via: str) -> Any:
    table = ChannelAddressTable
    query = table.select(UserTable.disabled_at).join(UserTable, on=UserTable.name == table.customer)
    query = query.where(table.address == address, table.via == via)
    return query.order_by(_ID.desc()).limit(RECENT)


@PreparedQuery
def _select_disabled(names: list[str]) -> Any:
    query = UserTable.select(UserTable.id)
    return query.where(UserTable.name.in_(names), UserTable.disabled_at.is_null(False))


@PreparedQuery
def _select_verified(names: list[str]) -> Any:
    table = ChannelAddressTable
    return table.select(table.id).where(table.customer.in_(names), table.is_verified)


def change_accounts(database: Database, now_ms: int, address: str, **values: Any) -> None:
    """Update the accounts of all conversations of an address, in an open transaction."""
    for names in batched(_to_names(fetch_rows(database, select_customers(address)))):
        update = UserTable.update(values | {"changed_at": now_ms + 1})  # after their creation
        update.where(UserTable.name.in_(names)).execute(database)


def inherit(transactions: Transactions, now_ms: int, customer: str) -> None:
    """Give a conversation's new account what belongs to its contact, in an open transaction."""
    database, table = transactions.database, ChannelAddressTable
    address = find_address(database, customer)
    others = [name for name in list_samples(database, address) if name != customer]
    if (others and _select_disabled(database, others)) or _is_tag_blocked(database, address):
        accounts.change(database, now_ms, customer, disabled_at=now_ms)
    if others and _select_verified(database, others):
        is_direct = (table.customer == customer) & (table.via == "")
        table.update(is_verified=True).where(is_direct).execute(database)
    edited = (customer_profile.find_with_edits(database, name)[1].name for name in others)
    if name := next(filter(None, edited), ""):
        _set_edited_name(transactions, now_ms, customer, name)


def share_name(transactions: Transactions, customer: str) -> list[str]:
    """Copy an edited name to the contact's other conversations; return the recent ones."""
    database = transactions.database
    with transactions.serialized() as now_ms:
        address = find_address(database, customer)
        name = customer_profile.find_with_edits(database, customer)[1].name
        if not (address and name) or read_heading(database, customer).is_indirect:
            return []
        others = [one for one in list_recent(database, customer) if one != customer]
        for one in list_samples(database, address):
            _set_edited_name(transactions, now_ms, one, name)
        change_accounts(database, now_ms, address, display_name=name)
        return others


def _set_edited_name(transactions: Transactions, now_ms: int, customer: str, name: str) -> None:
    database = transactions.database
    if (account := accounts.find(database, customer)) is None:  # it has expired
        return
    details, edits = customer_profile.lock(transactions, now_ms, customer)
    edits = replace(edits, name=name, replaced_name=edits.replaced_name or account.display_name)
    customer_profile.save(database, customer, details, edits)
    accounts.change(database, now_ms, customer, display_name=name)
