"""`zmqchat daily-backup`, for containers and other installations without a server's timer."""

import contextlib
import os
import signal
import time
import traceback
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zmqchat import backoff
from zmqchat.cli.common import config_option, load_config, open_database, with_config
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.config.environment import RECOVERY_KEY_VARIABLE
from zmqchat.errors import ConfigError, StartError

if TYPE_CHECKING:
    from zmqchat.cli.server.restic.settings import ResticSettings

SUFFIX = "-daily"  # operators name their own files by the time too
HOUR_UTC = 3
CHECK_INTERVAL_S = 60
FIRST_RETRY_S = 2  # at the first start, a node is still creating the database
LONGEST_RETRY_S = 900
_DAY_S = 24 * 3600

snapshot_option = click.option(
    "--snapshot", metavar="ID", help="Use this backup instead of the newest intact one."
)
offsite_option = click.option("--offsite", is_flag=True, help="Read the off-site backups.")
read_all_option = click.option(
    "--read-all", is_flag=True, help="Also read every object, and replace the damaged ones."
)


@click.group(invoke_without_command=True)
@config_option
@click.option("--once", is_flag=True, help="Make one backup now, and exit.")
def daily_backup(file: Path | None, once: bool) -> None:
    """Keep running, and make a backup every day.

    The backups are files in daily_backup_folder. Each is verified, and expires after 14 days. With
    ZMQCHAT_RECOVERY_KEY, restic deduplicates and encrypts them, and copies them to any
    ZMQCHAT_OFFSITE_TARGET. A server does not need this command; see zmqchat help server backup.
    """
    from zmqchat.cli.daily_snapshots import read_settings

    if command := click.get_current_context().invoked_subcommand:
        if file or once:
            raise click.UsageError(f"expected no option before {command}")
        return
    config = load_config(file)
    folder = _require_folder(config)
    if once:
        _back_up(config, folder, read_settings(), is_unattended=False)
    else:
        _back_up_daily(config, folder, read_settings())


@daily_backup.command("list")
@with_config
@offsite_option
def list_snapshots(config: Config, offsite: bool) -> None:
    """List restic's backups, newest first."""
    from zmqchat.cli.daily_snapshots import open_repository
    from zmqchat.cli.server.restic.choice import describe_snapshots

    with open_repository(config, _require_folder(config), offsite=offsite) as repository:
        echo("\n".join(describe_snapshots(repository)) or "there is no backup yet")


@daily_backup.command("extract")
@with_config
@click.argument("path", metavar="FILE", type=click.Path(path_type=Path, dir_okay=False))
@snapshot_option
@offsite_option
def extract(config: Config, path: Path, snapshot: str | None, offsite: bool) -> None:
    """Write one of restic's backups to FILE, for zmqchat restore."""
    from zmqchat.cli.daily_snapshots import open_repository
    from zmqchat.cli.server.restic.extraction import extract_snapshot

    folder = _require_folder(config)
    with open_repository(config, folder, offsite=offsite) as repository:
        extract_snapshot(repository, folder, snapshot, path)


@daily_backup.command("restore-files")
@with_config
@read_all_option
def restore_files(config: Config, read_all: bool) -> None:
    """Write the files that the bucket lacks, from the backups.

    files.store may name a new, empty bucket. Nodes can keep running.
    """
    from zmqchat.cli.daily_snapshots import open_repository, read_settings
    from zmqchat.cli.server.restic import refill
    from zmqchat.cli.server.restic.repository import LOCAL_FOLDER

    folder, settings = _require_folder(config), read_settings()
    offsite = local = None
    with contextlib.ExitStack() as stack:
        if settings and settings.offsite:
            offsite = stack.enter_context(open_repository(config, folder, offsite=True))
        if settings and (folder / LOCAL_FOLDER).exists():
            local = stack.enter_context(open_repository(config, folder, offsite=False))
        refill.restore_files(config, folder, offsite, local, read_all=read_all)


def _require_folder(config: Config) -> Path:
    if config.daily_backup_folder is None:
        raise ConfigError("set daily_backup_folder, or the variable ZMQCHAT_DAILY_BACKUP_FOLDER")
    return Path(config.daily_backup_folder)


