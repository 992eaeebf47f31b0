"""Stores the hashes of single-use values until they expire, so that no node accepts one twice."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping

from peewee import chunked

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import SsoNonceTable, fetch_rows

ROWS_PER_STATEMENT = 400


def consume(database: Database, now_ms: int, expiries_ms: Mapping[str, int]) -> set[str]:
    """Mark nonces as used, and return those that were unused. Needs a serialized transaction."""
    table = SsoNonceTable
    unused = {hashlib.sha256(nonce.encode()).hexdigest(): nonce for nonce in expiries_ms}
    for keys in chunked(list(unused), ROWS_PER_STATEMENT):
        for (key,) in fetch_rows(database, table.select(table.key).where(table.key.in_(keys))):
            del unused[key]
        if rows := [(key, expiries_ms[unused[key]]) for key in keys if key in unused]:
            table.delete().where(table.expires_at < now_ms).execute(database)
            table.insert_many(rows, [table.key, table.expires_at]).execute(database)
    return set(unused.values())


def consume_tickets(transactions: Transactions, expiries_ms: Mapping[str, int]) -> set[str]:
    """Like `consume`, but reject tickets that have just expired: their rows may be deleted."""
    with transactions.serialized() as now_ms:
        valid = {nonce: at_ms for nonce, at_ms in expiries_ms.items() if at_ms > now_ms}
        return consume(transactions.database, now_ms, valid)
