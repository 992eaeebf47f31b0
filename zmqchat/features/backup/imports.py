"""Keeps an import after a restore from bringing back people who are not in the backup."""

from __future__ import annotations

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.imports import ERASED_ADDRESS_ORIGIN, ImportKeyTable


def copy_erased_addresses(transactions: Transactions, replaced: Database) -> None:
    table, origin = ImportKeyTable, ERASED_ADDRESS_ORIGIN
    query = table.select(table.key_hash, table.number).where(table.origin == origin)
    with replaced.connection_context():
        rows = fetch_rows(replaced, query)
    with transactions.write():
        for key_hash, erased_at in rows:
            row = table.insert(origin=origin, key_hash=key_hash, number=erased_at)
            row.on_conflict_replace().execute(transactions.database)
