"""Holds large input in a temporary file while it arrives, or waits for its turn."""

import contextlib
import io
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from zmqchat.config.formats import sqlite_path

MAX_MEMORY_BYTES = 2**20
PIECE_BYTES = 2**18


def get_temporary_folder(database_url: str) -> Path:
    """Return the folder of the SQLite file, or else ``TMPDIR``, which may be in memory."""
    if database := sqlite_path(database_url):
        return Path(database).parent
    # `tempfile.gettempdir` would keep a node on a read-only file system from starting.
    return Path(os.environ.get("TMPDIR") or "/tmp")  # noqa: S108


class SpooledBytes:
    """Bytes that are written first, and then read. Without a ``folder``, they stay in memory.

    The file has no name, so nothing remains of it after a crash. A failed write raises its
    `OSError` only when the bytes are read, so that it cannot pass for a failure of their source.
    """

    def __init__(self, folder: Path | None = None) -> None:
        self.folder = folder
        self._file: IO[bytes] = io.BytesIO()
        self._size = 0
        self._failure = ""

    def __len__(self) -> int:
        return self._size

    @property
    def has_failed(self) -> bool:
        """Whether a write has failed, so that further ones are useless."""
        return bool(self._failure)

    def write(self, data: bytes | memoryview) -> None:
        self._size += len(data)
        if self._failure:
            return
        try:
            if self.folder and self._size > MAX_MEMORY_BYTES and isinstance(self._file, io.BytesIO):
                start = self._file.getvalue()
                self._file = tempfile.TemporaryFile(dir=self.folder)  # noqa: SIM115 - see `close`
                self._file.write(start)
            self._file.write(data)
            self._file.flush()
        except OSError as error:
            self._failure = f"cannot write a temporary file in {self.folder}: {error.strerror}"
            self.close()

    def clear(self) -> None:
        self.close()
        self._file, self._size, self._failure = io.BytesIO(), 0, ""

    def read(self) -> bytes:
        file = self._seek(0)
        return file.getvalue() if isinstance(file, io.BytesIO) else file.read(self._size)

    def read_range(self, start: int, size: int) -> bytes:
        return self._seek(start).read(size)

    def read_pieces(self) -> Iterator[bytes]:
        file = self._seek(0)
        return iter(lambda: file.read(PIECE_BYTES), b"")

    def _seek(self, position: int) -> IO[bytes]:
        if self._failure:
            raise OSError(self._failure)
        self._file.seek(position)
        return self._file

    def close(self) -> None:
        with contextlib.suppress(OSError):  # it tries a failed write again
            self._file.close()
