"""Finds the files that the mover has to work on, and reads their chunks."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import FileChunkTable, FileTable, fetch_rows
from zmqchat.store.objects import pointers
from zmqchat.store.objects.sealing import Pointer

PAGE_ROWS = 100


class FileToMove(NamedTuple):
    """A file as the mover last saw it."""

    row: int
    key: str
    size: int
    pointer: Pointer | None


def is_half_moved() -> Any:
    """Match files with a pointer and chunks, without reading the rows of all moved files."""
    with_chunks = FileChunkTable.select(FileChunkTable.file)
    return FileTable.id.in_(with_chunks) & FileTable.secret.is_null(False)


def list_page(database: Database, where: Any, after_row: int) -> list[FileToMove]:
    table = FileTable
    query = table.select(table.id, table.key, table.bytes, table.object, table.secret)
    query = query.where(where, table.id > after_row).order_by(table.id).limit(PAGE_ROWS)
    return [
        FileToMove(row, key, size, Pointer(name, secret, size) if name else None)
        for row, key, size, name, secret in fetch_rows(database, query)
    ]


def read_chunk(database: Database, key: str, number: int) -> bytes:
    """Return no bytes if the database lacks the chunk."""
    query = FileChunkTable.select(FileChunkTable.data).join(FileTable)
    query = query.where(FileTable.key == key, FileChunkTable.number == number)
    return bytes(query.scalar(database) or b"")


def is_irregular(database: Database, key: str, pointer: Pointer) -> bool:
    """Whether a file is still in the database, but not in the chunks that its size implies."""
    chunk = FileChunkTable
    query = FileTable.select(chunk.number, fn.LENGTH(chunk.data)).left_outer_join(chunk)
    rows = fetch_rows(database, query.where(FileTable.key == key, FileTable.object.is_null()))
    expected = {number: pointer.chunk_bytes(number) for number in range(pointer.chunk_count)}
    return bool(rows) and dict(rows) != expected


def find_absent(database: Database, sizes: Mapping[str, int]) -> str | None:
    """Return the name of an object that a file needs, and that a bucket's listing lacks."""
    used = pointers.list_pointers(database)
    return next((one.name for one in used if sizes.get(one.name) != one.object_bytes), None)
