"""Keeps a restore from reviving drafts that were sent, discarded or erased since the backup."""

import hashlib
from collections.abc import Iterable, Iterator

from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.table_copy import Row
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.letters import LetterTable


def read_ended_drafts(replaced: Database) -> Iterator[Row]:
    table = LetterTable
    columns = (table.author, table.client_id, table.state, table.version, table.updated_at)
    for author, client_id, *ending in read_rows(replaced, *columns, where=table.content.is_null()):
        yield (_hash_letter(author, client_id), *ending)


def end_drafts(transactions: Transactions, ended: Iterable[Row]) -> None:
    table = LetterTable
    query = table.select(table.id, table.author, table.client_id).where(table.state == "draft")
    with transactions.write():
        rows = fetch_rows(transactions.database, query)
        drafts = {_hash_letter(author, client_id): row for row, author, client_id in rows}
        for key, state, version, at_ms in ended:
            if key in drafts:
                update = table.update(state=state, version=version, updated_at=at_ms, content=None)
                update.where(table.id == drafts[key]).execute(transactions.database)


def _hash_letter(author: str, client_id: str) -> str:
    """No erasure reaches a saved carry-over, so it must not contain names."""
    return hashlib.sha256(f"{author}\0{client_id}".encode()).hexdigest()
