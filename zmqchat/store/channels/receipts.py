"""What channels have received, and how far they have read.

Store a key, its messages and the read position in one transaction. The unique key then prevents
duplicates, also if two nodes read the same channel.
"""

from collections.abc import Collection
from typing import Any

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, insert_new_rows
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models.channels import (
    ChannelKeyTable,
    ChannelPositionTable,
    MessengerMessageTable,
)


def has_key(database: Database, key_hash: str) -> bool:
    return bool(_select_keys(database, [key_hash]))


@PreparedQuery
def _select_keys(keys: list[str]) -> Any:
    column = ChannelKeyTable.key_hash
    return ChannelKeyTable.select(column).where(column.in_(keys))


def add_key(database: Database, key_hash: str) -> bool:
    """Record a key in an open transaction; return False if it was received before."""
    return bool(_insert_keys(database, [key_hash]))


def add_keys(database: Database, keys: Collection[str]) -> set[str]:
    """Record several keys in an open transaction; return those that are new."""
    new = sorted(set(keys) - {key for (key,) in _select_keys(database, list(keys))})
    if len(new) > 1:
        with database.atomic() as savepoint:
            if _insert_keys(database, new) == len(new):
                return set(new)
            savepoint.rollback()  # another node has just stored some of them
    return {key for key in new if add_key(database, key)}


def _insert_keys(database: Database, keys: list[str]) -> int:
    return insert_new_rows(database, ChannelKeyTable, ["key_hash"], [(key,) for key in keys])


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
