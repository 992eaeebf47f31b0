"""Stores the hashes of single-use values until they expire, so that no node accepts one twice."""

import hashlib
from collections.abc import Mapping

from peewee import chunked

from zmqchat.store.db import believed_date
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import SsoNonceTable, fetch_rows

ROWS_PER_STATEMENT = 400
LATE_REQUEST_MS = 24 * 3600 * 1000  # how long the id of a request is remembered


def consume(
    database: Database, now_ms: int, expiries_ms: Mapping[str, int], *, purge: bool = True
) -> set[str]:
    """Mark nonces as used, and return those that were unused. Needs a serialized transaction."""
    table = SsoNonceTable
    unused = {_hash(nonce): nonce for nonce in expiries_ms}
    for keys in chunked(list(unused), ROWS_PER_STATEMENT):
        for (key,) in fetch_rows(database, table.select(table.key).where(table.key.in_(keys))):
            del unused[key]
        if rows := [(key, expiries_ms[unused[key]]) for key in keys if key in unused]:
            if purge:
                believed_ms = believed_date.expiry_time_ms(database, now_ms)
                table.delete().where(table.expires_at < believed_ms).execute(database)
            table.insert_many(rows, [table.key, table.expires_at]).execute(database)
    return set(unused.values())


def consume_tickets(
    transactions: Transactions, expiries_ms: Mapping[str, int], *, purge: bool = True
) -> set[str]:
    """Like `consume`, but reject tickets that have just expired: their rows may be deleted."""
    with transactions.serialized() as now_ms:
        valid = {nonce: at_ms for nonce, at_ms in expiries_ms.items() if at_ms > now_ms}
        return consume(transactions.database, now_ms, valid, purge=purge)


def remember_request(transactions: Transactions, nonce: str) -> None:
    with transactions.serialized() as now_ms:
        consume(transactions.database, now_ms, {nonce: now_ms + LATE_REQUEST_MS})


def is_used(database: Database, nonce: str) -> bool:
    """An expired nonce counts until `consume` deletes it."""
    return bool(SsoNonceTable.select().where(SsoNonceTable.key == _hash(nonce)).exists(database))


def _hash(nonce: str) -> str:
    return hashlib.sha256(nonce.encode()).hexdigest()
