"""The files of an archive: a ZIP file, which is never unpacked, or a folder."""

import abc
import contextlib
import io
import itertools
import re
import stat
import unicodedata
import zipfile
import zlib
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import IO, override

from zmqchat.features.importing.format.errors import BadImport

MANIFEST = "manifest.json"
BASE_EXPANDED_BYTES = 200_000_000
MAX_EXPANSION = 100  # times the size of the ZIP file, in addition to the base
MAX_DIRECTORY_BYTES = 25_000_000  # about 250,000 attachments; `zipfile` keeps the list in memory
CHUNK_BYTES = 256 * 1024

_OUTSIDE = re.compile(r"^[/\\]|^[A-Za-z]:|(^|[/\\])\.\.($|[/\\])|\x00")
_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)  # the others can expand without a bound
_ENCRYPTED = 1  # a flag
_READ_ERRORS = (zipfile.BadZipFile, zlib.error, EOFError, NotImplementedError, ValueError, OSError)
_UNPACK = "if you trust it, unpack it and import the folder with the command"


def leads_outside(path: str) -> bool:
    return _OUTSIDE.search(path) is not None


def list_spellings(name: str) -> tuple[str, ...]:
    """Return a name, and then its Unicode forms: macOS stores ü as two characters."""
    if name.isascii():
        return (name,)
    return name, unicodedata.normalize("NFC", name), unicodedata.normalize("NFD", name)


class Members(abc.ABC):
    """Paths are relative to the folder that contains the manifest."""

    @abc.abstractmethod
    def size(self, path: str) -> int | None:
        """Return the size of a file, or None if it is missing."""

    @abc.abstractmethod
    def list_datasets(self) -> list[str]: ...

    @abc.abstractmethod
    def _open(self, path: str) -> IO[bytes]: ...

    def check_expansion(self, total_bytes: int) -> None:  # noqa: B027 - a folder has no limit
        pass

    @contextlib.contextmanager
    def open(self, path: str) -> Iterator[IO[bytes]]:
        try:
            with self._open(path) as file:
                yield file
        except _READ_ERRORS as error:
            raise BadImport(f"cannot be read: {error}", file=path) from None

    def read_chunks(self, path: str) -> Iterator[bytes]:
        with self.open(path) as file:
            while chunk := file.read(CHUNK_BYTES):
                yield chunk


class _Folder(Members):
    def __init__(self, path: Path) -> None:
        found = itertools.chain(path.glob(MANIFEST), path.glob(f"*/{MANIFEST}"))
        root = _find_root((one.relative_to(path).as_posix() for one in found), path.name)
        self._root = path.resolve() / root

    def size(self, path: str) -> int | None:
        file = self._root / path
        try:
            status = file.stat()
        except OSError:
            return None
        if not file.resolve().is_relative_to(self._root):
            raise BadImport("this link leads outside the archive", file=path)
        return status.st_size if stat.S_ISREG(status.st_mode) else None

    def list_datasets(self) -> list[str]:
        return sorted(file.stem for file in self._root.glob("[!.]*.jsonl"))

    def _open(self, path: str) -> IO[bytes]:
        if self.size(path) is None:
            raise BadImport("expected a file", file=path)
        return (self._root / path).open("rb")


class _Zip(Members):
    def __init__(self, archive: zipfile.ZipFile, path: Path) -> None:
        self._zip = archive
        self._name = path.name
        self._max_bytes = BASE_EXPANDED_BYTES + MAX_EXPANSION * path.stat().st_size
        self._infos: dict[str, zipfile.ZipInfo] = {}
        for info in archive.infolist():
            name = info.filename.replace("\\", "/")  # as PowerShell 5 writes them
            if problem := ("occurs twice" if name in self._infos else _find_problem(info)):
                raise BadImport(problem, file=path.name, record=name)
            self._infos[name] = info
        self.check_expansion(sum(info.file_size for info in archive.infolist()))
        self._root = _find_root(self._infos, path.name)

    def size(self, path: str) -> int | None:
        info = self._infos.get(self._root + path)
        return None if info is None else info.file_size  # `zipfile` never reads more

    def list_datasets(self) -> list[str]:
        pattern = re.compile(rf"{re.escape(self._root)}([^./][^/]*)\.jsonl")
        return sorted(match[1] for match in map(pattern.fullmatch, self._infos) if match)

    def check_expansion(self, total_bytes: int) -> None:
        if total_bytes > self._max_bytes:
            cause = f"expands to more than {self._max_bytes:,} bytes, the limit for its size"
            raise BadImport(f"{cause}; {_UNPACK}", file=self._name)

    def _open(self, path: str) -> IO[bytes]:
        member = self._zip.open(self._infos[self._root + path])
        return io.BufferedReader(member, CHUNK_BYTES)  # type: ignore[type-var]  # for fast lines


class _BoundedFile(io.FileIO):
    """Limits the list of members, which `zipfile` reads in one call."""

    @override
    def read(self, size: int | None = -1, /) -> bytes:
        if size is not None and size > MAX_DIRECTORY_BYTES:
            cause = f"its list of files has more than {MAX_DIRECTORY_BYTES:,} bytes; {_UNPACK}"
            raise BadImport(cause, file=Path(str(self.name)).name)
        return super().read(size)


def open_members(path: Path, resources: contextlib.ExitStack) -> Members:
    try:
        if path.is_dir():
            return _Folder(path)
        file = resources.enter_context(_BoundedFile(path))
        return _Zip(resources.enter_context(zipfile.ZipFile(file)), path)
    except OSError as error:
        raise BadImport(f"cannot be read: {error.strerror}", file=path.name) from None
    except _READ_ERRORS:
        cause = "not a complete ZIP file; expected the archive that `zmqchat export --all` writes"
        raise BadImport(cause, file=path.name) from None


def _find_problem(info: zipfile.ZipInfo) -> str | None:
    if leads_outside(info.filename):
        return "this path leads outside the archive"
    if stat.S_ISLNK(info.external_attr >> 16):
        return "is a link; expected a file"
    if info.flag_bits & _ENCRYPTED:
        return "is encrypted; expected an archive without a password"
    if info.compress_type not in _METHODS:
        return f"is compressed with another method than Deflate; {_UNPACK}"
    return None


def _find_root(paths: Iterable[str], name: str) -> str:
    """Return the outermost folder with a manifest, since people zip an unpacked archive again."""
    roots = [path.removesuffix(MANIFEST) for path in paths if f"/{path}".endswith(f"/{MANIFEST}")]
    if not roots:
        cause = f"has no {MANIFEST}; expected the archive that `zmqchat export --all` writes"
        raise BadImport(cause, file=name)
    root = min(roots, key=len)
    if not all(other.startswith(root) for other in roots):
        raise BadImport("contains several archives; import one at a time", file=name)
    return root
