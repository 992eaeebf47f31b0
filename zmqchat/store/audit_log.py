"""The audit log: actions on accounts, by nodes and by commands. Rows are only added."""

from __future__ import annotations

from typing import Any

import msgspec

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import AuditNoteTable, rows_of
from zmqchat.store.records import AuditEntry
from zmqchat.store.transactions import Transactions


def note(transactions: Transactions, entry: AuditEntry) -> None:
    """Write an entry, in a transaction of its own."""
    with transactions.write() as now_ms:
        add(transactions, now_ms, entry)


def add(transactions: Transactions, now_ms: int, entry: AuditEntry) -> None:
    """Write an entry inside a transaction; erased people appear under a pseudonym."""
    subject = None if entry.subject is None else _person(transactions, entry.subject)
    row = {
        "at": now_ms,
        "node": transactions.node,
        "action": _cut(entry.action, 32),
        "actor": _cut(_person(transactions, entry.actor), 64),
        "subject": _cut(subject, 64),
        "address": _cut(entry.address, 64),
        "detail": _cut(entry.detail, 255),
    }
    AuditNoteTable.insert(row).execute(transactions.database)


def _person(transactions: Transactions, name: str) -> str:
    names = transactions.names
    return names.pseudonym(name) if names.is_erased(transactions.database, name) else name


def _cut(text: str | None, length: int) -> str | None:
    # The name of a failed sign-in may be any text, even one that databases reject.
    return None if text is None else text[:length].encode(errors="replace").decode()


def read(
    database: Database, *, user: str | None = None, limit: int | None = None
) -> list[AuditEntry]:
    """List entries, newest first; with ``user`` only those by or about that person."""
    query = AuditNoteTable.select(*_ENTRY).order_by(AuditNoteTable.id.desc()).limit(limit)
    if user is not None:
        query = query.where((AuditNoteTable.actor == user) | (AuditNoteTable.subject == user))
    return [AuditEntry(*row) for row in rows_of(database, query)]


def as_record(entry: AuditEntry) -> dict[str, Any]:
    values = msgspec.structs.asdict(entry)
    return {"at": iso_time(values.pop("at_ms")), "node": values.pop("node"), **values}


_ENTRY = (
    AuditNoteTable.action,
    AuditNoteTable.actor,
    AuditNoteTable.subject,
    AuditNoteTable.address,
    AuditNoteTable.detail,
    AuditNoteTable.at,
    AuditNoteTable.node,
)
