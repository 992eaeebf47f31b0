"""Imported conversations.

One is *dormant* until its first new message, other than an agent's notice. It is listed and counted
like any other, but causes no alert, reminder, automatic assignment or automatic closing: its wait
may have ended elsewhere.
"""

from typing import Any

from peewee import Case, fn

from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.store.models.imports import ImportOriginTable

IS_IMPORTED = ConversationTable.imported_seq > 0


def first_new_time() -> Any:
    """Select the time of the message that has woken a conversation, unless it has expired."""
    table, first, later = ConversationTable, MessageTable.alias(), MessageTable.alias()
    others = later.select(later.create_time).where(
        later.conversation == table.id, later.seq > table.imported_seq, ~later.is_agent_notice
    )
    after_notices = [(first.is_agent_notice, others.order_by(later.seq).limit(1))]
    query = first.select(Case(None, after_notices, first.create_time))
    return query.where(first.conversation == table.id, first.seq == table.imported_seq + 1)


def _is_dormant() -> Any:
    """Notices are counted, since retention may have deleted the other messages."""
    table, message = ConversationTable, MessageTable.alias()
    notices = message.select(fn.COUNT(message.id)).where(
        message.conversation == table.id, message.seq > table.imported_seq, message.is_agent_notice
    )
    new_count = table.last_seq - table.imported_seq
    shortcuts = [(~IS_IMPORTED, 0), (new_count == 0, 1), (first_new_time() >= 0, 0)]
    return Case(None, shortcuts, new_count == notices) == 1


IS_DORMANT = _is_dormant()


def woken_at() -> Any:
    """Return SQL for the time of an imported conversation's first new message, or else 0.

    Once retention has deleted that message, the end of the imported history stands in for it.
    """
    at = fn.COALESCE(first_new_time(), history_end(), 0)
    return Case(None, [(IS_IMPORTED & ~IS_DORMANT, at)], 0)


def history_end() -> Any:
    """Return SQL for the first millisecond after a conversation's imported history."""
    origin = ImportOriginTable  # its version is the time of the last imported change
    latest = origin.select(fn.MAX(origin.case_version) + 1)
    return latest.where(origin.name == ConversationTable.customer)


def last_import_ms(database: Database) -> int:
    """Return when the last import ended, or 0."""
    return int(key_values.get(database, key_values.IMPORTED_AT) or 0)


def is_only_imported(database: Database, customer: str) -> bool:
    """Whether a customer was imported, and has not written since."""
    return bool(_select_only_imported(database, customer))


@PreparedQuery
def _select_only_imported(customer: str) -> Any:
    table, message = ConversationTable, MessageTable
    written = message.select(message.id).where(
        message.conversation == table.id,
        message.seq > table.imported_seq,
        message.author == customer,
    )
    return table.select(table.id).where(
        table.customer == customer, IS_IMPORTED, ~fn.EXISTS(written)
    )
