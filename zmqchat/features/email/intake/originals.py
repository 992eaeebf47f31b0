"""Stores the originals of mails in chunks, so that no transaction delays the chat.

The row of a large mail is created first. It expires unless the mail's transaction completes it.
A packed chunk refers to the files of its own mail, which are never deleted without the original.
"""

import asyncio
import secrets
from collections.abc import AsyncIterator, Iterator, Sequence
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.intake import packing
from zmqchat.features.email.intake.packing import FileContent, Piece, PieceKind
from zmqchat.features.email.reading.mail import Mail
from zmqchat.store.database import Store
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.dialects.sqlite_checkpoints import bulk_mode
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import files
from zmqchat.store.messages.file_reader import FileReader
from zmqchat.store.messages.files import CHUNK_BYTES, UNSENT_RETENTION_MS
from zmqchat.store.messages.spooled_bytes import SpooledBytes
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


class _SpooledFile:
    """One of the files in a spool."""

    def __init__(self, spool: SpooledBytes, place: range) -> None:
        self._spool, self._place = spool, place

    def __len__(self) -> int:
        return len(self._place)

    def __getitem__(self, place: slice, /) -> bytes:
        part = self._place[place]
        return self._spool.read_range(part.start, len(part))


async def read_files(
    reader: FileReader, customer: str, keys: Sequence[str], spool: SpooledBytes
) -> list[tuple[str, FileContent]]:
    """Copy stored files into ``spool``, and return the keys and contents of the complete ones."""
    found: list[tuple[str, FileContent]] = []
    for key in keys:
        if (stored := await reader.query(files.find, customer, key)) is None:
            continue
        place = range(len(spool), len(spool) + stored.file.bytes)
        async for chunk in reader.read_chunks(stored):
            spool.write(chunk)
        if len(spool) == place.stop:
            found.append((key, _SpooledFile(spool, place)))
    return found


async def prepare(
    store: Store, address: str, mail: Mail, stored: Sequence[tuple[str, FileContent]]
) -> MailRow | Chunks:
    """Store a large original, or return a small one for the mail's own transaction.

    ``stored`` is the result of `read_files`.
    """
    row: MailRow | None = None
    chunks = _split(mail, stored)
    while batch := await asyncio.to_thread(_take_batch, chunks):
        if row is None and sum(map(len, batch.values())) <= CHUNK_BYTES:
            return batch
        row = row or await store.write(_begin, address)
        for number, data in batch.items():
            await store.write_chunk(_add_chunk, row, number, data)
    return row or {}


def _split(mail: Mail, stored: Sequence[tuple[str, FileContent]]) -> Iterator[tuple[int, bytes]]:
    original, received = mail.original, [file.content for file in mail.attachments]
    packed = packing.pack(original, stored, received)
    for number, start in enumerate(range(0, len(original), CHUNK_BYTES)):
        data = next(packed, None)
        yield (~number, data) if data else (number, original[start : start + CHUNK_BYTES])


def _take_batch(chunks: Iterator[tuple[int, bytes]]) -> Chunks:
    """Return the next chunks: more than `CHUNK_BYTES` of them, unless they are the last."""
    batch, size = {}, 0
    for number, data in chunks:
        batch[number] = data
        if (size := size + len(data)) > CHUNK_BYTES:
            break
    return batch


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


async def read(reader: FileReader, row: MailRow, end: int, start: int = 0) -> AsyncIterator[bytes]:
    """Yield a range of an original; raise `Refused` if any of it was deleted or is unreadable."""
    async for piece in list_pieces(reader, row, start, end):
        yield (await restore(reader, piece))[max(0, start - piece.start) : end - piece.start]


async def list_pieces(
    reader: FileReader, row: MailRow, start: int, end: int
) -> AsyncIterator[Piece]:
    """Yield the pieces that overlap a range, without reading any file."""
    for offset in range(start - start % CHUNK_BYTES, end, CHUNK_BYTES):
        stored_number, data = await reader.query(_read_chunk, row, offset // CHUNK_BYTES)
        whole = Piece(offset, offset + len(data), PieceKind.TEXT, data)
        for piece in [whole] if stored_number >= 0 else packing.split(data, offset):
            if max(start, piece.start) < min(end, piece.end):
                yield piece


async def restore(reader: FileReader, piece: Piece) -> bytes:
    return piece.data if piece.kind is PieceKind.TEXT else await _unpack(reader, piece.data)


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
