"""Stores the originals of mails in chunks, so that no transaction delays the chat.

The row of a large mail is created first. It expires unless the mail's transaction completes it.
"""

from __future__ import annotations

import secrets
from collections.abc import AsyncIterator, Iterator
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.database import Store
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.dialects.sqlite import bulk_mode
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages.files import CHUNK_BYTES, UNSENT_RETENTION_MS
from zmqchat.store.models.incoming_mail import IncomingMailTable, MailChunkTable

CHUNK_LENGTH = fn.LENGTH(MailChunkTable.data).coerce(False)
HAS_ORIGINAL = fn.EXISTS(  # chunks are deleted in their order
    MailChunkTable.select(MailChunkTable.id).where(
        MailChunkTable.mail == IncomingMailTable.id, MailChunkTable.number == 0
    )
)


class MailRow(NamedTuple):
    """Identifies the row of a mail."""

    id: int
    key: str

    @property
    def where(self) -> Any:
        return (IncomingMailTable.id == self.id) & (IncomingMailTable.key == self.key)


def add_row(database: Database, now_ms: int, address: str, first_chunk: bytes) -> MailRow:
    """Create an incomplete row in an open transaction."""
    key, empty = secrets.token_hex(16), dict.fromkeys(("mailbox", "envelope", "body", "folded"), "")
    times = {"at": now_ms, "expires_at": now_ms + UNSENT_RETENTION_MS}
    row_id = IncomingMailTable.insert(empty | times, key=key, address=address).execute(database)
    if first_chunk:
        MailChunkTable.insert(mail=row_id, number=0, data=first_chunk).execute(database)
    return MailRow(row_id, key)


async def prepare(store: Store, address: str, original: bytes) -> MailRow | bytes:
    """Store a large original, or return a small one for the mail's own transaction."""
    if not await store.read(store.file_limits.has_disk_space, len(original)):
        return b""
    if len(original) <= CHUNK_BYTES:
        return original
    row = await store.write(_begin, address)
    for number, start in enumerate(range(0, len(original), CHUNK_BYTES)):
        await store.write_chunk(_add_chunk, row, number, original[start : start + CHUNK_BYTES])
    return row


def _begin(transactions: Transactions, address: str) -> MailRow:
    with transactions.write() as now_ms:
        return add_row(transactions.database, now_ms, address, b"")


def _add_chunk(transactions: Transactions, row: MailRow, number: int, data: bytes) -> None:
    database = transactions.database
    with bulk_mode(database), transactions.write():
        if not IncomingMailTable.select().where(row.where).exists(database):
            raise deleted_error()
        insert = MailChunkTable.insert(mail=row.id, number=number, data=data)
        insert.on_conflict_ignore().execute(database)


async def read(store: Store, row: MailRow, size: int) -> AsyncIterator[bytes]:
    """Yield the chunks of an original; raise `Refused` if one was deleted."""
    for start in range(0, size, CHUNK_BYTES):
        yield await store.read(_read_chunk, row, start // CHUNK_BYTES)


def _read_chunk(database: Database, row: MailRow, number: int) -> bytes:
    query = MailChunkTable.select(MailChunkTable.data).join(IncomingMailTable)
    if (data := query.where(row.where, MailChunkTable.number == number).scalar(database)) is None:
        raise deleted_error()
    return bytes(data)


def list_deletions(where: Any) -> Iterator[RowChange]:
    """Delete the matching mails, their chunks first."""
    mails = IncomingMailTable.select(IncomingMailTable.id).where(where)
    chunks = MailChunkTable.mail.in_(mails)
    yield RowChange(MailChunkTable, chunks, chars=CHUNK_LENGTH, is_counted=False)
    yield RowChange(IncomingMailTable, where)


def deleted_error() -> Refused:
    return Refused(ErrorCode.NOT_FOUND, "no such e-mail")
