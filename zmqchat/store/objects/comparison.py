"""Finds the moved files whose objects a bucket or a backup repository lacks."""

import itertools
import re
import sqlite3
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from zmqchat.config import Config
from zmqchat.errors import StartError
from zmqchat.store.db import bulk
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models.conversations import FileTable
from zmqchat.store.objects.bucket import Bucket, open_bucket
from zmqchat.store.objects.parallel import run_parallel
from zmqchat.store.objects.sealing import ObjectLostError, Pointer

_SCHEMA = """
CREATE TABLE file (id INTEGER PRIMARY KEY, key, customer, object UNIQUE, secret, bytes, sealed);
CREATE TABLE listing (place, object, batch, PRIMARY KEY (place, object)) WITHOUT ROWID;
"""
_SELECT = "SELECT id, key, customer, object, secret, bytes FROM file"
_IS_MISSING = "NOT EXISTS (SELECT 1 FROM listing WHERE place = ? AND listing.object = file.object)"


class MovedFile(NamedTuple):
    """A file with a pointer."""

    id: int
    key: str
    customer: str
    pointer: Pointer

    def __str__(self) -> str:
        return f"file {self.key} of {self.customer!r} (object {self.pointer.name})"


class MovedFiles:
    """Compares moved files with what a *place*, the bucket or a repository, has.

    The lists are in a temporary database, so that memory does not grow with them.
    """

    def __init__(self) -> None:
        self._database = sqlite3.connect("")
        self._database.executescript(_SCHEMA)
        self._count = 0

    def close(self) -> None:
        self._database.close()

    def __len__(self) -> int:
        return self._count

    def __iter__(self) -> Iterator[MovedFile]:
        return self._select("ORDER BY id")

    def load_database(self, database: Database) -> None:
        file = FileTable
        columns = (file.key, file.conversation, file.object, file.secret, file.bytes)
        self.add(bulk.scan(database, columns, file.secret.is_null(False) & (file.bytes > 0)))

    def add(self, rows: Iterable[Sequence[Any]]) -> None:
        """Add rows of ``file``: id, key, conversation, object, secret and bytes."""
        insert = "INSERT INTO file VALUES (?, ?, ?, ?, ?, ?, ?)"
        values = ((*row, _read_pointer(row).object_bytes) for row in rows)
        self._count += self._database.executemany(insert, values).rowcount

    def compare(self, place: str, objects: Iterable[tuple[str, int, str]]) -> None:
        """Record the names, sizes and batches in a place. A wrong size counts as missing."""
        self._database.execute("DELETE FROM listing WHERE place = ?", (place,))
        self._database.executemany(
            "REPLACE INTO listing SELECT ?, object, ? FROM file WHERE object = ? AND sealed = ?",
            ((place, batch, name, size) for name, size, batch in objects),
        )

    def compare_bucket(self, bucket: Bucket) -> None:
        self.compare(bucket.address, ((name, size, "") for name, size in bucket.list_objects()))

    def read_objects(self, bucket: Bucket, part: int = 0, parts: int = 1) -> bool:
        """Return whether a part of the listed objects is intact. Damaged ones become missing."""
        is_intact = True
        chosen = (one for one in self if int(one.pointer.name, 16) % parts == part)
        listed = (one for one in chosen if self.find_batch(bucket.address, one) is not None)
        for file, is_readable in run_parallel(lambda one: _is_readable(bucket, one), listed):
            if not is_readable:
                delete = "DELETE FROM listing WHERE place = ? AND object = ?"
                self._database.execute(delete, (bucket.address, file.pointer.name))
                is_intact = False
        return is_intact

    def mark_present(self, place: str, file: MovedFile) -> None:
        self._database.execute("REPLACE INTO listing VALUES (?, ?, '')", (place, file.pointer.name))

    def find_batch(self, place: str, file: MovedFile) -> str | None:
        query = "SELECT batch FROM listing WHERE place = ? AND object = ?"
        row = self._database.execute(query, (place, file.pointer.name)).fetchone()
        return str(row[0]) if row else None

    def list_missing(self, place: str, *, newest_first: bool = False) -> Iterator[MovedFile]:
        order = "id DESC" if newest_first else "id"
        return self._select(f"WHERE {_IS_MISSING} ORDER BY {order}", place)

    def list_batches(self, place: str, source: str) -> Iterator[tuple[str, list[MovedFile]]]:
        """Yield the batches in ``source`` with the files that ``place`` lacks, newest first."""
        clauses = (
            f"JOIN listing AS source USING (object) WHERE source.place = ? AND {_IS_MISSING}"
            " ORDER BY MAX(id) OVER (PARTITION BY batch) DESC, id DESC"
        )
        files = self._select(clauses, source, place)
        for batch, group in itertools.groupby(files, lambda file: self.find_batch(source, file)):
            yield str(batch), list(group)

    def count_missing(self, place: str) -> int:
        query = "SELECT COUNT(*) FROM listing WHERE place = ?"
        return len(self) - int(self._database.execute(query, (place,)).fetchone()[0])

    def _select(self, clauses: str, *values: object) -> Iterator[MovedFile]:
        for row, key, customer, *pointer in self._database.execute(f"{_SELECT} {clauses}", values):
            yield MovedFile(row, key, customer, Pointer(*pointer))


def _read_pointer(row: Sequence[Any]) -> Pointer:
    """Root names files after objects, and a compromised node can write anything in a row."""
    pointer = Pointer(*row[3:])
    if not re.fullmatch(r"[0-9a-f]{32}", str(pointer.name)):
        raise StartError(f"row {row[0]} of file has an invalid object name")
    return pointer


def _is_readable(bucket: Bucket, file: MovedFile) -> bool:
    try:
        return sum(map(len, bucket.read_all(file.pointer))) == file.pointer.size
    except ObjectLostError:
        return False


def require_bucket(config: Config, *, is_patient: bool = True) -> Bucket:
    if (bucket := open_bucket(config, is_patient=is_patient)) is None:
        raise StartError("files.store: missing, but files were moved to a bucket")
    return bucket
