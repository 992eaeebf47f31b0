"""Removes the files from originals that were stored before them, or that were never packed.

A chunk restores the same bytes in either form, so this can run beside readers, and be interrupted.
"""

import asyncio

from zmqchat.errors import Refused, UnreadableFile
from zmqchat.features.email.intake import originals, packing
from zmqchat.features.email.intake.originals import Chunks, MailRow
from zmqchat.features.email.intake.queries import decode_envelope
from zmqchat.store.db import bulk
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.dialects.sqlite_checkpoints import bulk_mode
from zmqchat.store.db.transactions import ProgressCallback, Transactions
from zmqchat.store.messages.file_reader import FileReader
from zmqchat.store.models import ConversationTable, FileTable, MessageTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable, MailChunkTable


async def repack_all(
    transactions: Transactions, reader: FileReader, report: ProgressCallback
) -> int:
    """Return the number of originals that were checked."""
    table, chunk, count = IncomingMailTable, MailChunkTable, 0
    plain = chunk.select(chunk.mail).where(chunk.number >= 0)
    where = (table.last_seq > table.seq) & table.id.in_(plain)
    for count, row in enumerate(bulk.scan(transactions.reader, [table.key], where), 1):
        mail = MailRow(*row)
        replace_chunks(transactions, mail, await pack(reader, mail))
        report(f"checked {count:,} e-mail originals")
    return count


async def pack(reader: FileReader, row: MailRow) -> Chunks:
    """Return those chunks of an original that are smaller when packed."""
    mail = await reader.query(IncomingMailTable.select().where(row.where).first)
    if mail is None:
        return {}
    size = decode_envelope(mail.envelope).original_bytes
    try:
        original = b"".join([chunk async for chunk in originals.read(reader, row, size)])
    except UnreadableFile:
        raise
    except Refused:  # the original has been deleted
        return {}
    keys = await reader.query(_list_file_keys, mail)
    stored = [(key, await reader.read_whole(mail.customer, key) or b"") for key in keys]
    packed = await asyncio.to_thread(lambda: list(packing.pack(original, stored)))
    return {~number: data for number, data in enumerate(packed) if data is not None}


def replace_chunks(transactions: Transactions, row: MailRow, chunks: Chunks) -> None:
    database, table = transactions.database, MailChunkTable
    owner = IncomingMailTable.select(IncomingMailTable.id).where(row.where)
    for number, data in chunks.items():
        update = table.update(number=number, data=data)
        with bulk.paced(), bulk_mode(database), transactions.write():
            update.where(table.mail == owner, originals.is_chunk(number)).execute(database)


def _list_file_keys(database: Database, mail: IncomingMailTable) -> list[str]:
    query = FileTable.select(FileTable.key)
    query = query.join(MessageTable, on=MessageTable.id == FileTable.message)
    query = query.join(ConversationTable).where(
        ConversationTable.customer == mail.customer,
        MessageTable.seq.between(mail.seq, mail.last_seq),
    )
    return [key for (key,) in fetch_rows(database, query)]
