"""Copies the objects of moved files from the bucket to the off-site repository, and back.

Each snapshot holds one *batch* of objects, and never expires. Only the repository knows what it
has, so a changed target, a second machine and an interrupted run need no bookkeeping. Objects
remain sealed: their keys expire with the backups of the database.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import secrets
import shutil
import sqlite3
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

import click

from zmqchat.cli.common import open_database
from zmqchat.cli.counts import format_count
from zmqchat.cli.progress import Progress
from zmqchat.cli.server import backups
from zmqchat.cli.server.bucket_check import require_complete
from zmqchat.cli.server.programs import ProgramError
from zmqchat.cli.server.restic import contents
from zmqchat.cli.server.restic.repository import ResticRepository
from zmqchat.config import Config
from zmqchat.store.objects import sealing
from zmqchat.store.objects.comparison import MovedFile, MovedFiles, require_bucket

BATCH_BYTES = 500_000_000  # exceeded by at most one object
BATCH_OBJECTS = 10_000
_OFFSITE = "the off-site target"


def restore_files(
    config: Config,
    staging: Path,
    offsite: ResticRepository | None,
    local: ResticRepository | None = None,
    files: Sequence[Path] = (),
    *,
    read_all: bool = False,
) -> None:
    """Give the configured bucket every object that the database points to, from these backups."""
    with contextlib.closing(MovedFiles()) as moved:
        with open_database(config) as transactions:
            moved.load_database(transactions.database)
        if moved:
            transfer = ObjectTransfer(config, moved, staging)
            transfer.fill_bucket(offsite, local, files, read_all=read_all)
        else:
            click.echo("the database has no moved files")


class ObjectTransfer:
    """Objects pass through ``staging``, and are checked there with their keys.

    A lost object stops no other one. It is reported at the end, with `StartError`.
    """

    def __init__(self, config: Config, moved: MovedFiles, staging: Path) -> None:
        self._config = config
        self._moved = moved
        self._staging = staging
        self._bucket = require_bucket(config)

    def fill_repository(self, offsite: ResticRepository) -> None:
        self._moved.compare(_OFFSITE, offsite.list_objects())
        if count := self._moved.count_missing(_OFFSITE):
            click.echo(f"copying {format_count(count, 'moved file')} to {offsite}")
        for files in _split(self._moved.list_missing(_OFFSITE)):
            with self._scratch(_OFFSITE) as folder:
                self._store_batch(offsite, files, folder / secrets.token_hex(8))
        advice = (
            "the bucket has lost them too, so the backup is not verified; an earlier backup or"
            ' target may have them: see "Recover a lost bucket" in docs/operators/backup.md'
        )
        require_complete(self._moved, _OFFSITE, advice)
        self._print_result(str(offsite), count)

    def _store_batch(self, offsite: ResticRepository, files: list[MovedFile], batch: Path) -> None:
        batch.mkdir()
        size = sum(file.pointer.object_bytes for file in files)
        backups.require_room(batch, self._config, size)
        intact = self._download_batch(files, batch)
        if not intact:
            return
        if folder := offsite.target.folder:
            backups.require_room(folder, self._config, size)
        click.echo(f"storing a batch of {size / 1e6:,.1f} MB off-site", err=True)
        offsite.store_objects(batch)
        for file in intact:
            self._moved.mark_present(_OFFSITE, file)

    def _download_batch(self, files: list[MovedFile], batch: Path) -> list[MovedFile]:
        """Return the intact files."""
        intact = []
        with Progress() as progress:
            for number, file in enumerate(files, 1):
                progress(f"fetching file {number:,} of {len(files):,} in this batch")
                if self._download(file.pointer, batch):
                    intact.append(file)
        return intact

    def _download(self, pointer: sealing.Pointer, batch: Path) -> bool:
        path = batch / pointer.name
        with path.open("xb") as target, contextlib.suppress(sealing.ObjectLostError):
            self._bucket.download(pointer.name, target)
        if not _is_intact(pointer, path):
            path.unlink()
        return path.exists()

    def fill_bucket(
        self,
        offsite: ResticRepository | None,
        local: ResticRepository | None,
        files: Sequence[Path],
        *,
        read_all: bool,
    ) -> None:
        moved, address = self._moved, self._bucket.address
        moved.compare_bucket(self._bucket)
        if read_all:
            moved.read_objects(self._bucket)
        if count := moved.count_missing(address):
            click.echo(f"restoring {format_count(count, 'moved file')} from the backups")
        if offsite and count:
            self._restore_batches(offsite)
        for repository in (offsite, local):
            if repository and moved.count_missing(address):
                self._restore_from_snapshots(repository)
        for file in files:
            if moved.count_missing(address):
                with self._scratch(address) as folder, _tolerating_damage():
                    self._restore_from_database(file, folder)
        require_complete(moved, address, "they cannot be read from the backups either")
        self._print_result(address, count)

    def _restore_batches(self, offsite: ResticRepository) -> None:
        self._moved.compare(_OFFSITE, offsite.list_objects())
        missing = self._moved.list_missing(self._bucket.address, _OFFSITE)
        find_batch = functools.partial(self._moved.find_batch, _OFFSITE)
        for batch, files in itertools.groupby(missing, find_batch):
            if batch is not None:
                with self._scratch(self._bucket.address) as folder:
                    self._restore_batch(offsite, files, folder / batch)

    def _restore_batch(
        self, offsite: ResticRepository, files: Iterable[MovedFile], batch: Path
    ) -> None:
        with _tolerating_damage():
            offsite.download_objects(batch)
        for file in files:
            self._upload(file, batch / file.pointer.name)

    def _restore_from_snapshots(self, repository: ResticRepository) -> None:
        for snapshot in repository.list_snapshots():
            if self._moved.count_missing(self._bucket.address):
                with self._scratch(self._bucket.address) as folder, _tolerating_damage():
                    repository.download(snapshot, folder / "snapshot")
                    self._restore_from_database(folder / "snapshot" / contents.BACKUP_FILE, folder)

    def _restore_from_database(self, path: Path, folder: Path) -> None:
        """A file that has moved since a backup is still in that backup's database."""
        from zmqchat.features.backup import moved_files
        from zmqchat.features.backup.source_file import open_read_only

        with open_read_only(path) as backup:
            for file in self._moved.list_missing(self._bucket.address):
                if moved_files.has_content(backup, file):
                    _seal(file.pointer, moved_files.read_content(backup, file), folder / "object")
                    self._upload(file, folder / "object")

    def _upload(self, file: MovedFile, path: Path) -> None:
        if _is_intact(file.pointer, path):
            self._bucket.upload(file.pointer.name, path)
            self._moved.mark_present(self._bucket.address, file)

    @contextlib.contextmanager
    def _scratch(self, place: str) -> Iterator[Path]:
        """Yield an empty folder for one step of filling ``place``, and report the progress."""
        folder = self._staging / "objects"
        folder.mkdir(mode=0o700, parents=True)
        try:
            yield folder
        finally:
            shutil.rmtree(folder, ignore_errors=True)
        if count := self._moved.count_missing(place):
            click.echo(f"{format_count(count, 'moved file')} left to copy", err=True)

    def _print_result(self, place: str, added: int) -> None:
        click.echo(f"{place}: has every moved file; {added:,} of {len(self._moved):,} added")


