"""Recognises a conversation that begins with the redirected copy of somebody else's e-mail.

That copy stays its sender's, so the new contact's data download leaves it out.
"""

from __future__ import annotations

from msgspec.json import decode

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable


def find_last_seq(database: Database, customer: str) -> int:
    """Return the seq of the copy's last message, or 0 without such a copy."""
    table = IncomingMailTable
    query = table.select(table.envelope, table.address, table.last_seq)
    query = query.where(table.customer == customer, table.seq == 1)
    for stored, owner, last_seq in fetch_rows(database, query):
        envelope = decode(stored)
        is_copy = envelope.get("via") and not envelope.get("originalBytes")
        contact = envelope.get("sender")
        if is_copy and contact and contact["address"] != owner:
            return int(last_seq)
    return 0
