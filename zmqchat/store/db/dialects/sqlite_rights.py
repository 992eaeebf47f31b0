"""Connections through which root uses the service account's database with that account's rights.

Limiting only the first call would not do: any statement may open or delete a journal.
"""

import contextlib
import functools
import os
import pwd
import sqlite3
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from zmqchat.service_account import find_controlling_account, rights_of

_STATEMENTS = ("execute", "executemany", "executescript")
_CONNECTION_CALLS = ("__init__", "__exit__", "commit", "rollback", "close", *_STATEMENTS)


def connect(path: Path, **options: Any) -> sqlite3.Connection:
    connection: sqlite3.Connection = sqlite3.connect(
        path, factory=connection_class(path), **options
    )
    return connection


def connection_class(path: Path) -> type[sqlite3.Connection]:
    """Return the ``factory`` for `sqlite3.connect`. Nodes get the plain class."""
    if (account := find_controlling_account(path)) is None:
        return sqlite3.Connection
    _choose_temporary_folder(account)
    cursor = _limit_class(sqlite3.Cursor, _STATEMENTS, account)
    limited = _limit_class(sqlite3.Connection, _CONNECTION_CALLS, account)
    limited.cursor = lambda self: sqlite3.Connection.cursor(self, cursor)
    return limited


@functools.cache
def _choose_temporary_folder(account: pwd.struct_passwd) -> None:
    """SQLite checks the folder with root's rights, but root's ``TMPDIR`` may be private."""
    for folder in filter(None, map(os.environ.get, ("SQLITE_TMPDIR", "TMPDIR"))):
        try:
            with rights_of(account):
                tempfile.TemporaryFile(dir=folder).close()
        except PermissionError:
            with contextlib.closing(sqlite3.connect(":memory:")) as connection:
                connection.execute("PRAGMA temp_store_directory = '/var/tmp'")  # for the process
        except OSError:  # SQLite skips it too
            continue


def _limit_class(base: type, methods: tuple[str, ...], account: pwd.struct_passwd) -> type[Any]:
    def limit(method: Callable[..., object]) -> Callable[..., object]:
        def call(*args: object, **options: object) -> object:
            with rights_of(account):
                return method(*args, **options)

        return call

    return type(base.__name__, (base,), {name: limit(getattr(base, name)) for name in methods})
