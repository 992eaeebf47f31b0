"""Removes the files from originals that were stored before them, or by release 0.4.

A chunk restores the same bytes in either form, so this can run beside readers, and be interrupted.
"""

from __future__ import annotations

import contextlib

from zmqchat.errors import Refused
from zmqchat.features.email.intake import originals, packing
from zmqchat.features.email.intake.originals import MailRow
from zmqchat.features.email.intake.queries import decode_envelope
from zmqchat.store.db import bulk
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.dialects.sqlite import bulk_mode
from zmqchat.store.db.transactions import ProgressCallback, Transactions
from zmqchat.store.messages import files
from zmqchat.store.models import ConversationTable, FileTable, MessageTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable, MailChunkTable


def repack_all(transactions: Transactions, report: ProgressCallback) -> int:
    """Return the number of originals that were checked."""
    table, chunk, count = IncomingMailTable, MailChunkTable, 0
    plain = chunk.select(chunk.mail).where(chunk.number >= 0)
    where = (table.last_seq > table.seq) & table.id.in_(plain)
    for count, row in enumerate(bulk.scan(transactions.reader, [table.key], where), 1):
        repack(transactions, MailRow(*row))
        report(f"checked {count:,} e-mail originals")
    return count


def repack(transactions: Transactions, row: MailRow) -> None:
    database, reader, table = transactions.database, transactions.reader, MailChunkTable
    mail = IncomingMailTable.select().where(row.where).first(reader)
    if mail is None:
        return
    count = -(-decode_envelope(mail.envelope).original_bytes // files.CHUNK_BYTES)
    with contextlib.suppress(Refused):  # the original has been deleted
        original = b"".join(originals.read_chunk(reader, row, number) for number in range(count))
        stored = originals.read_files(reader, mail.customer, _list_file_keys(reader, mail))
        owner = IncomingMailTable.select(IncomingMailTable.id).where(row.where)
        for number, packed in enumerate(packing.pack(original, stored)):
            if packed is not None:
                update = table.update(number=~number, data=packed)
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
