"""Keeps the erasures and sign-outs of the replaced database effective after a restore."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from zmqchat.features.backup.salvage import read_checked_rows, read_rows
from zmqchat.features.backup.table_copy import Row
from zmqchat.features.email.corrections import merged_senders
from zmqchat.features.privacy import ownership, privacy
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import ErasedNames, to_silent
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData
from zmqchat.store.models import (
    ErasureTable,
    SettingTable,
    SignOutTable,
    columns_with_names,
    tables,
)


def find_erase_key(replaced: Database) -> bytes:
    is_key = SettingTable.key == key_values.ERASE_KEY
    (key,) = next(read_rows(replaced, SettingTable.value, where=is_key), ("",))
    return bytes.fromhex(key)


def read_erase_key(replaced: Database) -> Iterator[Row]:
    key = find_erase_key(replaced)
    if not key and any(read_erasures(replaced)):
        raise ValueError("the key is missing")
    yield (key.hex(),)


def read_erasures(replaced: Database) -> Iterator[Row]:
    return read_checked_rows(replaced, ErasureTable.name_hash, ErasureTable.erased_at)


def read_sign_outs(replaced: Database) -> Iterator[Row]:
    return read_checked_rows(replaced, SignOutTable.sign_in, SignOutTable.at)


def reapply_erasures(
    transactions: Transactions, key: str, erasures: Iterable[Row], data: FeatureData, desk: str
) -> int:
    """Reapply the erasures that are newer than the backup, and count the erased people."""
    database = transactions.database
    missing = {
        name_hash: at_ms
        for name_hash, at_ms in erasures
        if not ErasureTable.select()
        .where(ErasureTable.name_hash == name_hash, ErasureTable.erased_at >= at_ms)
        .exists(database)
    }
    if not missing:
        return 0
    merged_senders.repair_all(transactions)  # or one buyer's erasure would cover all
    names = ErasedNames(bytes.fromhex(key))
    to_erase = {name for name in _read_names(database) if names.hash_name(name) in missing}
    for name in sorted(to_erase):
        privacy.erase(transactions, data, name, desk=desk)
    count = len(to_erase)
    if count < len(missing):
        count += _erase_addresses(transactions, data, names, missing)
    # Also copy the erasures of people who are not in the backup, provided the hash keys match.
    if key == key_values.get(database, key_values.ERASE_KEY):
        with transactions.write():
            for name_hash, at_ms in missing.items():
                row = ErasureTable.insert(name_hash=name_hash, erased_at=at_ms)
                row.on_conflict_ignore().execute(database)
    return count


def _erase_addresses(
    transactions: Transactions, data: FeatureData, names: ErasedNames, hashes: Collection[str]
) -> int:
    def is_erased(address: str) -> bool:
        name_hash = names.hash_name(privacy.to_erased_name(address))
        return name_hash in hashes or to_silent(name_hash) in hashes

    erased = set(filter(is_erased, ownership.scan_addresses(transactions.database)))
    return sum(any(privacy.erase_address(transactions, data, one).values()) for one in erased)


def _read_names(database: Database) -> Iterator[str]:
    """Yield the account names that appear in any table."""
    for model in tables():
        for column in columns_with_names(model):
            rows = database.execute(model.select(column).distinct())
            yield from (name for (name,) in rows if name is not None)


def add_sign_outs(transactions: Transactions, sign_outs: Iterable[Row]) -> None:
    with transactions.write():
        for sign_in, at_ms in sign_outs:
            row = SignOutTable.insert(sign_in=sign_in, at=at_ms)
            row.on_conflict_ignore().execute(transactions.database)
