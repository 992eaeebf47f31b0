"""Rows of the carry-over that describe one person.

No erasure reaches a saved carry-over. So a row has a hash instead of the name, and its values can
be decrypted only with that name.

Some customers return under their old name even if the backup lacks it. If their access has ended,
the restore needs that name. `read_names` lists these, and they are saved only while the database is
half restored, when nobody can be erased.
"""

import contextlib
from collections.abc import Iterable, Iterator
from typing import Any

import msgspec

from zmqchat.features.backup.revocations import find_erase_key, read_erasures
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.table_copy import Row, stream_rows
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import VISITOR_PREFIX, get_customer_channel
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store.accounts import returns
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.db.records import Returning
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable, CustomerDetailsTable, UserTable


def read_names(replaced: Database) -> Iterator[Row]:
    """Yield the visitors and site users who are blocked, or whose access from links has ended."""
    user = UserTable
    has_ended = (user.disabled_at > 0) | (user.link_access_ended_at > 0)
    rows = read_rows(replaced, user.name, where=has_ended & (user.role == Role.CUSTOMER))
    return _select_names(replaced, (name for (name,) in rows))


def read_names_with_revoked_links(replaced: Database) -> Iterator[Row]:
    """A revocation needs no account."""

    def read() -> Iterator[str]:
        table = CustomerDetailsTable
        for name, *columns in read_rows(replaced, table.customer, table.details_json, table.edits):
            with contextlib.suppress(msgspec.DecodeError):  # `read_addresses` reports it
                if customer_profile.decode(*columns)[1].links_revoked_at:
                    yield name

    return _select_names(replaced, read())


def _select_names(replaced: Database, names: Iterable[str]) -> Iterator[Row]:
    """An e-mail or messenger customer would get a new name. An erasure may be unfinished."""
    hash_name = ErasedNames(find_erase_key(replaced)).hash_name
    erased = {name_hash for name_hash, _ in read_erasures(replaced)}
    for name in names:
        is_visitor = name.startswith(VISITOR_PREFIX) and not get_customer_channel(name)
        if (is_visitor or ":" in name) and hash_name(name) not in erased:
            yield (name,)


def seal(replaced: Database, values: Iterable[tuple[str, Any]]) -> Iterator[Row]:
    """Turn pairs of a name and a value into rows."""
    key = find_erase_key(replaced)
    names, cipher = ErasedNames(key), SecretCipher(key)
    for name, value in values:
        yield names.hash_name(name), cipher.encrypt(msgspec.json.encode(value).decode(), name)


def readmit(transactions: Transactions, names: Iterable[str]) -> list[str]:
    """Return the names that can be stored. A listed site user has returned from any erasure."""
    database, erased_names, admitted = transactions.database, transactions.erased_names, []
    with transactions.write() as now_ms:
        for name in names:
            returning = Returning(issued_at_ms=now_ms, display_name=name)
            if not erased_names.is_erased(database, name) or returns.readmit(
                database, now_ms, name, erased_names.hash_name(name), returning
            ):
                admitted.append(name)
    return admitted


class BackupPeople:
    """Finds the people of the working copy, and those in ``names``. Other rows are skipped."""

    def __init__(self, transactions: Transactions, names: Iterable[str]) -> None:
        database, hash_name = transactions.database, transactions.erased_names.hash_name
        self._cipher = SecretCipher(find_erase_key(database))
        # A customer needs no account.
        columns = (UserTable.name, ConversationTable.customer, CustomerDetailsTable.customer)
        self._names: dict[str, str] = {
            hash_name(name): name
            for column in columns
            for (name,) in stream_rows(database, column.model.select(column))
        }
        self._names |= {hash_name(name): name for name in names}

    def resolve(self, rows: Iterable[Row]) -> dict[str, int]:
        """Key the numbers in rows that are not sealed by name."""
        return {name: value for key, value in rows if (name := self._names.get(key))}

    def unseal[T](self, rows: Iterable[Row], value_type: type[T]) -> Iterator[tuple[str, T]]:
        for key, sealed in rows:
            name = self._names.get(key)
            if name and (value := self._cipher.decrypt(sealed, name)):
                yield name, msgspec.json.decode(value, type=value_type)
