"""Records which scheduled messages were cancelled, so that a restore does not revive them.

A missing scheduled row would not show that: the message may have been delivered.
"""

import hashlib
from collections.abc import Mapping

from peewee import chunked

from zmqchat.store.db import believed_date
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import CancelledMessageTable

RETENTION_MS = 366 * 24 * 3600 * 1000
ROWS_PER_STATEMENT = 400


def to_key(author: str, client_id: str) -> str:
    return hashlib.sha256(f"{author}\n{client_id}".encode()).hexdigest()


def record(database: Database, now_ms: int, author: str, client_id: str) -> None:
    """Store a cancellation and delete the expired ones, inside a transaction."""
    cutoff_ms = believed_date.expiry_time_ms(database, now_ms) - RETENTION_MS
    CancelledMessageTable.delete().where(CancelledMessageTable.at < cutoff_ms).execute(database)
    put(database, {to_key(author, client_id): now_ms})


def put(database: Database, times_ms: Mapping[str, int]) -> None:
    """Store cancellations by their keys, replacing earlier times."""
    table = CancelledMessageTable
    for rows in chunked(times_ms.items(), ROWS_PER_STATEMENT):
        table.insert_many(rows, [table.key, table.at]).on_conflict_replace().execute(database)
