"""Groups and sorts any number of records in bounded memory."""

import sqlite3
from collections.abc import Iterator
from typing import Any

import msgspec


def open_scratch_database() -> sqlite3.Connection:
    """Open a private database that moves to the disk when it exceeds 2 MB.

    SQLite creates the file in ``TMPDIR`` or /var/tmp and unlinks it at once, so nothing remains of
    it after a crash.
    """
    connection = sqlite3.connect("", isolation_level=None)
    connection.executescript("PRAGMA journal_mode = OFF; PRAGMA secure_delete = OFF; BEGIN")
    return connection


class Spool[T]:
    """Temporary records of one type, by group. Adding is fastest before the first read."""

    def __init__(self, record_type: type[T]) -> None:
        self._encode = msgspec.msgpack.Encoder().encode
        self._decode = msgspec.msgpack.Decoder(record_type).decode
        self._connection = open_scratch_database()
        self._connection.execute("CREATE TABLE item (name TEXT, position, record BLOB)")
        self._is_indexed = False

    def add(self, group: str, record: T, order: float | str = 0) -> None:
        row = (group, order, self._encode(record))
        self._connection.execute("INSERT INTO item VALUES (?, ?, ?)", row)

    def read(self, group: str) -> Iterator[T]:
        """Yield a group's records by their ``order``, and then as they were added."""
        query = "SELECT record FROM item WHERE name = ? ORDER BY position, rowid"
        return (self._decode(record) for (record,) in self._select(query, group))

    def first(self, group: str) -> T | None:
        return next(self.read(group), None)

    def groups(self) -> Iterator[str]:
        return (name for (name,) in self._select("SELECT DISTINCT name FROM item ORDER BY name"))

    def count_groups(self) -> int:
        return int(self._select("SELECT COUNT(DISTINCT name) FROM item").fetchone()[0])

    def close(self) -> None:
        self._connection.close()

    def _select(self, query: str, *values: Any) -> sqlite3.Cursor:
        if not self._is_indexed:
            self._connection.execute("CREATE INDEX item_order ON item (name, position)")
            self._is_indexed = True
        return self._connection.execute(query, values)
