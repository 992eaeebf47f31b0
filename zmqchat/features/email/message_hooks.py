"""Runs in the transaction that edits or withdraws a message, on a node or in an import."""

import msgspec

from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.rows import MessageRow
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable, MailChunkTable


def on_edit(database: Database, row: ConversationTable, new: MessageRow) -> None:
    """Delete the original and the layout of a withdrawn message: they repeat parts of it."""
    if new.is_withdrawn and (new.client_id or "").startswith(f"{EMAIL_CHANNEL}:"):
        table = IncomingMailTable
        mails = table.select(table.id, table.envelope).where(
            table.customer == row.customer, table.seq <= new.seq, table.last_seq >= new.seq
        )
        for mail, stored in fetch_rows(database, mails):
            MailChunkTable.delete().where(MailChunkTable.mail == mail).execute(database)
            envelope = msgspec.json.decode(stored)
            if envelope.pop("layout", ""):
                encoded = msgspec.json.encode(envelope).decode()
                table.update(envelope=encoded).where(table.id == mail).execute(database)
