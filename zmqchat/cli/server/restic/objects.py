"""Copies the objects of moved files from the bucket to the off-site repository.

Each snapshot holds one *batch* of objects, and never expires. Only the repository knows what it
has, so a changed target, a second machine and an interrupted run need no bookkeeping. Objects
remain sealed: their keys expire with the backups of the database.
"""

import contextlib
import secrets
import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path

from zmqchat.cli.counts import format_count
from zmqchat.cli.progress import Progress
from zmqchat.cli.server import backups
from zmqchat.cli.server.bucket_check import require_complete
from zmqchat.cli.server.restic import gaps
from zmqchat.cli.server.restic.repository import ResticRepository
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.store.objects import sealing
from zmqchat.store.objects.comparison import MovedFile, MovedFiles, require_bucket
from zmqchat.store.objects.parallel import run_parallel

BATCH_BYTES = 500_000_000  # exceeded by at most one object
BATCH_OBJECTS = 10_000
OFFSITE = "the off-site target"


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
        # The objects of an unreadable batch count as missing, and are copied again.
        self._moved.compare(OFFSITE, offsite.list_objects(gaps.warn))
        if count := self._moved.count_missing(OFFSITE):
            echo(f"copying {format_count(count, 'moved file')} to {offsite}")
        for files in _split(self._moved.list_missing(OFFSITE)):
            with self._scratch() as folder:
                self._store_batch(offsite, files, folder / secrets.token_hex(8))
        advice = (
            "the bucket has lost them too, so the backup is not verified; an earlier backup or"
            ' target may have them: see "Recover a lost bucket" in docs/operators/backup.md'
        )
        require_complete(self._moved, OFFSITE, advice)
        print_result(self._moved, str(offsite), count)

    def _store_batch(self, offsite: ResticRepository, files: list[MovedFile], batch: Path) -> None:
        batch.mkdir()
        size = sum(file.pointer.object_bytes for file in files)
        backups.require_room(batch, self._config, size)
        intact = self._download_batch(files, batch)
        if not intact:
            return
        if folder := offsite.target.folder:
            backups.require_room(folder, self._config, size)
        echo(f"storing a batch of {size / 1e6:,.1f} MB off-site", err=True)
        offsite.store_objects(batch)
        for file in intact:
            self._moved.mark_present(OFFSITE, file)

    def _download_batch(self, files: list[MovedFile], batch: Path) -> list[MovedFile]:
        """Return the intact files."""
        intact = []
        downloads = run_parallel(lambda file: self._download(file.pointer, batch), files)
        with Progress() as progress:
            for number, (file, is_fetched) in enumerate(downloads, 1):
                progress(f"fetching file {number:,} of {len(files):,} in this batch")
                if is_fetched:
                    intact.append(file)
        return intact

    def _download(self, pointer: sealing.Pointer, batch: Path) -> bool:
        path = batch / pointer.name
        with path.open("xb") as target, contextlib.suppress(sealing.ObjectLostError):
            self._bucket.download(pointer.name, target)
        if not is_intact(pointer, path):
            path.unlink()
        return path.exists()

    @contextlib.contextmanager
    def _scratch(self) -> Iterator[Path]:
        """Yield an empty folder for one batch, and report the progress."""
        folder = self._staging / "objects"
        folder.mkdir(mode=0o700, parents=True)
        try:
            yield folder
        finally:
            shutil.rmtree(folder, ignore_errors=True)
        if count := self._moved.count_missing(OFFSITE):
            echo(f"{format_count(count, 'moved file')} left to copy", err=True)


def print_result(moved: MovedFiles, place: str, added: int) -> None:
    echo(f"{place}: has every moved file; {added:,} of {len(moved):,} added")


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


def is_intact(pointer: sealing.Pointer, path: Path) -> bool:
    try:
        with path.open("rb") as source:
            for number in range(pointer.chunk_count):
                sealing.unseal(pointer, number, source.read(sealing.SEALED_BYTES))
            return not source.read(1)
    except FileNotFoundError, sealing.ObjectDamagedError:
        return False
