"""Refills the bucket from the backups, newest files first.

The bucket's listing shows what is left to do, so a repeated command continues an interrupted one.
"""

import collections
import contextlib
import functools
import itertools
import sqlite3
import tempfile
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path

from zmqchat.cli.common import open_database
from zmqchat.cli.counts import format_count
from zmqchat.cli.progress import Progress
from zmqchat.cli.server import backups, refill_lock
from zmqchat.cli.server.bucket_check import require_complete
from zmqchat.cli.server.programs import ProgramError
from zmqchat.cli.server.restic import contents, gaps
from zmqchat.cli.server.restic.objects import BATCH_BYTES, OFFSITE, is_intact, print_result
from zmqchat.cli.server.restic.repository import ResticRepository, ResticSnapshot
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.store.objects import sealing
from zmqchat.store.objects.bucket import PART_BYTES, Bucket
from zmqchat.store.objects.comparison import MovedFile, MovedFiles, require_bucket
from zmqchat.store.objects.parallel import run_parallel

BATCHES_AT_ONCE = 4
INDEXED_OBJECTS = 1_000_000  # in all restic processes together: each has the whole index in memory
LARGE_UPLOADS_AT_ONCE = 4  # each has several parts in memory
_UNFINISHED = "a backup could not be read, so the refill is unfinished; repeat it to continue"

_Upload = tuple[MovedFile, Path]
_FetchDatabase = Callable[[Path], Path]  # gets an empty folder, and returns a backup file


def restore_files(
    config: Config,
    folder: Path,
    offsite: ResticRepository | None,
    local: ResticRepository | None = None,
    *,
    read_all: bool = False,
) -> None:
    """Give the configured bucket every object that the database points to.

    The caller must not hold the lock of the backups' ``folder``.
    """
    with contextlib.closing(MovedFiles()) as moved:
        with refill_lock.refilling(config, folder) as staging:
            with open_database(config) as transactions:
                moved.load_database(transactions.database)
            if not moved:
                echo("the database has no moved files")
                return
            bucket = require_bucket(config)
            moved.compare_bucket(bucket)
            if read_all:
                moved.read_objects(bucket)
            if count := moved.count_missing(bucket.address):
                echo(f"restoring {format_count(count, 'moved file')} from the backups")
                echo("answers wait for their files, so a restore can be confirmed meanwhile")
                offsite = offsite.with_cache(staging / "cache") if offsite else None
                with Progress() as progress:
                    _Refill(bucket, moved, staging, progress).run(offsite, local, folder)
        require_complete(moved, bucket.address, "they cannot be read from the backups either")
        print_result(moved, bucket.address, count)


def _list_databases(
    repositories: Sequence[ResticRepository | None], folder: Path, on_gap: gaps.GapHandler
) -> Iterator[_FetchDatabase]:
    for repository in filter(None, repositories):
        for snapshot in repository.list_snapshots(on_gap):
            yield functools.partial(_download_database, repository, snapshot)
    for file in backups.list_files(folder):
        yield functools.partial(lambda path, _: path, file)


def _download_database(source: ResticRepository, snapshot: ResticSnapshot, folder: Path) -> Path:
    source.download(snapshot, folder / "snapshot")
    return folder / "snapshot" / contents.BACKUP_FILE


