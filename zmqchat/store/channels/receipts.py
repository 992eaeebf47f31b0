"""What channels have received, and how far they have read.

Store a key, its messages and the read position in one transaction. The unique key then prevents
duplicates, also if two nodes read the same channel.
"""

from __future__ import annotations

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models.channels import ChannelKeyTable, ChannelPositionTable, MessengerMessageTable


def has_key(database: Database, key_hash: str) -> bool:
    query = ChannelKeyTable.select().where(ChannelKeyTable.key_hash == key_hash)
    return bool(query.exists(database))


def add_key(database: Database, key_hash: str) -> bool:
    """Record a key in an open transaction; return False if it was received before."""
    insert = ChannelKeyTable.insert(key_hash=key_hash).on_conflict_ignore()
    return bool(insert.as_rowcount().execute(database))


def find_outside_id(database: Database, customer: str, seq: int) -> str:
    """Return the id that a customer's message has in their messenger, or ""."""
    table = MessengerMessageTable
    query = table.select(table.outside_id).order_by(table.seq.desc()).limit(1)
    query = query.where(table.customer == customer, table.seq <= seq, table.last_seq >= seq)
    return query.scalar(database) or ""


def read_position(database: Database, channel: str) -> str | None:
    table = ChannelPositionTable
    query = table.select(table.position).where(table.channel == channel)
    position: str | None = query.scalar(database)
    return position


def set_position(database: Database, channel: str, position: str) -> None:
    """Store a read position in an open transaction."""
    table = ChannelPositionTable
    if not table.update(position=position).where(table.channel == channel).execute(database):
        table.insert(channel=channel, position=position).on_conflict_ignore().execute(database)


def store_position(transactions: Transactions, channel: str, position: str) -> None:
    with transactions.write():
        set_position(transactions.database, channel, position)
