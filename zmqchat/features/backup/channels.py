"""Keeps a restore from bringing back erased mail, and from sending an answer twice."""

from __future__ import annotations

from zmqchat.store.channels import receipts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import EventTable, fetch_rows
from zmqchat.store.models.channels import ChannelKeyTable
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.store.outbound.event_queue import IS_CHANNEL_ANSWER


def copy_keys_of_deleted_mail(transactions: Transactions, replaced: Database) -> None:
    """Make deleted mail count as received, since mailboxes are read from the backup's position."""
    keys = ChannelKeyTable.select(ChannelKeyTable.key_hash)
    mails = IncomingMailTable.select(IncomingMailTable.key_hash)
    with replaced.connection_context():
        deleted = set(fetch_rows(replaced, keys)).difference(fetch_rows(replaced, mails))
    with transactions.write():
        for (key_hash,) in deleted.difference(fetch_rows(transactions.database, keys)):
            receipts.add_key(transactions.database, key_hash)


def claim_queued_answers(transactions: Transactions) -> None:
    """Let queued answers end as ``unknown``, since they may have left; see `channel_answers`."""
    with transactions.write():
        EventTable.update(target="restore").where(IS_CHANNEL_ANSWER).execute(transactions.database)
