"""Keeps an import after a restore from bringing back people who are not in the backup."""

from collections.abc import Iterable, Iterator

from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.table_copy import Row
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models.imports import ERASED_ADDRESS_ORIGIN, ImportKeyTable


def read_erased_addresses(replaced: Database) -> Iterator[Row]:
    table = ImportKeyTable
    is_erased = table.origin == ERASED_ADDRESS_ORIGIN
    return read_rows(replaced, table.key_hash, table.number, where=is_erased)


def add_erased_addresses(transactions: Transactions, rows: Iterable[Row]) -> None:
    table, origin = ImportKeyTable, ERASED_ADDRESS_ORIGIN
    with transactions.write():
        for key_hash, erased_at in rows:
            row = table.insert(origin=origin, key_hash=key_hash, number=erased_at)
            row.on_conflict_replace().execute(transactions.database)
