"""Saves the database that a recovery replaces, so that a wrong snapshot is not final.

The copy is a dated file, which expires with the daily backups. A recovery reads only snapshots,
so it never chooses this one.
"""

from pathlib import Path

from zmqchat.cli.common import warn
from zmqchat.cli.server import backups
from zmqchat.cli.terminal import echo
from zmqchat.config import Config, sqlite_path

_RESTORE_COPIES = 3  # the working copy, the new database, and its write-ahead log


def save_replaced(config: Config, folder: Path, backup: Path) -> None:
    """Only warn of a failure, and leave the room that restoring ``backup`` needs."""
    from zmqchat.cli.server.backup_run import FAILURES
    from zmqchat.features.backup.backup import save

    if (path := sqlite_path(config.database)) and not Path(path).exists():
        return
    try:
        needed_bytes = backups.estimate_bytes(config) + _RESTORE_COPIES * backup.stat().st_size
        backups.require_room(folder, config, needed_bytes)
        file = backups.new_backup_path(folder, "-before-restore")
        if save(config.database, file, warn=warn).message_count:
            echo(f"saved the current database; to return to it: zmqchat restore {file}")
        else:
            file.unlink()
    except FAILURES as error:
        warn(f"continuing without a copy of the current database: {error}")
