"""Files that admins upload for an import. They are stored on the disk of one node."""

import asyncio
import contextlib
import fcntl
import os
import re
import secrets
import shutil
import tempfile
import time
import unicodedata
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import NamedTuple

import msgspec

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.importing.sources.request import MAX_UPLOADS
from zmqchat.file_access import describe_os_error

MAX_UPLOAD_BYTES = 4 * 1024**3  # of all files together
PIECE_BYTES = 2 * 1024**2
UPLOAD_TTL_S = 24 * 3600
_PREFIX = "zmqchat-import-upload-"
_MAX_FILE_NAME_CHARS = 60  # of up to four bytes each


class ImportUpload(msgspec.Struct):
    """A file, of which `received` bytes have arrived."""

    id: str
    name: str
    size: int
    received: int = 0


class _UploadFile(NamedTuple):
    upload: ImportUpload
    path: Path
    descriptor: int  # locks the folder, which shows other nodes that it is in use
    created_at: float


class ImportUploads:
    """Each file has a private folder in ``parent``, so that errors can use its original name."""

    def __init__(self, parent: Path, reserved_bytes: int) -> None:
        self._parent = parent
        self._reserved_bytes = reserved_bytes
        self._files: dict[str, _UploadFile] = {}
        self._lock = asyncio.Lock()

    def __iter__(self) -> Iterator[ImportUpload]:
        return (file.upload for file in self._files.values())

    def find(self, upload_id: str) -> ImportUpload:
        if upload_id not in self._files:
            raise Refused(ErrorCode.NOT_FOUND, "there is no such file; upload it again")
        return self._files[upload_id].upload

    def complete_path(self, upload_id: str) -> str:
        upload = self.find(upload_id)
        if upload.received < upload.size:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"uploads: {upload.name!r} is incomplete")
        return str(self._files[upload_id].path)

    async def add(self, name: str, size: int) -> ImportUpload:
        async with self._lock:
            total = size + sum(upload.size for upload in self)
            if total > MAX_UPLOAD_BYTES or len(self._files) >= MAX_UPLOADS:
                limit = f"{MAX_UPLOADS} files with {MAX_UPLOAD_BYTES:,} bytes in total"
                text = f"at most {limit}; clear earlier uploads, or use zmqchat import"
                raise Refused(ErrorCode.FILE_TOO_LARGE, text)
            upload = ImportUpload(secrets.token_hex(16), name, size)
            self._files[upload.id] = await asyncio.to_thread(self._create, upload)
            return upload

    async def write(self, upload_id: str, offset: int, piece: bytes) -> ImportUpload:
        """Append a piece. Bytes that have arrived before are ignored."""
        async with self._lock:
            upload, end = self.find(upload_id), offset + len(piece)
            if offset > upload.received:
                raise InvalidField("offset", f"expected {upload.received}")
            if end > upload.size:
                raise Refused(ErrorCode.FILE_TOO_LARGE, f"expected {upload.size:,} bytes")
            if new_bytes := piece[upload.received - offset :]:
                await asyncio.to_thread(self._append, self._files[upload_id], new_bytes)
                upload.received = end
            return upload

    async def delete(self, upload_ids: Collection[str]) -> None:
        async with self._lock:
            for upload_id in self._files.keys() & upload_ids:
                await asyncio.to_thread(_remove, self._files.pop(upload_id))

    async def delete_all(self, *, min_age_s: float = 0) -> None:
        cutoff = time.monotonic() - min_age_s
        await self.delete([key for key, file in self._files.items() if file.created_at <= cutoff])

    def delete_orphans(self) -> None:
        """Delete the files of nodes that have crashed. Blocking."""
        for folder in self._parent.glob(f"{_PREFIX}*"):
            with contextlib.suppress(OSError):  # in use, or just deleted
                if folder.lstat().st_uid == os.getuid():
                    _remove_unless_locked(folder)

    def _create(self, upload: ImportUpload) -> _UploadFile:
        with self._writing(upload.size):
            folder = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=self._parent))
            path = folder / _file_name(upload.name)
            descriptor = os.open(folder, os.O_RDONLY)
            fcntl.flock(descriptor, fcntl.LOCK_SH)
            path.touch(0o600)
        return _UploadFile(upload, path, descriptor, time.monotonic())

    def _append(self, file: _UploadFile, data: bytes) -> None:
        with self._writing(len(data)), file.path.open("r+b") as output:
            output.seek(file.upload.received)
            output.write(data)

    @contextlib.contextmanager
    def _writing(self, size: int) -> Iterator[None]:
        try:
            if shutil.disk_usage(self._parent).free - size < self._reserved_bytes:
                raise Refused(ErrorCode.DISK_FULL)
            yield
        except OSError as error:
            raise Refused(ErrorCode.DISK_FULL, describe_os_error(error)) from None


def _file_name(name: str) -> str:
    """Return a name that is safe in a path and in a database URL.

    >>> _file_name("../Sent mail?.mbox"), _file_name("..")
    ('_Sent_mail_.mbox', 'file')
    """
    # Mail programs encode the names of folders with &, + and a comma.
    name = re.sub(r"[^\w.&+,-]", "_", unicodedata.normalize("NFC", name))
    return name[-_MAX_FILE_NAME_CHARS:].lstrip(".") or "file"


def _remove(file: _UploadFile) -> None:
    shutil.rmtree(file.path.parent, ignore_errors=True)
    os.close(file.descriptor)


def _remove_unless_locked(folder: Path) -> None:
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        if any(folder.iterdir()):  # an empty one may not be locked yet
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            shutil.rmtree(folder)
    finally:
        os.close(descriptor)