@contextlib.contextmanager
def _tolerating_damage() -> Iterator[None]:
    """One damaged part fails restic, which may have written the others."""
    try:
        yield
    except (ProgramError, sqlite3.DatabaseError) as error:
        click.echo(f"warning: {error}", err=True)


def _split(files: Iterable[MovedFile]) -> Iterator[list[MovedFile]]:
    batch: list[MovedFile] = []
    size = 0
    for file in files:
        batch.append(file)
        size += file.pointer.object_bytes
        if size >= BATCH_BYTES or len(batch) >= BATCH_OBJECTS:
            yield batch
            batch, size = [], 0
    if batch:
        yield batch


def _seal(pointer: sealing.Pointer, chunks: Iterable[bytes], path: Path) -> None:
    """A file never changes, so this reuses its nonces only to write the same object again."""
    with path.open("wb") as target:
        for number, chunk in enumerate(chunks):
            target.write(sealing.seal(pointer, number, chunk))


def _is_intact(pointer: sealing.Pointer, path: Path) -> bool:
    try:
        with path.open("rb") as source:
            for number in range(pointer.chunk_count):
                sealing.unseal(pointer, number, source.read(sealing.SEALED_BYTES))
            return not source.read(1)
    except (FileNotFoundError, sealing.ObjectDamagedError):
        return False
