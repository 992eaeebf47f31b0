"""The database of a run, and how it is made to fail.

Each has a small disk, a tmpfs that can be filled up. That needs the right to mount; without it the
disk is a plain folder, and cannot be filled.
"""

import abc
import contextlib
import errno
import os
import sqlite3
import subprocess
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from tests.support.database_clusters import DatabaseCluster
from tests.support.databases import Server
from tests.support.resource import Resource
from tests.tools.faults.history import Entry

SQLITE_DISK_MIB = 96
SERVER_DISK_MIB = 512
FILL_CHUNKS = (1024 * 1024, 4096)  # bytes; small chunks fill the remainder
LOCK_PATIENCE_S = 10.0

SELECT_ROWS = (
    "SELECT customer, seq, message.id, msg FROM message "
    "JOIN conversation ON conversation.id = message.conversation_id ORDER BY customer, seq"
)
SELECT_HEADS = "SELECT customer, last_seq FROM conversation"


class SmallDisk(Resource):
    """A folder on a small tmpfs. If mounting fails, ``problem`` has the reason."""

    def __init__(self, folder: Path, mib: int) -> None:
        self.folder = folder
        self._mib = mib
        self.problem: str | None = "no small disk is mounted"
        self._filler = folder / "filler"

    def held(self) -> Iterator[None]:
        if os.geteuid() != 0:
            self.problem = "only root may mount a small disk"
            yield
            return
        command = ["mount", "-t", "tmpfs", "-o", f"size={self._mib}m", "small", str(self.folder)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            self.problem = f"no small disk: {done.stderr.strip()}"
            yield
            return
        self.problem = None
        try:
            yield
        finally:
            subprocess.run(["umount", "--lazy", str(self.folder)], check=True)

    def fill(self) -> None:
        with self._filler.open("wb", buffering=0) as file:
            for size in FILL_CHUNKS:
                try:
                    while True:
                        file.write(bytes(size))
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise

    def clear(self) -> None:
        self._filler.unlink(missing_ok=True)


class Database(Resource):
    """A database of a run.

    ``url`` is for nodes.yaml; ``address`` is the ``host:port`` in it. A file has no address and
    no server; several servers are a cluster.
    """

    def __init__(self, disk: SmallDisk) -> None:
        self.url = ""
        self.address: str | None = None
        self.server: Server | None = None
        self.cluster: DatabaseCluster | None = None
        self.disk = disk

    @property
    def missing(self) -> Mapping[str, str]:
        """Unsupported faults, each with the reason."""
        return {"full-disk": self.disk.problem} if self.disk.problem else {}

    @abc.abstractmethod
    def lock(self, seconds: float) -> None:
        """Hold the write lock for the given time, then return."""

    def fill_disk(self) -> None:
        """Leave no room until the disk is cleared."""
        self.disk.fill()

    def rows(self) -> list[Entry]:
        """All stored messages, ordered by seq."""
        return [entry_of(row) for row in self.query(SELECT_ROWS)]

    def heads(self) -> dict[str, int]:
        """The highest seq of each conversation."""
        return dict(self.query(SELECT_HEADS))

    @abc.abstractmethod
    def query(self, sql: str) -> list[tuple[Any, ...]]: ...


class SqliteFile(Database):
    """A database file, on a small disk if wanted and possible."""

    def __init__(self, folder: Path, *, small_disk: bool = True) -> None:
        super().__init__(SmallDisk(folder / "disk", SQLITE_DISK_MIB))
        self._mounts = small_disk
        self.path = self.disk.folder / "zmqchat.db"
        self.url = f"sqlite:///{self.path}"

    def held(self) -> Iterator[None]:
        self.disk.folder.mkdir()
        with self.disk if self._mounts else contextlib.nullcontext():
            yield

    def lock(self, seconds: float) -> None:
        with contextlib.closing(_connect(self.path)) as database:
            database.execute("BEGIN IMMEDIATE")
            time.sleep(seconds)
            database.execute("ROLLBACK")

    def fill_disk(self) -> None:
        # Free space within the write-ahead log would let writes continue for a while.
        with contextlib.suppress(sqlite3.OperationalError):
            self.query("PRAGMA wal_checkpoint(TRUNCATE)")
        super().fill_disk()

    def query(self, sql: str) -> list[tuple[Any, ...]]:
        with contextlib.closing(_connect(self.path)) as database:
            return database.execute(sql).fetchall()


class ServerDatabase(Database):
    """One server, whose process and whose links to the nodes can be broken as well.

    It offers no TLS, so that faults can read the statements.
    """

    def __init__(self, folder: Path, kind: type[Server]) -> None:
        super().__init__(SmallDisk(folder / "disk", SERVER_DISK_MIB))
        self._server = self.server = kind(self.disk.folder / "server", kind.WITHOUT_TLS)

    def held(self) -> Iterator[None]:
        self.disk.folder.mkdir()
        with self.disk, self._server:
            self.url = self._server.fresh()
            self.address = f"127.0.0.1:{self._server.port}"
            yield

    def lock(self, seconds: float) -> None:
        _lock(self._server, seconds)

    def query(self, sql: str) -> list[tuple[Any, ...]]:
        return self._server.run(sql, self.url.rpartition("/")[2])


class ClusterDatabase(Database):
    """Servers that replicate each other, of which any one can be broken, or their proxy."""

    def __init__(self, folder: Path, kind: type[DatabaseCluster]) -> None:
        super().__init__(SmallDisk(folder / "disk", 0))
        self._cluster = self.cluster = kind(folder / "databases")

    def held(self) -> Iterator[None]:
        with self._cluster:
            self.url = self._cluster.fresh()
            self.address = f"127.0.0.1:{self._cluster.port}"
            yield

    def lock(self, seconds: float) -> None:
        _lock(self._cluster.writer(), seconds)

    def query(self, sql: str) -> list[tuple[Any, ...]]:
        return self._cluster.run(sql, self.url.rpartition("/")[2])


def _lock(server: Server, seconds: float) -> None:
    with server.connection() as connection, connection.cursor() as cursor:
        cursor.execute("FLUSH TABLES WITH READ LOCK")
        time.sleep(seconds)
        cursor.execute("UNLOCK TABLES")


def rows_of(path: Path) -> list[Entry]:
    with contextlib.closing(_connect(path)) as database:
        return [entry_of(row) for row in database.execute(SELECT_ROWS).fetchall()]


def entry_of(row: tuple[Any, ...]) -> Entry:
    """Read a row of `SELECT_ROWS`."""
    customer, seq, number, text = row
    return Entry.of(customer, seq, f"{number:016x}", text)


def _connect(path: Path) -> sqlite3.Connection:
    return sqlite3.connect(path, timeout=LOCK_PATIENCE_S, isolation_level=None)
