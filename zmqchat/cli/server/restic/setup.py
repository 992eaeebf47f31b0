"""Sets up restic on a server, and its off-site target."""

import contextlib
from collections.abc import Iterator

from msgspec.structs import replace

from zmqchat.cli.common import load_config, open_database, warn
from zmqchat.cli.server import backups
from zmqchat.cli.server.backup_unit import allow_folder
from zmqchat.cli.server.layout import BackupLayout, ServerLayout, read_file
from zmqchat.cli.server.plan import ServerChange
from zmqchat.cli.server.programs import ProgramError, plan_packages
from zmqchat.cli.server.restic import gaps
from zmqchat.cli.server.restic.contents import set_aside
from zmqchat.cli.server.restic.repository import (
    FOLDER_ADVICE,
    LOCAL_FOLDER,
    ResticRepository,
)
from zmqchat.cli.server.restic.settings import (
    ResticSettings,
    new_recovery_key,
    settings_path,
)
from zmqchat.cli.server.restic.ssh_key import create_ssh_key
from zmqchat.cli.server.restic.targets import SFTP, BackupTarget
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError


def plan_restic(layout: ServerLayout) -> Iterator[ServerChange]:
    yield from plan_programs(layout)
    if not settings_path(layout).exists():
        yield ServerChange(
            f"create the key that encrypts the backups, in {settings_path(layout)}",
            lambda: use_key(layout, new_recovery_key()),
        )


def plan_programs(
    layout: ServerLayout, target: BackupTarget | None = None
) -> Iterator[ServerChange]:
    yield from plan_packages({"restic": "restic"})
    if target and SFTP.fullmatch(target.address):
        yield from plan_packages({"ssh": "openssh-client"})
        if not (layout.ssh_folder / "key").exists():
            yield ServerChange(
                f"create an SSH key in {layout.ssh_folder}", lambda: create_ssh_key(layout)
            )


def plan_room(layout: ServerLayout) -> Iterator[ServerChange]:
    """Plan to delete the oldest backup files, if the first snapshot does not fit otherwise."""
    if not (files := backups.list_files(layout.backups)):
        return
    config = load_config(layout.config)
    missing = 2 * backups.estimate_bytes(config) - backups.room_bytes(layout.backups, config)
    if missing <= 0:
        return
    deletable = backups.without_spared(files, backups.is_good_file, backups.is_sound_file)
    while missing > 0 and deletable:
        file = deletable.pop()
        missing -= file.stat().st_size
        yield ServerChange(f"delete {file}, to make room", file.unlink)


def use_key(layout: ServerLayout, key: str) -> None:
    """Use this key from now on. Another key, and local backups that need it, are set aside."""
    if current := ResticSettings.read(layout):
        if current.recovery_key == key:
            return
        set_aside(settings_path(layout))
    if (layout.backups / LOCAL_FOLDER).exists():
        try:
            ResticRepository(layout, key).list_snapshots(gaps.warn)
        except StartError:
            set_aside(layout.backups / LOCAL_FOLDER)
            (layout.backups / backups.LOCAL_STAMP).unlink(missing_ok=True)
    ResticSettings(key).write(layout)


@contextlib.contextmanager
def explaining_access(layout: BackupLayout, target: BackupTarget) -> Iterator[None]:
    """Add the public key to the error of an SFTP target."""
    try:
        yield
    except ProgramError as error:
        if (match := SFTP.fullmatch(target.address)) is None:
            raise
        echo(f"\n{read_file(layout.ssh_folder / 'key.pub')}")
        raise StartError(
            f"{error}\nIf access was denied, add the public key above to .ssh/authorized_keys of"
            f" {match['user']} on {match['host']}, and run this command again."
        ) from error


def prepare_target(layout: BackupLayout, key: str, target: BackupTarget) -> None:
    """Create a repository at the target, unless it has one; see `WrongRecoveryKeyError`."""
    own = layout.own_folders
    if target.folder and any(map(target.folder.resolve().is_relative_to, own)):
        raise StartError(f"expected a folder outside {', '.join(map(str, own))}")
    if target.folder and not target.folder.parent.is_dir():
        raise StartError(f"there is no folder {target.folder.parent}; {FOLDER_ADVICE}")
    repository = ResticRepository(layout, key, target)
    with explaining_access(layout, target):
        try:
            repository.list_snapshots(gaps.warn)
        except ProgramError:
            repository.create()  # refuses to replace a repository


def use_target(layout: ServerLayout, target: BackupTarget | None) -> None:
    """Copy backups to this target from now on, and report it if none arrives there."""
    from zmqchat.store.db import backup_health

    current = ResticSettings.require(layout)
    if any(one and one.folder for one in (target, current.offsite)):
        allow_folder(layout, target.folder if target else None)
    if target != current.offsite:
        (layout.backups / backups.OFFSITE_STAMP).unlink(missing_ok=True)
    replace(current, offsite=target).write(layout)
    try:
        with open_database(load_config(layout.config)) as transactions:
            update = backup_health.expect if target else backup_health.forget
            update(transactions, backup_health.OFFSITE)
    except StartError as error:
        if target is None:  # its record would become overdue
            raise
        warn(f"cannot record the target for the alerts: {error}")
