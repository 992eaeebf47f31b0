"""Stores the originals of mails in chunks, so that no transaction delays the chat.

The row of a large mail is created first. It expires unless the mail's transaction completes it.
A packed chunk refers to the files of its own mail, which are never deleted without the original.
"""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import AsyncIterator, Iterator, Sequence
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.intake import packing
from zmqchat.store.database import Store
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.dialects.sqlite import bulk_mode
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import files
from zmqchat.store.messages.file_reader import FileReader
from zmqchat.store.messages.files import CHUNK_BYTES, UNSENT_RETENTION_MS
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable, MailChunkTable


def is_chunk(number: int) -> Any:
    return MailChunkTable.number.in_((number, ~number))


CHUNK_LENGTH = fn.LENGTH(MailChunkTable.data).coerce(False)
HAS_ORIGINAL = fn.EXISTS(  # chunks are deleted in their order
    MailChunkTable.select(MailChunkTable.id).where(
        MailChunkTable.mail == IncomingMailTable.id, is_chunk(0)
    )
)


class MailRow(NamedTuple):
    """Identifies the row of a mail."""

    id: int
    key: str

    @property
    def where(self) -> Any:
        return (IncomingMailTable.id == self.id) & (IncomingMailTable.key == self.key)


Chunks = dict[int, bytes]  # by their stored number


def add_row(database: Database, now_ms: int, address: str, chunks: Chunks) -> MailRow:
    """Create an incomplete row in an open transaction."""
    key, empty = secrets.token_hex(16), dict.fromkeys(("mailbox", "envelope", "body", "folded"), "")
    times = {"at": now_ms, "expires_at": now_ms + UNSENT_RETENTION_MS}
    row_id = IncomingMailTable.insert(empty | times, key=key, address=address).execute(database)
    for number, data in chunks.items():
        MailChunkTable.insert(mail=row_id, number=number, data=data).execute(database)
    return MailRow(row_id, key)


def read_files(
    database: Database, customer: str, keys: Sequence[str], known: Sequence[bytes] = ()
) -> list[tuple[str, bytes]]:
    return [(key, files.read_whole(database, customer, key, known) or b"") for key in keys]


async def prepare(
    store: Store, address: str, original: bytes, stored: Sequence[tuple[str, bytes]]
) -> MailRow | Chunks:
    """Store a large original, or return a small one for the mail's own transaction.

    ``stored`` is the result of `read_files`.
    """
    chunks = await asyncio.to_thread(_split, original, stored)
    if sum(map(len, chunks.values())) <= CHUNK_BYTES:
        return chunks
    row = await store.write(_begin, address)
    for number, data in chunks.items():
        await store.write_chunk(_add_chunk, row, number, data)
    return row


def _split(original: bytes, stored: Sequence[tuple[str, bytes]]) -> Chunks:
    chunks = {}
    packed = packing.pack(original, stored)
    for number, start in enumerate(range(0, len(original), CHUNK_BYTES)):
        if data := next(packed, None):
            chunks[~number] = data
        else:
            chunks[number] = original[start : start + CHUNK_BYTES]
    return chunks


def _begin(transactions: Transactions, address: str) -> MailRow:
    with transactions.write() as now_ms:
        return add_row(transactions.database, now_ms, address, {})


def _add_chunk(transactions: Transactions, row: MailRow, number: int, data: bytes) -> None:
    database = transactions.database
    with bulk_mode(database), transactions.write():
        if not IncomingMailTable.select().where(row.where).exists(database):
            raise deleted_error()
        insert = MailChunkTable.insert(mail=row.id, number=number, data=data)
        insert.on_conflict_ignore().execute(database)


async def read(reader: FileReader, row: MailRow, size: int) -> AsyncIterator[bytes]:
    """Yield the chunks of an original; raise `Refused` if one was deleted or is unreadable."""
    for start in range(0, size, CHUNK_BYTES):
        stored_number, data = await reader.query(_read_chunk, row, start // CHUNK_BYTES)
        yield data if stored_number >= 0 else await _unpack(reader, data)


def _read_chunk(database: Database, row: MailRow, number: int) -> tuple[int, bytes]:
    query = MailChunkTable.select(MailChunkTable.number, MailChunkTable.data)
    query = query.join(IncomingMailTable).where(row.where, is_chunk(number))
    for stored_number, data in fetch_rows(database, query):
        return stored_number, bytes(data)
    raise deleted_error()


async def _unpack(reader: FileReader, packed: bytes) -> bytes:
    contents = {}
    for place in packing.list_file_ranges(packed):
        if (content := await reader.read_range(*place)) is None:
            raise deleted_error()
        contents[place] = content
    return await asyncio.to_thread(packing.unpack, packed, lambda *place: contents[place])


def list_deletions(where: Any) -> Iterator[RowChange]:
    """Delete the matching mails, their chunks first."""
    mails = IncomingMailTable.select(IncomingMailTable.id).where(where)
    chunks = MailChunkTable.mail.in_(mails)
    yield RowChange(MailChunkTable, chunks, chars=CHUNK_LENGTH, is_counted=False)
    yield RowChange(IncomingMailTable, where)


def deleted_error() -> Refused:
    return Refused(ErrorCode.NOT_FOUND, "no such e-mail")
