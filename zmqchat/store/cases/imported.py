"""Imported conversations.

One is *dormant* until its first new message. It is listed and counted like any other, but causes no
alert, reminder, automatic assignment or automatic closing: its wait may have ended elsewhere.
"""

from __future__ import annotations

from typing import Any

from peewee import Case, fn

from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.store.models.imports import ImportOriginTable

IS_IMPORTED = ConversationTable.imported_seq > 0
IS_DORMANT = IS_IMPORTED & (ConversationTable.imported_seq == ConversationTable.last_seq)


def woken_at() -> Any:
    """Return SQL for the time of an imported conversation's first new message, or else 0.

    Once retention has deleted that message, the end of the imported history stands in for it.
    """
    table, message = ConversationTable, MessageTable.alias()
    first = message.select(message.create_time).where(
        message.conversation == table.id, message.seq == table.imported_seq + 1
    )
    return Case(None, [(IS_IMPORTED & ~IS_DORMANT, fn.COALESCE(first, history_end(), 0))], 0)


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
