"""Rescue copies: a node's data, saved after its SQLite files were replaced, moved or deleted."""

from __future__ import annotations

import contextlib
import glob
import os
import shutil
import sqlite3
import tempfile
import time
from pathlib import Path
from typing import BinaryIO

from zmqchat.errors import StartError
from zmqchat.service_account import rights_for
from zmqchat.store.db.dialects.sqlite_rights import connect

REPLACED = "was replaced, moved or deleted"
ADVICE = 'see "The SQLite file was replaced" in docs/operators/troubleshooting.md'

_WAL_HEADER_BYTES = 32


def _prefix(database: Path) -> str:
    return f"rescued-{database.name}-"  # `rm zmqchat.db*` must not match it


def save_rescue_copy(source: sqlite3.Connection, wal: BinaryIO | None, database: Path) -> Path:
    """Copy an open database into a new private file: beside it, or else in ``TMPDIR``."""
    prefix = _prefix(database) + time.strftime("%Y%m%dT%H%M%SZ-", time.gmtime())
    causes = []
    for folder in (database.resolve().parent, None):
        try:
            return _save(source, wal, folder or Path(tempfile.gettempdir()), prefix)
        except (OSError, sqlite3.Error) as error:
            causes.append(f"in {folder or 'TMPDIR'} ({getattr(error, 'strerror', error)})")
    raise StartError(f"cannot save the data {' or '.join(causes)}")


def _save(source: sqlite3.Connection, wal: BinaryIO | None, folder: Path, prefix: str) -> Path:
    with rights_for(folder / prefix):
        work = tempfile.TemporaryDirectory(".partial", prefix, folder)
    try:
        partial = Path(work.name, "copy")
        with rights_for(partial):
            partial.touch(0o600)
        _copy(source, wal, partial)
        with contextlib.closing(connect(partial)) as target:
            target.execute("PRAGMA journal_mode = DELETE")  # applies the log, and leaves one file
        with rights_for(partial):
            copy = partial.rename(partial.parent.with_suffix(".db"))
    finally:
        with rights_for(folder / prefix):
            work.cleanup()
    with contextlib.suppress(OSError):  # not every file system can sync a folder
        descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
    return copy


def _copy(source: sqlite3.Connection, wal: BinaryIO | None, path: Path) -> None:
    """Copy a snapshot, and put the complete write-ahead log beside it.

    A program that opens a new database file beside the old log moves the log into that file. The
    snapshot then lacks these commits. Applying a commit twice does no harm.
    """
    source.execute("BEGIN")  # until its end, the log keeps all commits that follow the snapshot
    try:
        source.execute("PRAGMA schema_version").fetchall()
        with contextlib.closing(connect(path)) as target, rights_for(path):
            source.backup(target)
        if wal is not None:
            with rights_for(path), Path(f"{path}-wal").open("wb") as output:
                header = os.pread(wal.fileno(), _WAL_HEADER_BYTES, 0)
                wal.seek(0)
                shutil.copyfileobj(wal, output)
            if os.pread(wal.fileno(), _WAL_HEADER_BYTES, 0) != header:
                raise sqlite3.OperationalError("the write-ahead log was restarted meanwhile")
    finally:
        source.rollback()


def describe_rescue_copies(database: Path) -> list[str]:
    """Describe the copies beside a database. This needs neither the database nor a running node."""
    try:
        copies = sorted(database.resolve().parent.glob(f"{glob.escape(_prefix(database))}*.db"))
    except OSError:
        return []
    return [f"{database} {REPLACED} while in use; a node saved its data in {one}" for one in copies]
