"""Checks the foreign keys that a migration may have broken, since SQLite runs it without them.

A check reads a whole table under the write lock, which takes seconds in a large file. So SQLite's
authorizer notes what the migration writes, and only the keys that this touches are checked.
"""

import contextlib
import sqlite3
from collections.abc import Iterator
from typing import NamedTuple

from zmqchat.errors import StartError

_EVERY_COLUMN = "*"
_SELECT_KEYS = """
    SELECT child.name, key."from", key."table", COALESCE(key."to", parent_key.name)
    FROM sqlite_master child
    JOIN pragma_foreign_key_list(child.name) key
    LEFT JOIN pragma_table_info(key."table") parent_key ON parent_key.pk = key.seq + 1
    WHERE child.type = 'table'
"""


class _ForeignKey(NamedTuple):
    table: str
    column: str
    parent: str
    parent_column: str | None  # None if the parent is missing


@contextlib.contextmanager
def checking_foreign_keys(connection: sqlite3.Connection, location: str) -> Iterator[None]:
    """Raise `StartError` if the statements of the block have left a row without its parent."""
    keys_before = _read_keys(connection)
    written: set[tuple[str | None, str | None]] = set()

    def note_write(action: int, table: str | None, column: str | None, *_: str | None) -> int:
        if action == sqlite3.SQLITE_UPDATE:
            written.add((table, column))
        elif action in {sqlite3.SQLITE_INSERT, sqlite3.SQLITE_DELETE, sqlite3.SQLITE_DROP_TABLE}:
            written.add((table, _EVERY_COLUMN))
        return sqlite3.SQLITE_OK

    connection.set_authorizer(note_write)
    try:
        yield
    finally:
        connection.set_authorizer(None)
    tables = {
        key.table
        for key in _read_keys(connection)
        if key not in keys_before or not written.isdisjoint(_writes_that_break(key))
    }
    for table in sorted(tables):
        query = "SELECT rowid, parent FROM pragma_foreign_key_check(?) LIMIT 1"
        for row, parent in connection.execute(query, (table,)).fetchall():
            raise StartError(
                f"database {location}: row {row} of {table} refers to a row of {parent} that"
                " does not exist"
            )


def _read_keys(connection: sqlite3.Connection) -> set[_ForeignKey]:
    return {_ForeignKey(*row) for row in connection.execute(_SELECT_KEYS)}


def _writes_that_break(key: _ForeignKey) -> set[tuple[str, str | None]]:
    """An insert into the parent counts too, because ``REPLACE`` deletes rows."""
    return {
        (key.table, key.column),
        (key.table, _EVERY_COLUMN),
        (key.parent, key.parent_column),
        (key.parent, _EVERY_COLUMN),
    }
