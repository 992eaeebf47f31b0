"""Distinguishes a database from the empty one that a node creates after it has vanished.

The epoch cannot do that, since restores and failovers renew it. The id here stays the same for a
database and all its copies. A file outside the database holds the id that is being backed up.
"""

import contextlib
from pathlib import Path
from typing import NamedTuple

from zmqchat.config.text_file import read_limited
from zmqchat.file_access import replace_file
from zmqchat.store.db import key_values
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.db.health_causes import CauseCode, CodedCause
from zmqchat.store.db.transactions import Transactions

ID_FILE = ".backed-up-database"
VANISHED = CodedCause(
    "the database has vanished, and a new one is in its place, so backups are paused. Restore a"
    " backup; or, to start afresh, run: zmqchat confirm-new-db",
    CauseCode.DATABASE_VANISHED,
)
_CHOSEN_KEY = "database_chosen"
_ID_CHARS = 16


class DatabaseIdentity(NamedTuple):
    """Decides whether a database may continue a series of backups."""

    id: str
    is_chosen: bool  # an operator has restored or confirmed it

    def may_follow(self, earlier_id: str | None) -> bool:
        return self.is_chosen or earlier_id in (None, self.id)


def read(transactions: Transactions) -> DatabaseIdentity:
    is_chosen = key_values.get(transactions.database, _CHOSEN_KEY) is not None
    return DatabaseIdentity(derive_id(transactions.erased_names), is_chosen)


def derive_id(names: ErasedNames) -> str:
    """The key of these hashes is random and never changes, and old databases have one too."""
    return names.hash_name("\0database")[:_ID_CHARS]


def mark_chosen(transactions: Transactions) -> None:
    with transactions.write():
        key_values.put(transactions.database, _CHOSEN_KEY, "1")


def read_id_file(folder: Path) -> str | None:
    try:
        return read_limited(folder / ID_FILE).decode(errors="replace").strip()
    except FileNotFoundError:
        return None


def write_id_file(folder: Path, database_id: str) -> None:
    """Do nothing if the folder is missing. An unchanged id needs no room on the disk."""
    if read_id_file(folder) != database_id:
        with contextlib.suppress(FileNotFoundError):
            replace_file(folder / ID_FILE, f"{database_id}\n".encode())
