"""Counts statements on SQLite, which has no counter of its own.

The build under test runs this file in place of ``-m zmqchat``, with the counter's file as the first
argument. SQLite's trace callback would take the GIL again for each statement, and distort times.
"""

import itertools
import mmap
import runpy
import sqlite3
import struct
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

COUNTER = struct.Struct("Q")


def counting_connect(on_statement: Callable[[str], None]) -> Callable[..., sqlite3.Connection]:
    """Return a replacement for `sqlite3.connect`. Failed attempts to get a lock do not count."""
    connect = sqlite3.connect

    class Cursor(sqlite3.Cursor):
        def execute(self, sql: str, values: Any = (), /) -> Cursor:
            super().execute(sql, values)
            on_statement(sql)
            return self

        def executemany(self, sql: str, rows: Any, /) -> Cursor:
            super().executemany(sql, rows)
            on_statement(sql)
            return self

    class Connection(sqlite3.Connection):
        def cursor(self, factory: Any = Cursor) -> Any:
            return super().cursor(factory)

        def execute(self, sql: str, values: Any = (), /) -> Any:
            return self.cursor().execute(sql, values)

        def commit(self) -> None:
            super().commit()
            on_statement("COMMIT")

    return lambda *arguments, **options: connect(*arguments, **options | {"factory": Connection})


def main() -> None:
    with Path(sys.argv.pop(1)).open("r+b") as file:
        memory = mmap.mmap(file.fileno(), COUNTER.size)
    numbers = itertools.count(1)
    connect: Any = counting_connect(lambda _: COUNTER.pack_into(memory, 0, next(numbers)))
    sqlite3.connect = connect
    runpy.run_module("zmqchat", run_name="__main__")


if __name__ == "__main__":
    main()
