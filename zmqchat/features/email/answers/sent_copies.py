"""Stores replies until they are in their mailbox's Sent folder.

The transaction that claims an answer also completes its copy, so a crash cannot separate the two.
"""

import contextlib
import io
import logging
import secrets
from collections.abc import AsyncIterator, Iterable, Iterator
from typing import Any, NamedTuple

from peewee import Value

from zmqchat.config import MailboxConfig
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages.delivery_rules import ARRIVED
from zmqchat.store.messages.files import CHUNK_BYTES
from zmqchat.store.models import DeliveryStateTable, MessageTable, fetch_rows
from zmqchat.store.models.sent_copies import SentCopyTable
from zmqchat.store.outbound.channel_answers import ChannelStep, QueuedAnswer

log = logging.getLogger(__name__)

KEPT_MS = 7 * 24 * 3600 * 1000
MAX_DUE = 200  # per check of the folder


class SentCopy(NamedTuple):
    """A copy that is due."""

    key: str
    reply_key: str


async def prepare(
    store: Store, mailbox: MailboxConfig, first: QueuedAnswer, reply_key: str, mail: OutgoingMail
) -> ChannelStep | None:
    """Begin a copy, if one is wanted. Return the step that completes it, for the answer's claim."""
    if not (mailbox.sent_folder and mailbox.imap_server) or first.is_automatic:
        return None
    if mail.size > CHUNK_BYTES and not await store.read(
        store.file_limits.has_disk_space, mail.size
    ):
        log.warning("the disk is nearly full, sending a large e-mail without a copy in Sent")
        return None
    table, key, message = SentCopyTable, secrets.token_hex(16), int(first.message.id, 16)
    row = {"key": key, "mailbox": mailbox.id, "reply_key": reply_key, "message": message}
    now_ms = await store.time_ms()

    def add(database: Database, number: int, data: bytes) -> None:
        if MessageTable.select().where(MessageTable.id == message).exists(database):
            insert = table.insert(row, number=number, at=now_ms, data=data)
            insert.on_conflict_ignore().execute(database)

    def write(transactions: Transactions, number: int, data: bytes) -> None:
        with transactions.write():
            add(transactions.database, number, data)

    def complete(database: Database) -> None:
        table.delete().where(table.message == message, table.key != key).execute(database)
        add(database, 0, first_chunk)

    chunks = _to_chunks(mail.pieces())
    first_chunk = next(chunks)
    for number, chunk in enumerate(chunks, 1):
        await store.write_chunk(write, number, chunk)
    return complete


def _to_chunks(pieces: Iterable[bytes]) -> Iterator[bytes]:
    rest = b""
    for piece in pieces:
        rest += piece
        while len(rest) > CHUNK_BYTES:
            yield rest[:CHUNK_BYTES]
            rest = rest[CHUNK_BYTES:]
    yield rest


def list_due(database: Database, mailbox: str, now_ms: int, delay_ms: int) -> list[SentCopy]:
    """List the copies of answers that are known to have left, oldest first."""
    table, state = SentCopyTable, DeliveryStateTable
    has_left = state.state.in_([str(one) for one in (DeliveryState.SENT, *ARRIVED)])
    sent_at: Any = state.select(state.at).where(state.message == table.message, has_left).limit(1)
    query = table.select(table.key, table.reply_key).order_by(table.id).limit(MAX_DUE)
    is_due = Value(now_ms - delay_ms) >= sent_at
    query = query.where(table.mailbox == mailbox, table.number == 0, is_due)
    return [SentCopy(*row) for row in fetch_rows(database, query)]


@contextlib.asynccontextmanager
async def read(store: Store, copy: SentCopy) -> AsyncIterator[bytes | None]:
    """Hold an e-mail within the `FileBudget`. It is None if its deletion has begun."""
    table = SentCopyTable
    listing = table.select(table.number).where(table.key == copy.key).order_by(table.number)
    numbers = await store.read(fetch_rows, listing)
    async with store.file_budget.reserve(len(numbers) * CHUNK_BYTES):
        raw = io.BytesIO()
        for (number,) in numbers:
            query = table.select(table.data).where(table.key == copy.key, table.number == number)
            raw.writelines(data for (data,) in await store.read(fetch_rows, query))
        is_complete = (0,) in numbers and await store.read(fetch_rows, listing) == numbers
        yield raw.getvalue() if is_complete else None


async def delete(store: Store, reply_key: str) -> None:
    await _delete(store, SentCopyTable.reply_key == reply_key)


async def delete_expired(store: Store, now_ms: int) -> None:
    await _delete(store, SentCopyTable.at < now_ms - KEPT_MS)


async def _delete(store: Store, where: Any) -> None:
    table = SentCopyTable

    def delete_chunk(transactions: Transactions, row: int) -> None:
        with transactions.write():
            table.delete().where(table.id == row, where).execute(transactions.database)

    query = table.select(table.id).where(where).order_by(table.number)
    for (row,) in await store.read(fetch_rows, query):
        await store.write(delete_chunk, row)
