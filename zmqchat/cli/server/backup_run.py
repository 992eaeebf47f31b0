"""One daily backup into a folder: prune, copy, verify, and record the result."""

import contextlib
import socket
import sqlite3
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec
import peewee

from zmqchat.cli.common import open_database, warn
from zmqchat.cli.server import backups, refill_lock
from zmqchat.cli.server.bucket_check import check_bucket
from zmqchat.cli.server.restic import contents
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.errors import StartError, ZmqchatError
from zmqchat.store.db import backup_health, backup_identity, believed_date
from zmqchat.store.db.health import ServiceId
from zmqchat.store.db.health_causes import Cause, CauseCode, CodedCause
from zmqchat.store.jobs import restore_hold
from zmqchat.store.objects.comparison import MovedFiles

FAILURES = (ZmqchatError, OSError, sqlite3.Error, peewee.PeeweeException, msgspec.DecodeError)


class VanishedDatabaseError(StartError):
    """The backups are those of another database."""

    def __init__(self) -> None:
        super().__init__(backup_identity.VANISHED.text)


class BackupRun:
    """A failed step does not stop those that can work without it.

    With a ``suffix`` for the names of its files, it deletes no others.
    """

    def __init__(self, config: Config, folder: Path, place: ServiceId, suffix: str = "") -> None:
        self._config = config
        self._folder = folder
        self._place = place
        self._suffix = suffix
        self._identity: backup_identity.DatabaseIdentity | None = None  # until it can be read
        self._dates = backups.NO_EXPIRY
        self._message_count = 0
        self._moved = MovedFiles()  # those of the new copy
        self._errors: dict[ServiceId, list[str]] = {}
        self._is_sound = False
        self._is_consistent = False  # sound, and its moved files are known
        self._was_interrupted = False
        self._was_held = False  # a step has found an unconfirmed restore

    def run(self) -> None:
        """Raise `StartError` unless every step succeeds."""
        with contextlib.closing(self._moved), self._step(self._place), backups.locked(self._folder):
            try:
                self._check_identity()
                self._dates = self._read_dates()
            except VanishedDatabaseError:
                raise
            except FAILURES:
                pass  # the copy reports that the database is down
            self._was_interrupted = (self._folder / contents.STAGING_FOLDER).exists()
            with contents.staging_folder(self._folder) as staging:
                self._back_up(staging)
        self._record()
        if errors := dict.fromkeys(text for texts in self._errors.values() for text in texts):
            raise StartError("\n".join(errors))

    @contextlib.contextmanager
    def _step(self, place: ServiceId) -> Iterator[None]:
        errors = self._errors.setdefault(place, [])
        try:
            yield
        except FAILURES as error:
            errors.append(str(error))

    def _may_prune(self) -> bool:
        """A refill reads without restic's lock, and may need any backup."""
        return refill_lock.make_way_for_pruning(self._config, self._folder)

    def _read_dates(self) -> backups.ExpiryDates:
        with open_database(self._config) as transactions:
            clock_ms = transactions.now_ms()
            believed_ms = believed_date.expiry_time_ms(transactions.database, clock_ms)
            if doubt := believed_date.describe_doubt(transactions.database, clock_ms):
                echo(f"note: {doubt}", err=True)
        clocks_s = (time.time(), clock_ms / 1000)
        return backups.ExpiryDates(min(*clocks_s, believed_ms / 1000), max(clocks_s), min(clocks_s))

    def _check_identity(self) -> str:
        """Return the database's id, if it may be backed up here."""
        with open_database(self._config) as transactions:
            self._identity = backup_identity.read(transactions)
        if not self._identity.may_follow(backups.find_database_id(self._folder)):
            raise VanishedDatabaseError
        return self._identity.id

    def _remember(self, database_id: str) -> None:
        backup_identity.write_id_file(self._folder, database_id)

    def _record(self) -> None:
        try:
            with open_database(self._config) as transactions:
                is_held = self._was_held or restore_hold.is_held(transactions.database)
                for place, errors in self._errors.items():
                    will_repeat = is_held and place == backup_health.FILES
                    cause = _summarize(errors, CauseCode.RESTORE_UNCONFIRMED if will_repeat else "")
                    backup_health.record(transactions, place, cause)
                    # A container's host name changes whenever it is replaced.
                    if place != backup_health.FILES:
                        host = socket.gethostname()
                        backup_health.record_for_host(transactions, place, host, cause)
        except FAILURES as error:
            echo(f"warning: cannot record the result for the alerts: {error}", err=True)

    def _before_copy(self) -> None:
        """Called once there is room for the copy."""

    def _copy_database(
        self, staging: Path, write_base: Callable[[Path], None] | None = None
    ) -> Path:
        """A copy of an inconsistent database is an error, but is stored: it can be restored."""
        from zmqchat.features.backup.backup import save
        from zmqchat.features.backup.moved_files import read_pointers
        from zmqchat.features.backup.verification import inspect_backup

        backups.require_room(self._folder, self._config, backups.estimate_bytes(self._config))
        staging.mkdir(mode=0o700)
        file = staging / contents.BACKUP_FILE
        self._before_copy()
        save(self._config.database, file, write_base=write_base, warn=warn)
        database_id = self._check_identity()  # again: it may have been down, and come back empty
        with self._step(self._place):
            self._remember(database_id)
        manifest, problems, _ = inspect_backup(file)
        self._message_count = manifest.message_count
        self._is_sound = not problems
        if damage := [problem for problem in problems if problem.kind is None]:
            raise StartError(f"the new backup is damaged, and was discarded: {damage[0].text}")
        if problems:
            kinds = sorted({f"--accept {problem.kind}" for problem in problems})
            self._errors[self._place].append(
                "the database is inconsistent, so the new backup is not verified;"
                f" restoring it needs {' '.join(kinds)}"
            )
            echo(f"error: {problems[0].text}", err=True)  # names a customer: not for alerts
        with self._step(self._place):
            self._moved.add(read_pointers(file))
            self._is_consistent = not problems
        return file

    def _back_up(self, staging: Path) -> None:
        with self._step(self._place):
            if self._may_prune():
                backups.delete_expired(self._folder, self._dates, suffix=self._suffix or "*")
        copy = self._copy_database(staging)
        file = backups.new_backup_path(self._folder, self._suffix)
        unverified = copy.rename(f"{file}.unverified")
        self._check_bucket()
        if self._is_consistent:
            unverified.rename(file)
            echo(f"{file}: {self._describe_success(has_objects=False)}")

    def _check_bucket(self) -> None:
        """Call this between storing and verifying a local backup.

        Without its objects, it must not replace the spared backups, which may have those files.
        """
        try:
            if self._moved:
                check_bucket(self._config, self._moved, self._folder)
        except ZmqchatError as error:
            raise StartError(f"the local backup is stored, but not verified: {error}") from error

    def _describe_success(self, *, has_objects: bool) -> str:
        if self._moved and not has_objects:
            return "the backup is intact, and leaves out the moved files"
        return "the backup is complete and intact"


def _summarize(errors: list[str], code: str) -> Cause | None:
    if backup_identity.VANISHED.text in errors:
        return backup_identity.VANISHED
    return CodedCause("; ".join(errors), code) if errors else None
