"""Chooses a snapshot, and writes it as a backup file."""

from __future__ import annotations

import os
import shutil
from collections.abc import Sequence
from pathlib import Path

import click

from zmqchat.cli.server import backups
from zmqchat.cli.server.restic import contents
from zmqchat.cli.server.restic.repository import ResticRepository, ResticSnapshot
from zmqchat.errors import StartError
from zmqchat.file_access import describe_os_error
from zmqchat.service_account import rights_for


def choose_snapshot(snapshots: Sequence[ResticSnapshot], wanted: str | None) -> ResticSnapshot:
    """Return the snapshot with the id ``wanted``; by default, the newest verified one."""
    if not snapshots:
        raise StartError("there is no backup yet")
    if wanted is not None:
        found = [one for one in snapshots if wanted in (one.id, one.id[:8])]
        cause = "no such backup"
    elif any(one.is_in_future for one in snapshots):
        found, cause = [], "a backup is dated in the future, so check the clock"
    else:
        found, cause = [one for one in snapshots if one.is_verified], "no backup is verified"
    if not found:
        raise StartError(
            "\n".join([f"{cause}; choose one with --snapshot ID:", *map(str, snapshots)])
        )
    if wanted is None and found[0] != snapshots[0]:
        click.echo(f"note: --snapshot can choose a newer backup: {snapshots[0]}", err=True)
    return found[0]


def extract_snapshot(
    repository: ResticRepository, folder: Path, wanted: str | None, path: Path
) -> None:
    """Write a snapshot as a backup file, by way of the backups' ``folder``."""
    if os.path.lexists(path):
        raise StartError(f"{path} already exists; refusing to overwrite it")
    with backups.locked(folder), contents.staging_folder(folder) as staging:
        chosen = choose_snapshot(repository.list_snapshots(), wanted)
        repository.download(chosen, staging)
        try:
            with (staging / contents.BACKUP_FILE).open("rb") as source, rights_for(path):
                descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
                with os.fdopen(descriptor, "wb") as file:
                    shutil.copyfileobj(source, file)
        except OSError as error:
            raise StartError(f"cannot write {path}: {describe_os_error(error)}") from error
    click.echo(f"{path}: {chosen}")
