"""Keeps the erasures and sign-outs of the replaced database effective after a restore."""

from collections.abc import Callable, Iterable, Iterator, Mapping

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.backup.salvage import read_checked_rows, read_rows
from zmqchat.features.backup.table_copy import Row
from zmqchat.features.email.intake.lookup import list_owned, to_address_name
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
    known = _index_latest(read_erasures(database))
    missing = {
        name_hash: at_ms
        for name_hash, at_ms in erasures
        if at_ms > known.get(to_silent(name_hash), -1)
    }
    if not missing:
        return 0
    names, latest = ErasedNames(bytes.fromhex(key)), _index_latest(missing.items())

    def find_time(name: str) -> int | None:
        return latest.get(to_silent(names.hash_name(name)))

    accounts = {name: at for name in _read_names(database) if (at := find_time(name)) is not None}
    addresses = _list_erased_addresses(database, list(accounts), find_time)
    count, counted = _erase_accounts(transactions, data, accounts, addresses, desk)
    if len(accounts) < len(missing):
        for address in set(ownership.scan_addresses(database)):
            if (at_ms := find_time(to_address_name(address))) is not None:
                rows = privacy.erase_address(transactions, data, address, at_ms=at_ms)
                count += any(rows.values()) and address not in counted
    # Also copy the erasures of people who are not in the backup, provided the hash keys match.
    if key == key_values.get(database, key_values.ERASE_KEY):
        with transactions.write():
            for name_hash, at_ms in missing.items():
                privacy.put_tombstone(database, name_hash, at_ms)
    return count


def _index_latest(erasures: Iterable[Row]) -> dict[str, int]:
    """Return the latest times by silent hash, since an address can have both kinds of tombstone."""
    by_time = sorted(erasures, key=lambda row: row[1])
    return {to_silent(name_hash): at_ms for name_hash, at_ms in by_time}


def _list_erased_addresses(
    database: Database, names: list[str], find_time: Callable[[str], int | None]
) -> set[str]:
    """List the accounts' addresses that their erasures have included.

    The tombstones decide, since an address may have been shared or unlinked after the backup. The
    backup decides only without one, as for an address that the account no longer had.
    """
    own = set(ownership.find(database, names).addresses)
    return {
        address
        for name in names
        for address in list_owned(database, name)
        if find_time(to_address_name(address)) is not None
        or (address in own and find_time(ownership.to_shared_name(address)) is None)
    }


def _erase_accounts(
    transactions: Transactions,
    data: FeatureData,
    times: Mapping[str, int],
    addresses: set[str],
    desk: str,
) -> tuple[int, set[str]]:
    """Return the number of people and their addresses. An address's accounts are one person."""
    database, count = transactions.database, 0
    owned = {name: addresses.intersection(list_owned(database, name)) for name in times}
    counted: set[str] = set()
    included: set[str] = set()
    # Contacts come first, since their erasure includes conversations without an address.
    for name in sorted(times, key=lambda one: (-len(owned[one]), times[one], one)):
        if name in included:
            continue
        included.update(privacy.list_erased_with(database, name))
        try:
            privacy.erase(
                transactions, data, name, desk=desk, addresses=addresses, at_ms=times[name]
            )
        except Refused as refused:
            if refused.code not in (ErrorCode.NOT_FOUND, ErrorCode.ERASED):
                raise
            continue  # the name was only in rows that an earlier erasure has deleted
        count += counted.isdisjoint(owned[name])
        counted.update(owned[name])
    return count, counted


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
