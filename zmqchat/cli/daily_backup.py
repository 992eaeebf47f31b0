"""`zmqchat daily-backup`, for containers and other installations without a server's timer."""

from __future__ import annotations

import os
import signal
import time
from pathlib import Path

import click

from zmqchat import backoff
from zmqchat.cli.common import with_config
from zmqchat.config import Config
from zmqchat.errors import ConfigError, StartError

SUFFIX = "-daily"  # operators name their own files by the time too
HOUR_UTC = 3
CHECK_INTERVAL_S = 60
FIRST_RETRY_S = 2  # at the first start, a node is still creating the database
LONGEST_RETRY_S = 900
_DAY_S = 24 * 3600

snapshot_option = click.option(
    "--snapshot", metavar="ID", help="Use this backup instead of the newest verified one."
)
offsite_option = click.option("--offsite", is_flag=True, help="Read the off-site backups.")


@click.command()
@with_config
@click.option("--once", is_flag=True, help="Make one backup now, and exit.")
def daily_backup(config: Config, once: bool) -> None:
    """Keep running, and write a backup file every day.

    The files are in daily_backup_folder. Each is verified, and expires after 14 days. A server
    does not need this command; see zmqchat help server backup.
    """
    if config.daily_backup_folder is None:
        raise ConfigError("set daily_backup_folder, or the variable ZMQCHAT_DAILY_BACKUP_FOLDER")
    folder = Path(config.daily_backup_folder)
    if once:
        _back_up(config, folder)
        return
    # An exception at an arbitrary point can get lost, or leave a lock held. The next run cleans up.
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    click.echo(f"backing up into {folder} every day at {HOUR_UTC:02}:00 UTC")
    retries = 0
    while True:
        try:
            if is_due(folder, time.time()):
                _back_up(config, folder)
        except (StartError, OSError) as error:
            delay_s = backoff.exponential(retries, FIRST_RETRY_S, LONGEST_RETRY_S)
            click.echo(f"the backup failed, checking again in {delay_s} s: {error}", err=True)
            retries += 1
        else:
            delay_s = CHECK_INTERVAL_S
            retries = 0
        time.sleep(delay_s)


def is_due(folder: Path, now_s: float) -> bool:
    """The files are the only state, so a restart neither repeats nor skips a backup.

    An unverified file counts: further copies of an inconsistent database would only fill the disk.
    """
    from zmqchat.cli.server.backups import list_files

    due_at_s = now_s - (now_s - HOUR_UTC * 3600) % _DAY_S
    times = (file.stat().st_mtime for file in list_files(folder, SUFFIX))
    return not any(due_at_s <= made_at_s < now_s + _DAY_S for made_at_s in times)


def _back_up(config: Config, folder: Path) -> None:
    from zmqchat.cli.server.backup_run import BackupRun
    from zmqchat.store.db import backup_health

    BackupRun(config, folder, backup_health.FILES, SUFFIX).run()
