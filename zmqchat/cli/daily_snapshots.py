"""The restic backups of `zmqchat daily-backup`: a server's steps, set up by variables."""

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path

from zmqchat.cli.server import backups
from zmqchat.cli.server.layout import read_file, write_file
from zmqchat.cli.server.restic import setup
from zmqchat.cli.server.restic.repository import ResticRepository
from zmqchat.cli.server.restic.settings import ResticSettings, parse_recovery_key
from zmqchat.cli.server.restic.snapshot_run import SnapshotRun
from zmqchat.cli.server.restic.ssh_key import create_ssh_key
from zmqchat.cli.server.restic.targets import SFTP, BackupTarget
from zmqchat.config import Config
from zmqchat.config.environment import OFFSITE_VARIABLE, RECOVERY_KEY_VARIABLE, read_secret_variable
from zmqchat.errors import ConfigError, StartError
from zmqchat.store.db.backup_health import FILES


def read_settings() -> ResticSettings | None:
    """Return None if the backups are plain files."""
    target = _read_target()
    if text := read_secret_variable(RECOVERY_KEY_VARIABLE):
        try:
            return ResticSettings(parse_recovery_key(text), target)
        except StartError:
            raise ConfigError(
                f"{RECOVERY_KEY_VARIABLE}: expected 40 hexadecimal digits, as from"
                " openssl rand -hex 20"
            ) from None
    if target:
        raise ConfigError(f"{OFFSITE_VARIABLE}: needs {RECOVERY_KEY_VARIABLE}")
    return None


def _read_target() -> BackupTarget | None:
    if not (address := os.environ.get(OFFSITE_VARIABLE)):
        return None
    try:
        return BackupTarget(
            address.rstrip("/"),
            read_secret_variable("AWS_ACCESS_KEY_ID") or "",
            read_secret_variable("AWS_SECRET_ACCESS_KEY") or "",
            os.environ.get("AWS_DEFAULT_REGION", ""),
        )
    except ValueError as error:
        raise ConfigError(f"{OFFSITE_VARIABLE}: {error}") from None


class FolderLayout:
    """A `BackupLayout` with everything in ``daily_backup_folder``."""

    def __init__(self, config: Config, folder: Path) -> None:
        self.backups = folder.resolve()
        self.ssh_folder = self.backups / "ssh"
        self.own_folders: tuple[Path, ...] = (self.backups,)
        self._config = config
        try:
            BackupTarget(str(self.backups))
        except ValueError:
            raise ConfigError(
                "daily_backup_folder: with restic, expected a path of letters, digits and"
                f" ./+=@-_, got {self.backups}"
            ) from None

    def read_variables(self) -> dict[str, str]:
        return dict(os.environ)

    def load_config(self) -> Config:
        return self._config


class DailySnapshot(SnapshotRun):
    """Both repositories share one health record, so a removed target leaves no overdue one."""

    def __init__(
        self,
        config: Config,
        folder: Path,
        suffix: str,
        settings: ResticSettings,
        *,
        is_unattended: bool,
    ) -> None:
        self._layout = FolderLayout(config, folder)
        super().__init__(config, self._layout.backups, FILES, suffix)
        self._settings = settings
        self._is_unattended = is_unattended

    def _back_up(self, staging: Path) -> None:
        key, target = self._settings.recovery_key, self._settings.offsite
        is_staged = self._store_locally(ResticRepository(self._layout, key), staging)
        if target:
            offsite = ResticRepository(self._layout, key, target, is_unattended=self._is_unattended)
            self._store_offsite(offsite, staging, FILES, is_staged=is_staged)

    def _prepare_offsite(self, offsite: ResticRepository) -> None:
        """Only once per target: a repository that disappears later must be reported."""
        if read_file(self._folder / backups.TARGET_FILE) == offsite.target.address:
            return
        _provide_ssh_key(self._layout, offsite.target)
        setup.prepare_target(self._layout, offsite.key, offsite.target)
        (self._folder / backups.OFFSITE_STAMP).unlink(missing_ok=True)
        write_file(self._folder / backups.TARGET_FILE, offsite.target.address)

    def _on_stored(self) -> None:
        (self._folder / backups.STORED_STAMP).touch()


@contextlib.contextmanager
def open_repository(config: Config, folder: Path, *, offsite: bool) -> Iterator[ResticRepository]:
    """Needs no database. The off-site repository needs nothing from ``folder`` either."""
    if (settings := read_settings()) is None:
        raise ConfigError(
            f"set {RECOVERY_KEY_VARIABLE}; without it, the backups are files in {folder}"
        )
    if offsite and settings.offsite is None:
        raise ConfigError(f"there is no off-site target; set {OFFSITE_VARIABLE}")
    layout = FolderLayout(config, folder)
    repository = ResticRepository(
        layout, settings.recovery_key, settings.offsite if offsite else None
    )
    _provide_ssh_key(layout, repository.target)
    with setup.explaining_access(layout, repository.target):
        yield repository


def _provide_ssh_key(layout: FolderLayout, target: BackupTarget) -> None:
    if SFTP.fullmatch(target.address) and not (layout.ssh_folder / "key").exists():
        layout.backups.mkdir(mode=0o700, parents=True, exist_ok=True)
        create_ssh_key(layout)
