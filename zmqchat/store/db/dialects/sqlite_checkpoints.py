"""Checkpoints of SQLite's write-ahead log that keep messages from waiting for the write lock."""

import contextlib
import sqlite3
import time
from collections.abc import Iterator, Mapping

import peewee

from zmqchat.store.db.dialects.base import Database, error_text
from zmqchat.store.db.dialects.sqlite import FairDatabase, SqliteDialect

READER_WAIT_S = 5.0  # see `empty_log`
READER_POLL_INTERVAL_S = 0.02
# See `bulk_mode`. Other connections run a checkpoint every 1,000 pages.
_BULK_PRAGMAS = {"synchronous": "NORMAL", "wal_autocheckpoint": 250}
WAL_FIX_VERSION = (3, 51, 3)  # see https://sqlite.org/wal.html#walresetbug
_WAL_FIX_BACKPORTS = {(3, 44): (3, 44, 6), (3, 50): (3, 50, 7)}


def has_wal_fix() -> bool:
    """Return whether this SQLite is free of the WAL-reset bug.

    With the bug, commits can be lost if a writer restarts the log while a checkpoint begins.
    """
    version = sqlite3.sqlite_version_info
    return version >= _WAL_FIX_BACKPORTS.get(version[:2], WAL_FIX_VERSION)


@contextlib.contextmanager
def bulk_mode(database: Database, **extra_pragmas: object) -> Iterator[None]:
    """Keep a connection open and, on SQLite, tune it for large transactions.

    Commits on this connection don't wait for the disk while they hold the write lock; the next
    ordinary commit makes them durable. The connection also runs checkpoints early, without the
    write lock, so that a message's commit does not have to copy megabytes of the write-ahead log.
    """
    pragmas = _BULK_PRAGMAS | extra_pragmas if isinstance(database, FairDatabase) else {}
    with _using_pragmas(database, pragmas):
        yield


def empty_log(database: Database) -> str:
    """Remove the old versions of pages from both files; return what has prevented it, or "".

    A reader that began before the latest commit, such as a backup, still needs them. SQLite would
    wait for it, and then copy the log, while holding the write lock; PASSIVE takes no such lock.
    Only without `has_wal_fix` do writers wait for the copy, but still not for a reader.
    """
    deadline = time.monotonic() + READER_WAIT_S
    try_to_empty = _try_beside_writers if has_wal_fix() else _try_excluding_writers
    try:
        with _using_pragmas(database, {"busy_timeout": 0}):
            while not try_to_empty(database):
                if time.monotonic() > deadline:
                    return "a backup or another program is reading the database"
                time.sleep(READER_POLL_INTERVAL_S)
    except peewee.OperationalError as error:  # such as a full disk
        return error_text(error)
    return ""


def _try_beside_writers(database: Database) -> bool:
    return _checkpoint(database, "PASSIVE") and _checkpoint(database, "TRUNCATE")


def _try_excluding_writers(database: Database) -> bool:
    """Copy the log only while a second connection holds the write lock, and then truncate it.

    TRUNCATE needs that lock itself. If a writer is faster, SQLite silently runs PASSIVE instead,
    which has the bug. An open read makes that harmless: if it uses the log, the writer cannot
    restart the log, and if it uses only the database's file, the checkpoint cannot copy.
    """
    guard = SqliteDialect(database.database).database(for_writing=True)
    with guard.connection_context():
        with guard.atomic():
            if not _checkpoint(database, "PASSIVE"):
                return False
        guard.execute_sql("BEGIN")  # ends with the connection
        guard.execute_sql("PRAGMA schema_version").fetchall()
        return _checkpoint(database, "TRUNCATE")


def _checkpoint(database: Database, mode: str) -> bool:
    is_busy, pages, copied = database.execute_sql(f"PRAGMA wal_checkpoint({mode})").fetchone()
    return not is_busy and copied == pages


@contextlib.contextmanager
def _using_pragmas(database: Database, pragmas: Mapping[str, object]) -> Iterator[None]:
    with database.connection_context():
        previous = {name: database.execute_sql(f"PRAGMA {name}").fetchone()[0] for name in pragmas}
        try:
            _set_pragmas(database, pragmas)
            yield
        finally:
            _set_pragmas(database, previous)


def _set_pragmas(database: Database, pragmas: Mapping[str, object]) -> None:
    for name, value in pragmas.items():
        database.execute_sql(f"PRAGMA {name} = {value}")
