"""One daily backup into the local restic repository, and into an off-site one."""

import shutil
from pathlib import Path

from zmqchat.cli.common import open_database
from zmqchat.cli.server import backups
from zmqchat.cli.server.backup_run import FAILURES, BackupRun, VanishedDatabaseError
from zmqchat.cli.server.restic import contents, gaps, pieces, shared_bucket
from zmqchat.cli.server.restic.histories import split_histories
from zmqchat.cli.server.restic.objects import ObjectTransfer
from zmqchat.cli.server.restic.repository import (
    ResticRepository,
    ResticSnapshot,
    StoredSnapshot,
    make_tags,
)
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError
from zmqchat.store.db import backup_trail
from zmqchat.store.db.health import ServiceId
from zmqchat.store.jobs import restore_hold

_FORKED = "has backups of different copies of the database; a cloned machine needs its own target"
_PAUSED = "nothing is copied off-site until you run zmqchat confirm-restore"


class SnapshotRun(BackupRun):
    """The steps that servers and containers share."""

    _trail: backup_trail.BackupTrail | None = None

    def _add_files(self, staging: Path) -> None:
        """Stage what a snapshot has besides the database."""

    def _prepare_offsite(self, offsite: ResticRepository) -> None:
        """Create the repository, where no command has done so."""

    def _on_stored(self) -> None:
        """Called for each new snapshot, before it is verified."""

    def _before_copy(self) -> None:
        try:
            with open_database(self._config) as transactions:
                self._trail = backup_trail.extend(transactions)
        except FAILURES as error:  # a conflict with another machine must not cost the backup
            echo(f"warning: cannot record the backup's history: {error}", err=True)

    def _store_locally(self, local: ResticRepository, staging: Path) -> bool:
        """Return whether a copy is staged, even if it could not be stored."""
        verified_count, is_staged = 0, False
        snapshots = None
        with self._step(self._place):
            local.create_local()
            snapshots = local.list_snapshots(gaps.warn)
        if snapshots is not None:
            self._require_same_database(snapshots)
            with self._step(self._place):
                verified_count = self._prune(local, snapshots)
        with self._step(self._place):
            spared_count = max(0, backups.SPARED_COUNT - verified_count)
            if self._may_prune():
                dates = self._dates.advance(one.time.timestamp() for one in snapshots or ())
                backups.delete_expired(self._folder, dates, spared_count, self._suffix or "*")
        with self._step(self._place):
            self._copy_database(staging, lambda file: _write_previous(local, file))
            self._add_files(staging)
            pieces.split_file(staging / contents.BACKUP_FILE)
            is_staged = True
            stored = self._store(local, staging)
            self._check_bucket()
            self._verify(local, stored, backups.LOCAL_STAMP)
        return is_staged

    def _store_offsite(
        self, offsite: ResticRepository, staging: Path, place: ServiceId, *, is_staged: bool
    ) -> None:
        if self._shares_bucket(offsite):
            echo(f"warning: {shared_bucket.WARNING}; {shared_bucket.ADVICE}", err=True)
        is_held = None  # unknown while the database cannot be read
        with self._step(place), open_database(self._config) as transactions:
            is_held = restore_hold.is_held(transactions.database)
        if is_held:  # a trial recovery must neither add nor delete off-site backups
            self._was_held = True
            self._errors[place].append(_PAUSED)
            return
        with self._step(place):
            self._prepare_offsite(offsite)
            snapshots = _list_offsite(offsite)
            self._require_same_database(snapshots)
            with self._step(place):
                self._prune(offsite, snapshots)
            if is_staged and is_held is not None:
                stored = self._store(offsite, staging)
                if self._moved:  # after the database, since the first copy may take several nights
                    ObjectTransfer(self._config, self._moved, staging).fill_repository(offsite)
                self._verify(offsite, stored, backups.OFFSITE_STAMP, has_objects=bool(self._moved))
            if not (is_staged and self._is_consistent):
                raise StartError("there was no verified backup to copy off-site")

    def _shares_bucket(self, repository: ResticRepository) -> bool:
        return shared_bucket.is_same_bucket(repository.target.address, self._config.files.store)

    def _require_same_database(self, snapshots: list[ResticSnapshot]) -> None:
        """On a new machine, only a repository shows which database is being backed up."""
        latest_id = next((one.database_id for one in snapshots if one.database_id), None)
        if self._identity and not self._identity.may_follow(latest_id):
            raise VanishedDatabaseError

    def _prune(self, repository: ResticRepository, snapshots: list[ResticSnapshot]) -> int:
        """Return the number of verified snapshots that there were.

        An unreadable snapshot only makes this spare older ones, and restic then deletes no data.
        """
        if len(split_histories(snapshots)) > 1:  # they expire together
            echo(f"warning: {repository} {_FORKED}", err=True)
        dates = self._dates.advance(one.time.timestamp() for one in snapshots)
        expired = dates.select_expired(
            snapshots,
            lambda one: one.time.timestamp(),
            lambda past: backups.without_spared(
                past, lambda one: one.is_verified, lambda one: one.may_be_sound
            ),
        )
        if (expired or self._was_interrupted) and self._may_prune():
            folder = repository.target.folder
            repository.prune(expired, backups.room_bytes(folder, self._config) if folder else None)
        return sum(snapshot.is_verified for snapshot in snapshots)

    def _store(self, repository: ResticRepository, staging: Path) -> StoredSnapshot:
        folder, size = repository.target.folder, pieces.total_bytes(staging / contents.BACKUP_FILE)
        if folder and backups.room_bytes(folder, self._config) < size:
            needed_bytes = repository.store(staging, dry_run=True).data_added
            backups.require_room(folder, self._config, needed_bytes)
        database_id = self._identity.id if self._identity else ""
        tags = make_tags(database_id, self._message_count, self._trail, is_sound=self._is_sound)
        stored = repository.store(staging, tags)
        self._on_stored()
        return stored

    def _verify(
        self,
        repository: ResticRepository,
        stored: StoredSnapshot,
        stamp: str,
        *,
        has_objects: bool = False,
    ) -> None:
        if self._is_consistent:
            repository.verify(stored.snapshot_id, self._folder / stamp, has_objects=has_objects)
            added = f"{stored.data_added / 1e6:,.1f} MB added"
            result = self._describe_success(has_objects=has_objects)
            if self._shares_bucket(repository):
                result = "the backup is intact, but in the same bucket as the moved files"
            echo(f"{repository}: {result}; {added}")


def _list_offsite(offsite: ResticRepository) -> list[ResticSnapshot]:
    """Raise if an outage hides whose backups these are: a vanished database must not follow."""
    skipped: list[gaps.SkippedSnapshotError] = []
    snapshots = offsite.list_snapshots(skipped.append)
    is_identified = any(one.database_id for one in snapshots)
    for gap in skipped:
        if not (is_identified or gaps.is_damage(gap)):
            raise gap
        gaps.warn(gap)
    return snapshots


def _write_previous(repository: ResticRepository, file: Path) -> None:
    """A database server's copy is an update of the last one, so that restic finds equal parts."""
    if snapshots := repository.list_snapshots(gaps.warn):
        folder = file.with_name("previous")
        try:
            repository.download(snapshots[0], folder)
            (folder / contents.BACKUP_FILE).replace(file)
        finally:
            shutil.rmtree(folder, ignore_errors=True)
