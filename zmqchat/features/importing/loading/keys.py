"""The hashes by which a later run recognises what an earlier one has stored."""

import hashlib
from typing import Any

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, insert_new_rows
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models.imports import ERASED_ADDRESS_ORIGIN, SHARED_ORIGIN, ImportKeyTable

COLUMNS = ("origin", "key_hash", "number")
_PAGE_ROWS = 5000


class Keys:
    """Hashes with the database's secret, since an outside id may contain an address."""

    def __init__(self, transactions: Transactions, scope: str) -> None:
        secret = bytes.fromhex(transactions.erased_names.hash_name(f"import\n{scope}"))
        self._hash = hashlib.blake2b(key=secret, digest_size=16)

    def number(self, text: str) -> int:
        return int.from_bytes(self._digest(text)[:8]) >> 1

    def mark(self, text: str) -> int:
        return self.number(f"mark {text}")

    def hex(self, text: str) -> str:
        return self._digest(text).hex()

    def _digest(self, text: str) -> bytes:
        state = self._hash.copy()
        state.update(text.encode(errors="replace"))
        return state.digest()


def find_erasure(transactions: Transactions, address: str, channel: str = "") -> int | None:
    """Return when a person with this address was last erased."""
    key = _address_key(transactions, address, channel)
    return find_shared(transactions.database, key, ERASED_ADDRESS_ORIGIN)


def put_erasure(transactions: Transactions, address: str, channel: str, now_ms: int) -> None:
    key = _address_key(transactions, address, channel)
    put_shared(transactions.database, key, now_ms, ERASED_ADDRESS_ORIGIN)


def _address_key(transactions: Transactions, address: str, channel: str) -> int:
    """An e-mail address has the same key in every channel."""
    text = address.lower() if "@" in address else f"{channel} {address}"
    return Keys(transactions, "erased addresses").number(text)


def find_shared(database: Database, key: int, origin: int = SHARED_ORIGIN) -> int | None:
    return next((number for (number,) in _select_shared(database, origin, key)), None)


def put_shared(database: Database, key: int, number: int = 0, origin: int = SHARED_ORIGIN) -> None:
    table = ImportKeyTable
    if not insert_new_rows(database, table, COLUMNS, [(origin, key, number)]):
        update = table.update(number=number)
        update.where(table.origin == origin, table.key_hash == key).execute(database)


def read_all(database: Database, origin: int) -> dict[int, int]:
    found: dict[int, int] = {}
    while True:
        page = _select_page(database, origin, next(reversed(found), -1))
        found.update(page)
        if len(page) < _PAGE_ROWS:
            return found


@PreparedQuery
def _select_shared(origin: int, key: int) -> Any:
    table = ImportKeyTable
    return table.select(table.number).where(table.origin == origin, table.key_hash == key)


@PreparedQuery
def _select_page(origin: int, after_key: int) -> Any:
    table = ImportKeyTable
    query = table.select(table.key_hash, table.number).order_by(table.key_hash).limit(_PAGE_ROWS)
    return query.where(table.origin == origin, table.key_hash > after_key)
