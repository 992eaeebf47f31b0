"""Lists a contact's threads, without reading all of them."""

from collections.abc import Collection
from typing import Any

import msgspec

from zmqchat.protocol.cases import Case
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.channels import contacts, routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.visibility import IS_LISTED, Viewer, visible
from zmqchat.store.messages import conversations
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable

MAX_THREADS = 20
MAX_ACTIVE = 1000  # of the shop's waiting conversations, and of its recently changed ones


class ContactThread(msgspec.Struct, frozen=True, rename="camel"):
    """Another conversation with the same e-mail address."""

    conversation: str
    subject: str
    via: str  # the sender who named the address, or ""
    last_seq: int
    update_time: str
    case: Case


def list_others(
    database: Database, customers: Collection[str], viewer: Viewer
) -> tuple[list[ContactThread], bool]:
    """Return these conversations' other threads, open ones first, and whether there are more."""
    names = set[str]()
    for customer in customers:
        names.update(recent := contacts.list_recent(database, customer))
        if len(recent) >= contacts.RECENT:
            names.update(_list_active(database, contacts.find_address(database, customer)))
    rows = _read_visible(database, names.difference(customers), viewer)
    rows.sort(key=lambda row: (row[2], -row[0], row[1]))
    shown = [name for _, name, _ in rows[:MAX_THREADS]]
    headings = contacts.read_headings(database, shown)
    states = {one.conversation: one for one in conversations.get_states(database, shown)}
    threads = [
        ContactThread(
            name,
            one.subject or _read_last_subject(database, name),
            one.via,
            state.last_seq,
            iso_time(state.updated_at_ms),
            state.case,
        )
        for name in shown
        if (state := states.get(name)) and (one := headings.get(name))
    ]
    return threads, len(rows) > MAX_THREADS


def _read_last_subject(database: Database, customer: str) -> str:
    """An imported history has all of a contact's mails, and so no subject of its own."""
    current = routes.find_current(database, customer)
    return current.route.subject if current else ""


def _read_visible(
    database: Database, names: Collection[str], viewer: Viewer
) -> list[tuple[Any, ...]]:
    if not names:
        return []
    table = ConversationTable
    query = table.select(table.updated_at, table.customer, table.is_done)
    query = query.where(IS_LISTED, visible(viewer))
    return [
        row
        for batch in batched(names)
        for row in fetch_rows(database, query.where(table.customer.in_(batch)))
    ]


def _list_active(database: Database, address: str) -> list[str]:
    """Find old threads that are in use again, among the shop's active conversations."""
    table, known = ConversationTable, ChannelAddressTable
    contact = known.select(known.address).where(known.customer == table.customer, contacts.IS_EMAIL)
    names = []
    for time in (table.waiting_since, table.updated_at):
        query = table.select(table.customer, contact).where(time > 0).order_by(time.desc())
        rows = database.execute(query.limit(MAX_ACTIVE)).fetchall()
        names += [name for name, found in rows if found == address][: contacts.RECENT]
    return names
