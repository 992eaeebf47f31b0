"""Completes the rows of the desk's lists, for responses and for events."""

from collections.abc import Sequence

from msgspec.structs import replace

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import contacts
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import ConversationHead, QueueDetails
from zmqchat.store.messages import conversation_lists
from zmqchat.store.messages.excerpts import shorten_messages
from zmqchat.store.queue.deadlines import add_deadlines, read_window_ends

EXCERPT_CHARS = 200  # as many as the desk requests

_NamedRows = tuple[list[ConversationHead], dict[str, str]]


def describe_rows(database: Database, rows: list[ConversationHead]) -> _NamedRows:
    """Return the rows with their subjects and contacts, and the display names."""
    by_name = {row.conversation: row for row in rows}
    for name, one in contacts.read_headings(database, by_name).items():
        by_name[name] = replace(by_name[name], subject=one.subject, contact=one.contact)
    return list(by_name.values()), accounts.display_names(database, by_name)


async def read_rows(store: Store, conversations: Sequence[str]) -> _NamedRows:
    """Return complete rows and the display names. The caller must check who may see each."""
    rows, names = await store.read(_select_rows, store, conversations)
    waiting = [row.conversation for row in rows if row.case.waiting_since]
    rules = store.deadline_rules
    windows = {
        name: QueueDetails(False, iso_time(end), iso_time(rules.closing_at(name, end)))
        for name, end in (await read_window_ends(store, waiting)).items()
        if end is not None
    }
    # A cursor contains the row's id, from which an agent could count hidden conversations.
    return [replace(row, queue=windows.get(row.conversation), cursor="") for row in rows], names


def _select_rows(database: Database, store: Store, names: Sequence[str]) -> _NamedRows:
    rows = conversation_lists.list_named(database, names)
    cases = add_deadlines(database, store, {row.conversation: row.case for row in rows})
    rows = [replace(row, case=cases[row.conversation]) for row in rows]
    return describe_rows(database, [shorten_messages(row, EXCERPT_CHARS) for row in rows])
