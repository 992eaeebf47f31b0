"""Rescue copies: a node's data, saved after its SQLite files were replaced, moved or deleted."""

import contextlib
import glob
import logging
import os
import shutil
import sqlite3
import tempfile
import time
from pathlib import Path
from typing import BinaryIO, NamedTuple

from zmqchat.errors import REPLACED, REPLACED_ADVICE, StartError
from zmqchat.service_account import rights_for
from zmqchat.store.db.dialects.sqlite_rights import connect

log = logging.getLogger(__name__)

_PREFIX = "rescued-"  # `rm zmqchat.db*` must not match a copy
_INCOMPLETE = ".incomplete.db"
_WAL_HEADER_BYTES = 32
_CHUNK_BYTES = 1024 * 1024


class OpenFiles(NamedTuple):
    """A database that may have lost its name."""

    connection: sqlite3.Connection
    status: os.stat_result  # of the main file
    wal: BinaryIO | None


def _prefix(database: Path) -> str:
    return f"{_PREFIX}{database.name}-"


def is_rescue_copy(file: Path) -> bool:
    return file.name.startswith(_PREFIX)


def describe_saved(copy: Path) -> str:
    if copy.name.endswith(_INCOMPLETE):
        return f"the data is damaged, and an incomplete copy was saved in {copy}"
    return f"the data was saved in {copy}"


def save_rescue_copy(source: OpenFiles, database: Path) -> Path:
    """Copy an open database into a new private file: beside it, or else in ``TMPDIR``."""
    prefix = _prefix(database) + time.strftime("%Y%m%dT%H%M%SZ-", time.gmtime())
    causes = []
    for folder in (database.resolve().parent, None):
        try:
            return _save(source, folder or Path(tempfile.gettempdir()), prefix)
        except (OSError, sqlite3.Error) as error:
            causes.append(f"in {folder or 'TMPDIR'} ({getattr(error, 'strerror', error)})")
    raise StartError(f"cannot save the data {' or '.join(causes)}")


def _save(source: OpenFiles, folder: Path, prefix: str) -> Path:
    with rights_for(folder / prefix):
        work = tempfile.TemporaryDirectory(".partial", prefix, folder)
    try:
        try:
            copy = _save_snapshot(source, Path(work.name))
        except sqlite3.OperationalError:  # such as a full disk
            raise
        except sqlite3.DatabaseError:  # corruption, which no retry fixes
            copy = _save_raw_files(source, Path(work.name))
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


def _save_snapshot(source: OpenFiles, work: Path) -> Path:
    partial = work / "copy"
    with rights_for(partial):
        partial.touch(0o600)
    _copy(source.connection, source.wal, partial)
    with contextlib.closing(connect(partial)) as target:
        target.execute("PRAGMA journal_mode = DELETE")  # applies the log, and leaves one file
        if target.execute("PRAGMA quick_check(1)").fetchall() != [("ok",)]:
            raise sqlite3.DatabaseError("the copy is damaged")
    with rights_for(partial):
        return partial.rename(work.with_suffix(".db"))


def _save_raw_files(source: OpenFiles, work: Path) -> Path:
    """Save the main file, and the log under a name that SQLite ignores.

    A program that writes to a new database file beside the old log adds pages that do not fit the
    old file. That file alone has the data up to its last checkpoint.
    """
    copy = work.with_suffix(_INCOMPLETE)
    sources = {} if source.wal is None else {copy.with_suffix(".wal"): source.wal.fileno()}
    sources[copy] = _find_descriptor(source.status)
    with rights_for(copy):
        for target, descriptor in sources.items():
            (partial := work / target.name).touch(0o600)
            with partial.open("wb") as output:
                while chunk := os.pread(descriptor, _CHUNK_BYTES, output.tell()):
                    output.write(chunk)
                output.flush()
                os.fsync(output.fileno())
        for target in sources:
            (work / target.name).rename(target)
    return copy


def _find_descriptor(status: os.stat_result) -> int:
    """Borrow a descriptor from SQLite, since closing one of our own would release its locks.

    SQLite closes none of a file's descriptors while a connection has a lock on it.
    """
    for entry in Path("/dev/fd").iterdir():
        with contextlib.suppress(OSError):  # closed meanwhile
            if os.path.samestat(os.fstat(int(entry.name)), status):
                return int(entry.name)
    raise sqlite3.OperationalError("the database is damaged, and its file is not in /dev/fd")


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


def _find_copies(database: Path) -> list[Path]:
    try:
        return sorted(database.resolve().parent.glob(f"{glob.escape(_prefix(database))}*.db"))
    except OSError:
        return []


def describe_rescue_copies(database: Path) -> list[str]:
    """Describe the copies beside a database. This needs neither the database nor a running node."""
    return [
        f"{database} {REPLACED} while in use; {describe_saved(copy)}; restore one copy unless you"
        " already have, and then delete the copies or move them to another folder"
        for copy in _find_copies(database)
    ]


def refuse_new_database(database: Path) -> None:
    """Raise `StartError` if a starting node would create a database beside a copy.

    Restoring a copy would discard all messages that the node acknowledges until then.
    """
    copies = _find_copies(database)
    if copies and not (os.path.exists(database) and database.stat().st_size):  # noqa: PTH110
        raise StartError(
            f"database {database} is missing or empty, but has a rescue copy:"
            f" {', '.join(map(str, copies))}; stop all nodes and run zmqchat restore COPY, or move"
            f" the copies to another folder to start with an empty database; {REPLACED_ADVICE}"
        )


def warn_of_rescue_copies(database: Path) -> None:
    for description in describe_rescue_copies(database):
        log.warning("database file %s; %s", description, REPLACED_ADVICE)
