"""Keyed hashes of erased names, which prevent a name from being reused.

The hashes alone don't reveal the names. The key is in the same database, because every node needs
it to check a name.

A site user may return after an erasure; see `zmqchat.store.accounts.returns`. Her row then keeps
its time, but gets a *returned* hash, which blocks no write. A second erasure adds another row.
"""

import hmac
import secrets
from collections.abc import Iterable
from typing import Any

from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.key_values import ERASE_KEY
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import Erasure
from zmqchat.store.models import ErasureTable, fetch_rows

PSEUDONYM_PREFIX = "erased-"
PSEUDONYM_CHARS = 8  # how much of the hash appears in a pseudonym
# These marks replace the first digit of a hash.
_SILENT = "-"
_RETURNED = "+"


class ErasedNames:
    """Hashes names with a database-specific key."""

    def __init__(self, key: bytes) -> None:
        self._key = key

    @classmethod
    def load(cls, database: Database) -> ErasedNames:
        """Load or create the database's key. Blocking. ``database`` must be writable."""
        key = key_values.set_default(database, ERASE_KEY, secrets.token_hex(32))
        return cls(bytes.fromhex(key))

    @classmethod
    def read(cls, database: Database) -> ErasedNames:
        """Load the key of a database that has been opened for writing before."""
        return cls(bytes.fromhex(key_values.get(database, ERASE_KEY) or ""))

    def hash_name(self, name: str) -> str:
        return hmac.digest(self._key, name.encode(errors="replace"), "sha256").hex()

    def pseudonym(self, name: str) -> str:
        """Return the pseudonym of an erased person, for rows that must remain."""
        return PSEUDONYM_PREFIX + self.hash_name(name)[:PSEUDONYM_CHARS]

    def is_erased(self, database: Database, name: str) -> bool:
        return bool(_select_erasure(database, self.hash_name(name)))

    def drop_erased(self, database: Database, names: Iterable[str]) -> list[str]:
        """Return the other names, with one query."""
        by_hash, column = {self.hash_name(name): name for name in names}, ErasureTable.name_hash
        erased = fetch_rows(database, ErasureTable.select(column).where(column.in_(list(by_hash))))
        return [name for name_hash, name in by_hash.items() if (name_hash,) not in erased]


@PreparedQuery
def _select_erasure(name_hash: str) -> Any:
    return ErasureTable.select(ErasureTable.name_hash).where(ErasureTable.name_hash == name_hash)


def find_erasure_time(database: Database, name_hash: str) -> int:
    """Return the time of a name's last erasure, even if its owner has returned; 0 if none."""
    rows = _select_times(database, [name_hash, to_returned(name_hash)])
    return max((at_ms for (at_ms,) in rows), default=0)


@PreparedQuery
def _select_times(hashes: list[str]) -> Any:
    return ErasureTable.select(ErasureTable.erased_at).where(ErasureTable.name_hash.in_(hashes))


def to_returned(name_hash: str) -> str:
    """Mark an erasure whose person has returned. It still ends earlier identities and data."""
    return _RETURNED + name_hash[1:]


def is_returned(name_hash: str) -> bool:
    return name_hash.startswith(_RETURNED)


def to_silent(name_hash: str) -> str:
    """Mark an erasure that found nothing: a restore repeats it, but no client has to reload."""
    return _SILENT + name_hash[1:]


def erased_since(database: Database, since_ms: int) -> list[Erasure]:
    """List erasures at ``since_ms`` or later, oldest first; see `accounts.changed_since`."""
    erasures = (Erasure(*row) for row in _select_since(database, since_ms))
    return [one for one in erasures if not one.name_hash.startswith(_SILENT)]


@PreparedQuery
def _select_since(since_ms: int) -> Any:
    query = ErasureTable.select(ErasureTable.name_hash, ErasureTable.erased_at)
    return query.where(ErasureTable.erased_at >= since_ms).order_by(ErasureTable.erased_at)