class _Refill:
    """Objects pass through ``staging``, and are checked there with their keys."""

    def __init__(
        self, bucket: Bucket, moved: MovedFiles, staging: Path, progress: Progress
    ) -> None:
        self._bucket = bucket
        self._moved = moved
        self._staging = staging
        self._progress = progress
        self._total = moved.count_missing(bucket.address)
        self._added = 0
        self._batch_bytes: collections.Counter[str] = collections.Counter()
        self._offsite_count = 0
        self._has_unread_backup = False
        self._large_uploads = threading.Semaphore(LARGE_UPLOADS_AT_ONCE)

    def run(
        self, offsite: ResticRepository | None, local: ResticRepository | None, folder: Path
    ) -> None:
        """Return only if whatever is still missing is known to be in no backup."""
        address = self._bucket.address
        databases = _list_databases([offsite, local], folder, self._warn)
        if offsite:
            self._moved.compare(OFFSITE, self._measure(offsite.list_objects(self._warn)))
            # Files that have moved since the last backup are the newest, and are in its database.
            missing = self._moved.list_missing(address)
            if any(self._moved.find_batch(OFFSITE, file) is None for file in missing):
                self._restore_from_databases(itertools.islice(databases, 1))
            self._restore_batches(offsite)
        self._restore_from_databases(databases)
        if self._has_unread_backup:
            require_complete(self._moved, address, _UNFINISHED)

    def _measure(self, objects: Iterable[tuple[str, int, str]]) -> Iterator[tuple[str, int, str]]:
        for name, size, batch in objects:
            self._batch_bytes[batch] += size
            self._offsite_count += 1
            yield name, size, batch

    def _restore_batches(self, offsite: ResticRepository) -> None:
        snapshots = offsite.list_batches(self._warn)
        for group in self._group_batches():
            with self._scratch() as folder:
                download = functools.partial(self._download_batch, offsite, folder)
                readable = (snapshots[batch] for batch in group if batch in snapshots)
                downloads = dict(run_parallel(download, readable))
                self._upload_all(
                    (file, folder / batch / file.pointer.name)
                    for batch, files in group.items()
                    for file in files
                )
            if not all(downloads.values()):
                # If the target is down, stop instead of trying every batch.
                offsite.list_batches(self._warn)

    def _group_batches(self) -> Iterator[dict[str, list[MovedFile]]]:
        """Yield the batches to fetch at once. They need no more room than one large batch."""
        limit = min(BATCHES_AT_ONCE, INDEXED_OBJECTS // max(1, self._offsite_count))
        group: dict[str, list[MovedFile]] = {}
        for batch, files in self._moved.list_batches(self._bucket.address, OFFSITE):
            size = sum(self._batch_bytes[one] for one in (*group, batch))
            if group and (len(group) >= limit or size > BATCH_BYTES):
                yield group
                group = {}
            group[batch] = files
        if group:
            yield group

    def _download_batch(self, offsite: ResticRepository, folder: Path, snapshot_id: str) -> bool:
        """One damaged part fails restic, which may have written the others."""
        try:
            offsite.download_objects(snapshot_id, folder)
        except ProgramError as error:
            self._warn(error)
            return False
        return True

    def _restore_from_databases(self, databases: Iterator[_FetchDatabase]) -> None:
        """A file that has moved since a backup is still in that backup's database."""
        from zmqchat.features.backup.source_file import open_read_only

        while self._added < self._total and (fetch := next(databases, None)):
            try:
                with self._scratch() as folder, open_read_only(fetch(folder)) as backup:
                    self._upload_all(self._seal_contents(backup, folder))
            except (ProgramError, sqlite3.DatabaseError) as error:
                self._warn(error)

    def _seal_contents(self, backup: sqlite3.Connection, folder: Path) -> Iterator[_Upload]:
        """A file never changes, so this reuses its nonces only to write the same object again."""
        from zmqchat.features.backup import moved_files

        for file in self._moved.list_missing(self._bucket.address, newest_first=True):
            if moved_files.has_content(backup, file):
                path = folder / file.pointer.name
                with path.open("wb") as target:
                    for number, chunk in enumerate(moved_files.read_content(backup, file)):
                        target.write(sealing.seal(file.pointer, number, chunk))
                yield file, path

    def _upload_all(self, uploads: Iterable[_Upload]) -> None:
        for (file, _), is_written in run_parallel(self._upload, uploads):
            if is_written:
                self._moved.mark_present(self._bucket.address, file)
                self._added += 1
            self._progress(f"restored {self._added:,} of {format_count(self._total, 'moved file')}")

    def _upload(self, upload: _Upload) -> bool:
        file, path = upload
        if not is_intact(file.pointer, path):
            return False
        is_large = file.pointer.object_bytes > PART_BYTES
        with self._large_uploads if is_large else contextlib.nullcontext():
            self._bucket.upload(file.pointer.name, path)
        path.unlink()
        return True

    @contextlib.contextmanager
    def _scratch(self) -> Iterator[Path]:
        with tempfile.TemporaryDirectory(dir=self._staging) as folder:
            yield Path(folder)

    def _warn(self, error: Exception) -> None:
        if isinstance(error, ProgramError):  # restic reports an outage just as it reports damage
            self._has_unread_backup = True
        echo(f"warning: {error}", err=True)
