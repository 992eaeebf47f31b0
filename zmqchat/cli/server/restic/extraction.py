"""Writes a snapshot as a backup file."""

import functools
import os
import shutil
from pathlib import Path

from zmqchat.cli.server import backups
from zmqchat.cli.server.restic import contents
from zmqchat.cli.server.restic.choice import choose_snapshot, list_candidates
from zmqchat.cli.server.restic.repository import ResticRepository
from zmqchat.cli.server.restic.soundness import stage_if_sound
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError
from zmqchat.file_access import describe_os_error
from zmqchat.service_account import rights_for


def extract_snapshot(
    repository: ResticRepository, folder: Path, wanted: str | None, path: Path
) -> None:
    """Write a snapshot as a backup file, by way of the backups' ``folder``."""
    if os.path.lexists(path):
        raise StartError(f"{path} already exists; refusing to overwrite it")
    with backups.locked(folder), contents.staging_folder(folder) as staging:
        is_sound = functools.partial(stage_if_sound, repository, staging)
        chosen = choose_snapshot(list_candidates(repository, wanted), wanted, is_sound)
        if not staging.exists():
            repository.download(chosen, staging)
        try:
            with (staging / contents.BACKUP_FILE).open("rb") as source, rights_for(path):
                descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
                with os.fdopen(descriptor, "wb") as file:
                    shutil.copyfileobj(source, file)
        except OSError as error:
            raise StartError(f"cannot write {path}: {describe_os_error(error)}") from error
    echo(f"{path}: {chosen}")
