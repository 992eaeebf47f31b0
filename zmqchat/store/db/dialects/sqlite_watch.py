"""Notices that a node's SQLite files were replaced, moved or deleted.

SQLite keeps writing to files that have lost their names, and these commits vanish with the process.
The files are compared by ``stat`` only: closing a descriptor would release the process's locks.
Only ``-wal``, which SQLite never locks, is opened, for the rescue.
"""

import contextlib
import logging
import os
import sqlite3
import threading
import weakref
from pathlib import Path
from typing import BinaryIO

import peewee

from zmqchat.errors import REPLACED, REPLACED_ADVICE, StartError
from zmqchat.service_account import rights_for
from zmqchat.store.db.dialects.sqlite_rescue import (
    OpenFiles,
    describe_saved,
    save_rescue_copy,
)
from zmqchat.store.db.dialects.sqlite_rights import connection_class

log = logging.getLogger(__name__)

RESCUE_RETRY_S = 10.0

_watches = weakref.WeakSet["FileWatch"]()
_watches_lock = threading.Lock()


def find_watch(path: Path) -> FileWatch | None:
    """Return the watch of a node that runs in this process and uses this database."""
    with _watches_lock:
        return next((watch for watch in _watches if watch.path == path.absolute()), None)


class FileWatch:
    """Holds a connection from a node's start to its stop, and compares its files with their names.

    The last connection to close deletes ``-wal`` and ``-shm`` by name. While this one is open, no
    other is the last, so the files keep their inodes. It is read-only, and therefore deletes
    nothing itself: that needs a write lock; see ``sqlite3WalClose`` in SQLite's source.
    """

    def __init__(self, path: Path) -> None:
        self.path = path.absolute()
        self.problem = ""  # once set, it stays until the node restarts
        self._real_path = path.resolve()  # SQLite puts the other files beside a link's target
        self._lock = threading.Lock()
        self._closing = threading.Event()
        self._rescuer: threading.Thread | None = None
        self._files = _identify(str(self.path))
        self._connection = self._connect("ro")
        self._status = self._real_path.stat()
        wal = Path(f"{self._real_path}-wal")
        self._files += _identify(str(wal))
        self._index = _identify(f"{self._real_path}-shm")
        self._wal: BinaryIO | None = None
        with contextlib.suppress(OSError), rights_for(wal):  # the rescue seldom needs it
            self._wal = wal.open("rb", buffering=0)
        with _watches_lock:
            _watches.add(self)

    def _connect(self, mode: str) -> sqlite3.Connection:
        connection = sqlite3.connect(
            f"{self._real_path.as_uri()}?mode={mode}",
            uri=True,
            factory=connection_class(self.path),
            check_same_thread=False,
        )
        try:
            connection.execute("PRAGMA schema_version").fetchall()  # opens the write-ahead log
        except sqlite3.Error:
            connection.close()
            raise
        return connection

    def check(self) -> str:
        """Compare the files, and return `problem`. The first difference starts the rescue."""
        return self._compare(self._files + self._index)

    def verify(self) -> None:
        """Raise the problem as a database error. This skips ``-shm``, which holds no data."""
        if problem := self._compare(self._files):
            raise peewee.OperationalError(problem)

    def _compare(self, files: list[tuple[str, int, int]]) -> str:
        if self.problem:
            return self.problem
        for name, inode, device in files:
            try:
                status = os.stat(name)  # noqa: PTH116 - faster, and this follows every commit
            except FileNotFoundError, NotADirectoryError:
                return self._start_rescue(name)
            except OSError:  # such as a folder without permissions, which proves nothing
                continue
            if status.st_ino != inode or status.st_dev != device:
                return self._start_rescue(name)
        return ""

    def _start_rescue(self, name: str) -> str:
        with self._lock:
            if not self.problem and self._files:
                cause = f"{name} {REPLACED} while in use, so writes are refused"
                self._report(f"{cause}; saving the data, do not stop the node yet")
                self._rescuer = threading.Thread(
                    target=self._rescue, args=[cause], name="rescue", daemon=True
                )
                self._rescuer.start()
        return self.problem

    def _rescue(self, cause: str) -> None:
        source = OpenFiles(self._connection, self._status, self._wal)
        while True:
            is_last_attempt = self._closing.is_set()
            try:
                copy = save_rescue_copy(source, self.path)
            except StartError as error:
                advice = "" if is_last_attempt else "; will retry, do not stop the node yet"
                self._report(f"{cause}; {error}{advice}")
            else:
                self._report(f"{cause}; {describe_saved(copy)}; {REPLACED_ADVICE}")
                return
            if is_last_attempt:
                return
            self._closing.wait(RESCUE_RETRY_S)

    def _report(self, problem: str) -> None:
        previous, self.problem = self.problem, problem
        if problem != previous:
            log.error("database file %s", problem)

    def close(self) -> None:
        """Wait for a rescue, and disconnect. Call this after closing all other connections."""
        self.check()
        with self._lock:
            was_open, self._files = bool(self._files), []
        with _watches_lock:
            _watches.discard(self)
        self._closing.set()
        if self._rescuer is not None:
            self._rescuer.join()
        last = None
        if was_open and not self.problem:
            with contextlib.suppress(sqlite3.Error):  # the next start then reads the log
                last = self._connect("rw")
        self._connection.close()
        if self._wal is not None:
            self._wal.close()
        if last is not None:
            last.close()  # moves the write-ahead log into the database, unless that is in use


def _identify(name: str) -> list[tuple[str, int, int]]:
    """Return the name with its inode and device, or nothing if there is no such file."""
    try:
        status = Path(name).stat()
    except OSError:
        return []
    return [(name, status.st_ino, status.st_dev)]
