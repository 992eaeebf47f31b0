"""Installs the model: gets the published files, checks their hashes, and converts them."""

import contextlib
import fcntl
import hashlib
import os
import shutil
import zipfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import BinaryIO

from zmqchat.features.suggestions.model import files
from zmqchat.features.suggestions.model.download import download
from zmqchat.features.suggestions.model.files import ModelError, PublishedFile
from zmqchat.file_access import open_for_reading
from zmqchat.service_account import find_controlling_account, rights_for

CONVERTED_BYTES = 125_000_000
WORK_FOLDER = ".zmqchat-download"


def install(
    folder: Path,
    on_progress: Callable[[float], object],
    *,
    source: Path | None = None,
    proxy: str | None = None,
) -> bool:
    """Return False if ``folder`` already has the model. Raises `ModelError` or `OSError`.

    The files are read from ``source``, or else downloaded. The model appears atomically.
    """
    if not files.has_extra():
        raise ModelError(files.NO_EXTRA)
    target = files.model_file(folder)
    with _open_as_root(source, folder) as opened, rights_for(folder), _locked(folder):
        if _is_intact(target):
            return False
        with _empty_folder(folder / WORK_FOLDER) as work:
            source = None if opened else source
            _check_space(work, CONVERTED_BYTES + (0 if source else _published_bytes()))
            for name, stream in opened.items():
                with (work / name).open("xb") as copy:
                    shutil.copyfileobj(stream, copy)
            if source is None and not opened:
                _download_all(work, proxy, on_progress)
            for file in files.PUBLISHED:
                _verify(file, source or work)
            _convert(source or work, work / target.name)
            (work / target.name).replace(target)
    return True


@contextlib.contextmanager
def _open_as_root(source: Path | None, folder: Path) -> Iterator[dict[str, BinaryIO]]:
    """Open the source's files if they are installed with rights that may not reach them."""
    if source is None or not find_controlling_account(folder):
        yield {}
        return
    with contextlib.ExitStack() as stack:
        names = [file.name for file in files.PUBLISHED]
        yield {name: stack.enter_context(open_for_reading(source / name)) for name in names}


@contextlib.contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Create the folder, and wait for other processes that install into it."""
    with contextlib.suppress(FileExistsError):
        folder.mkdir(parents=True)
        if os.geteuid() == folder.stat().st_uid == 0:  # the nodes may run as another user
            parent = folder.parent.stat()
            os.lchown(folder, parent.st_uid, parent.st_gid)
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


@contextlib.contextmanager
def _empty_folder(path: Path) -> Iterator[Path]:
    shutil.rmtree(path, ignore_errors=True)  # left by a killed process
    path.mkdir()
    try:
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)


def _is_intact(path: Path) -> bool:
    try:
        with zipfile.ZipFile(path) as archive:
            return archive.testzip() is None
    except OSError, EOFError, zipfile.BadZipFile:
        return False


def _published_bytes() -> int:
    return sum(file.size for file in files.PUBLISHED)


def _check_space(work: Path, needed: int) -> None:
    """Keep a reserve, since the database may be on the same disk."""
    needed += CONVERTED_BYTES
    if (free := shutil.disk_usage(work).free) < needed:
        raise ModelError(
            f"{work.parent}: needs {needed / 1e6:.0f} MB of free space, has {free / 1e6:.0f} MB"
        )


def _download_all(work: Path, proxy: str | None, on_progress: Callable[[float], object]) -> None:
    finished = 0

    def on_size(size: int) -> None:
        on_progress((finished + size) / _published_bytes())

    for file in files.PUBLISHED:
        download(file, work, proxy, on_size)
        finished += file.size


def _verify(file: PublishedFile, folder: Path) -> None:
    if not (folder / file.name).is_file():
        raise ModelError(f"{folder}: expected the file {file.name} of {files.REPOSITORY}")
    with (folder / file.name).open("rb") as opened:
        if hashlib.file_digest(opened, "sha256").hexdigest() != file.sha256:
            raise ModelError(
                f"{file.name} is damaged or not the published file:"
                f" expected {file.size:,} bytes with the SHA-256 hash {file.sha256}"
            )


def _convert(source: Path, target: Path) -> None:
    from zmqchat.features.suggestions.model.conversion import convert  # noqa: PLC0415 - an extra

    with target.open("xb") as file:
        convert(source, file)
        os.fchmod(file.fileno(), 0o644)
        file.flush()
        os.fsync(file.fileno())