def _back_up_daily(config: Config, folder: Path, settings: ResticSettings | None) -> None:
    # An exception at an arbitrary point can get lost, or leave a lock held. The next run cleans up.
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    echo(f"backing up into {folder} every day at {HOUR_UTC:02}:00 UTC")
    watch = _DatabaseWatch(config, folder)
    retries, is_outdated = 0, False
    while True:
        try:
            if is_outdated or is_due(folder, time.time(), uses_restic=settings is not None):
                _back_up(config, folder, settings, is_unattended=True)
        except ConfigError:
            raise
        except Exception as error:  # noqa: BLE001 - an exit would also end a restore in its container
            delay_s = backoff.exponential(retries, FIRST_RETRY_S, LONGEST_RETRY_S)
            cause = error if isinstance(error, StartError | OSError) else traceback.format_exc()
            echo(f"the backup failed, checking again in {delay_s} s: {cause}", err=True)
            retries += 1
        else:
            delay_s = CHECK_INTERVAL_S
            retries = 0
        is_outdated = watch.wait(delay_s)


class _DatabaseWatch:
    """Checks the database between backups, and logs the start and the end of an outage."""

    def __init__(self, config: Config, folder: Path) -> None:
        self._config = config
        self._folder = folder
        self._is_unavailable = False

    def wait(self, duration_s: float) -> bool:
        """Wait, and check every minute. Return True as soon as a check asks for a backup."""
        while duration_s > 0:
            if self._check():
                return True
            time.sleep(min(duration_s, CHECK_INTERVAL_S))
            duration_s -= CHECK_INTERVAL_S
        return False

    def _check(self) -> bool:
        try:
            is_outdated = check_database(self._config, self._folder)
        except StartError as error:
            if not self._is_unavailable:
                echo(f"warning: cannot open the database, will retry: {error}", err=True)
            self._is_unavailable = True
            return False
        except Exception:  # noqa: BLE001 - the backups must continue
            echo(f"cannot check the database: {traceback.format_exc()}", err=True)
            return False
        if self._is_unavailable:
            echo("the database is available again", err=True)
        self._is_unavailable = False
        return is_outdated


def check_database(config: Config, folder: Path) -> bool:
    """Record it if the database is not the one in the backups: nodes may lack the folder.

    Withdraw a failure that a restore has caused, and then return True to repeat the backup.
    Raise `StartError` if the database is unavailable.
    """
    from zmqchat.cli.server.backups import find_database_id
    from zmqchat.store.db import backup_health, backup_identity
    from zmqchat.store.db.health_causes import CauseCode
    from zmqchat.store.jobs import restore_hold

    with open_database(config) as transactions:
        current = backup_identity.read(transactions)
        if not current.may_follow(find_database_id(folder)):
            backup_health.record(transactions, backup_health.FILES, backup_identity.VANISHED)
            echo(f"error: {backup_identity.VANISHED.text}", err=True)
            return False
        # The last report may have waited for a restore's commit.
        if current.is_chosen and backup_health.clear(transactions, CauseCode.DATABASE_VANISHED):
            return True
        if not restore_hold.is_held(transactions.database):
            return backup_health.clear(transactions, CauseCode.RESTORE_UNCONFIRMED)
    return False


def is_due(folder: Path, now_s: float, *, uses_restic: bool = False) -> bool:
    """The files are the only state, so a restart neither repeats nor skips a backup.

    An unverified file counts: further copies of an inconsistent database would only fill the disk.
    """
    from zmqchat.cli.server.backups import STORED_STAMP, list_files

    due_at_s = now_s - (now_s - HOUR_UTC * 3600) % _DAY_S
    files = folder.glob(STORED_STAMP) if uses_restic else list_files(folder, SUFFIX)
    times = (file.stat().st_mtime for file in files)
    return not any(due_at_s <= made_at_s < now_s + _DAY_S for made_at_s in times)


def _back_up(
    config: Config, folder: Path, settings: ResticSettings | None, *, is_unattended: bool
) -> None:
    from zmqchat.cli.daily_snapshots import DailySnapshot
    from zmqchat.cli.server.backup_run import BackupRun
    from zmqchat.cli.server.restic.repository import LOCAL_FOLDER
    from zmqchat.store.db import backup_health

    if settings:
        DailySnapshot(config, folder, SUFFIX, settings, is_unattended=is_unattended).run()
        return
    if (folder / LOCAL_FOLDER).exists():
        echo(
            f"warning: {RECOVERY_KEY_VARIABLE} is not set, so this backup is not encrypted, and"
            f" those in {folder / LOCAL_FOLDER} never expire; set it, or delete that folder",
            err=True,
        )
    BackupRun(config, folder, backup_health.FILES, SUFFIX).run()
