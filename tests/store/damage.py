"""Overwrites parts of an SQLite file, as a failing disk does."""

import contextlib
import sqlite3
from pathlib import Path

PAGE_BYTES = 4096


def zero(file: Path, offset: int, size: int) -> None:
    with file.open("r+b") as content:
        content.seek(offset)
        content.write(bytes(size))


def zero_root(file: Path, *names: str, size: int = PAGE_BYTES) -> None:
    """Zero the first page of tables or indexes, or only its end, which has the rows."""
    with contextlib.closing(sqlite3.connect(file)) as connection:
        pages = dict(connection.execute("SELECT name, rootpage FROM sqlite_master"))
    for name in names:
        zero(file, pages[name] * PAGE_BYTES - size, size)


def zero_pages_with(file: Path, text: bytes) -> None:
    content = file.read_bytes()
    assert text in content
    for offset in range(0, len(content), PAGE_BYTES):
        if text in content[offset : offset + PAGE_BYTES]:
            zero(file, offset, PAGE_BYTES)
