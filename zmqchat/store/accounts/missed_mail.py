"""Makes a sender's set-aside mail count as new when an agent takes back a block or *Spam*.

A mail is set aside for `KEPT_MS`, and counts as new from the start of that period. `renew` starts
the period again, which also leaves the agents time to read a mail that was about to expire.
"""

from typing import Any

import msgspec

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.incoming_mail import KEPT_MS, IncomingMailTable

# Mail with these reasons counts as new only if it was missed.
IS_JUNK: Any = IncomingMailTable.aside_reason.in_(["spam", "rule", "blocked"])
IS_MISSED: Any = IncomingMailTable.expires_at > IncomingMailTable.at + KEPT_MS


def renew(database: Database, now_ms: int, customer: str) -> None:
    """Renew the junk that replies to a conversation or is from its sender, in a transaction."""
    table, known = IncomingMailTable, ChannelAddressTable
    matches = [table.customer == customer]
    query = known.select(known.address, known.via).where(known.customer == customer)
    for address, via in fetch_rows(database, query):
        if address:
            matches.append(table.address == address)
        elif via:  # a no-reply sender is stored only in the envelope
            is_named = table.envelope.contains(msgspec.json.encode(via).decode())
            matches.append((table.address == "") & is_named)
    for match in matches:
        update = table.update(expires_at=now_ms + KEPT_MS)
        update.where(match, IS_JUNK, table.at < now_ms).execute(database)
