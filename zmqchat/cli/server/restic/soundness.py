"""Reads an unverified snapshot, to find out whether it can be recovered."""

import contextlib
import shutil
import sqlite3
from pathlib import Path

from zmqchat.cli.progress import Progress
from zmqchat.cli.server.restic import gaps
from zmqchat.cli.server.restic.contents import BACKUP_FILE
from zmqchat.cli.server.restic.repository import ResticRepository, ResticSnapshot
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError, ZmqchatError
from zmqchat.file_access import describe_os_error


def stage_if_sound(repository: ResticRepository, staging: Path, snapshot: ResticSnapshot) -> bool:
    """Leave a sound snapshot in ``staging``, so that it is downloaded only once."""
    echo(f"checking the database of {snapshot}", err=True)
    file = staging / BACKUP_FILE
    if problem := _download(repository, snapshot, staging) or _find_problem(file):
        echo(f"warning: skipping {snapshot.id[:8]}: {problem}", err=True)
        shutil.rmtree(staging)
        return False
    echo("its database is intact", err=True)
    if not repository.is_local:  # a local one has no objects; the restore looks into the bucket
        _warn_of_missing_files(repository, file)
    return True


def _download(repository: ResticRepository, snapshot: ResticSnapshot, staging: Path) -> str | None:
    """Return any damage. Raise for a failure that may pass."""
    try:
        repository.download(snapshot, staging)
    except OSError as error:
        raise StartError(f"cannot write {staging}: {describe_os_error(error)}") from error
    except StartError as error:
        if not gaps.is_damage(error):
            raise
        return str(error)
    return None


def _find_problem(file: Path) -> str | None:
    from zmqchat.features.backup.verification import inspect_backup

    try:
        with Progress() as progress:
            problems = inspect_backup(file, progress).problems
    except StartError as error:
        if isinstance(error.__cause__, (OSError, sqlite3.OperationalError)):
            raise  # this machine's trouble, such as a full disk
        return str(error)
    return problems[0].text if problems else None


def _warn_of_missing_files(offsite: ResticRepository, file: Path) -> None:
    from zmqchat.cli.server.bucket_check import require_complete
    from zmqchat.features.backup.moved_files import read_pointers
    from zmqchat.store.objects.comparison import MovedFiles

    with contextlib.closing(MovedFiles()) as moved:
        try:
            moved.add(read_pointers(file))
            if moved:
                moved.compare(str(offsite), offsite.list_objects(gaps.warn))
                require_complete(moved, str(offsite), "the bucket or older backups may have them")
        except ZmqchatError as error:
            echo(f"warning: {error}", err=True)
