"""`zmqchat server backup` with its subcommands, and `zmqchat server recover`."""

import functools
from pathlib import Path

import click

from zmqchat.cli.backup import accept_option
from zmqchat.cli.common import ERROR, SUCCESS, confirm_action, load_config
from zmqchat.cli.daily_backup import offsite_option, read_all_option, snapshot_option
from zmqchat.cli.server import backups, checks
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.ownership import plan_ownership, require_root_owned
from zmqchat.cli.server.plan import ServerChange, apply_plan, print_plan
from zmqchat.cli.server.restic import contents, setup
from zmqchat.cli.server.restic.choice import choose_snapshot, describe_snapshots, list_candidates
from zmqchat.cli.server.restic.extraction import extract_snapshot
from zmqchat.cli.server.restic.recovery import ServerRecovery
from zmqchat.cli.server.restic.repository import (
    LOCAL_FOLDER,
    ResticRepository,
    WrongRecoveryKeyError,
)
from zmqchat.cli.server.restic.settings import ResticSettings, parse_recovery_key
from zmqchat.cli.server.restic.soundness import stage_if_sound
from zmqchat.cli.server.restic.targets import ask_for_secret, ask_for_target
from zmqchat.cli.server.setup import plan_account
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError

OFFSITE_ADVICE = (
    "To survive the loss of this server, run: sudo zmqchat server backup offsite TARGET"
)

with_layout = click.make_pass_decorator(ServerLayout, ensure=True)
yes_option = click.option("--yes", is_flag=True, help="Continue without asking.")
_target_argument = click.argument("address", metavar="[TARGET]", required=False)
_region_option = click.option(
    "--region", default="", metavar="NAME", help="The S3 region, if the provider needs it."
)


@click.group("backup", invoke_without_command=True)
@with_layout
def server_backup(layout: ServerLayout) -> None:
    """Make and verify a backup, or manage the backups.

    Without a command, this deletes expired backups, makes a new one in /var/backups/zmqchat, and
    copies it to the off-site target. A timer runs it every day.
    """
    if click.get_current_context().invoked_subcommand is None:
        _back_up(layout)
    else:
        checks.require_root_and_systemd()


def _back_up(layout: ServerLayout) -> None:
    from zmqchat.cli.server.daily_backup import DailyBackup

    DailyBackup(layout).run()


@server_backup.command("switch")
@yes_option
@with_layout
def backup_switch(layout: ServerLayout, yes: bool) -> int:
    """Switch from backup files to restic, which needs less space.

    The existing files expire as before, and zmqchat restore still reads them.
    """
    layout.load_config()
    plan = [*plan_ownership(layout), *setup.plan_room(layout), *setup.plan_restic(layout)]
    plan.append(ServerChange("back up through restic, now and every day", lambda: _back_up(layout)))
    print_plan(plan)
    if not confirm_action("Continue?", yes=yes):
        return ERROR
    apply_plan(plan)
    _print_key(layout)
    return SUCCESS


@server_backup.command("offsite")
@_target_argument
@_region_option
@click.option("--remove", is_flag=True, help="Stop copying; delete nothing at the target.")
@with_layout
def backup_offsite(layout: ServerLayout, address: str | None, region: str, remove: bool) -> None:
    """Copy every backup to TARGET, and print the recovery key.

    TARGET is s3:https://HOST/BUCKET, sftp:USER@HOST:FOLDER or /FOLDER. It replaces an earlier
    target, and is tested with a first backup. For S3, the command asks for the credentials, unless
    AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are set.
    """
    if remove == (address is not None):
        raise click.UsageError("expected either TARGET or --remove")
    key = ResticSettings.require(layout).recovery_key
    if address is None:
        setup.use_target(layout, None)
        echo("Backups are no longer copied off-site. Those at the target remain.")
        return
    target = ask_for_target(address, region)
    apply_plan(list(setup.plan_programs(layout, target)))
    with backups.locked(layout.backups):
        try:
            setup.prepare_target(layout, key, target)
        except WrongRecoveryKeyError:
            raise StartError(
                f"{target.address} has backups with another recovery key. Choose another folder, or"
                f" restore them with: zmqchat server recover {target.address}"
            ) from None
        setup.use_target(layout, target)
    if target.folder and target.folder.stat().st_dev == layout.backups.stat().st_dev:
        echo(f"warning: {target.folder} is on the same disk as the local backups", err=True)
    echo("The target is saved. Testing it with a backup, which can take a while.")
    try:
        _back_up(layout)
    finally:
        _print_key(layout)


@server_backup.command("key")
@with_layout
def backup_key(layout: ServerLayout) -> None:
    """Print the recovery key and the off-site target."""
    _print_key(layout)


def _print_key(layout: ServerLayout) -> None:
    settings = ResticSettings.require(layout)
    echo(
        "\nKeep this outside the server, for example in a password manager."
        " No backup can be read without the key.\n\n"
        f"    Recovery key: {settings.recovery_key}"
    )
    if target := settings.offsite:
        region = f" --region {target.region}" if target.region else ""
        echo(f"    To recover:   sudo zmqchat server recover {target.address}{region}")
    else:
        echo(f"\n{OFFSITE_ADVICE}")


def _own_repository(layout: ServerLayout, *, offsite: bool) -> ResticRepository:
    settings = ResticSettings.require(layout)
    if offsite and settings.offsite is None:
        raise StartError(f"there is no off-site target. {OFFSITE_ADVICE}")
    if not offsite and not (layout.backups / LOCAL_FOLDER).exists():
        raise StartError("there is no local backup yet; to make one, run: zmqchat server backup")
    return ResticRepository(layout, settings.recovery_key, settings.offsite if offsite else None)


@server_backup.command("list")
@offsite_option
@with_layout
def backup_list(layout: ServerLayout, offsite: bool) -> None:
    """List the backups, newest first."""
    found: list[object] = [] if offsite else [*backups.list_files(layout.backups)]
    if offsite or (layout.backups / LOCAL_FOLDER).exists():
        found[:0] = describe_snapshots(_own_repository(layout, offsite=offsite))
    echo("\n".join(map(str, found)) or "there is no backup yet")


@server_backup.command("extract")
@click.argument("path", metavar="FILE", type=click.Path(path_type=Path, dir_okay=False))
@snapshot_option
@offsite_option
@with_layout
def backup_extract(layout: ServerLayout, path: Path, snapshot: str | None, offsite: bool) -> None:
    """Write a backup to FILE, for zmqchat verify or restore."""
    repository = _own_repository(layout, offsite=offsite)
    extract_snapshot(repository, layout.backups, snapshot, path)


@server_backup.command("restore-files")
@read_all_option
@with_layout
def backup_restore_files(layout: ServerLayout, read_all: bool) -> None:
    """Write the files that the bucket lacks, from the backups.

    files.store may name a new, empty bucket. Nodes can keep running.
    """
    from zmqchat.cli.server.restic.refill import restore_files

    offsite = local = None
    if settings := ResticSettings.read(layout):
        if settings.offsite:
            offsite = _own_repository(layout, offsite=True)
        if (layout.backups / LOCAL_FOLDER).exists():
            local = _own_repository(layout, offsite=False)
    restore_files(load_config(layout.config), layout.backups, offsite, local, read_all=read_all)


@click.command("recover")
@_target_argument
@_region_option
@click.option("--list", "only_list", is_flag=True, help="List the backups, and restore nothing.")
@snapshot_option
@click.option("--keep-config", is_flag=True, help="Keep this server's configuration and secret.")
@click.option("--config-only", is_flag=True, help="Restore only the configuration and the secret.")
@accept_option
@yes_option
@with_layout
def server_recover(
    layout: ServerLayout,
    address: str | None,
    region: str,
    only_list: bool,
    snapshot: str | None,
    keep_config: bool,
    config_only: bool,
    accept: tuple[str, ...],
    yes: bool,
) -> int:
    """Bring the chat back from the backups at TARGET.

    On an empty server, this restores the configuration, the secret and the database, and starts
    the chat. It asks for the recovery key, unless RESTIC_PASSWORD is set. Without TARGET, it
    restores only the database, from this server's local backups.
    """
    if keep_config and config_only:
        raise click.UsageError("expected either --keep-config or --config-only")
    checks.require_root_and_systemd()
    if not layout.release_link.exists():
        raise StartError(f"{layout.release_link} is missing: run the source's scripts/install")
    source = _open_source(layout, address, region)
    with backups.locked(layout.backups), contents.staging_folder(layout.backups) as staging:
        with setup.explaining_access(layout, source.target):
            if only_list:
                echo("\n".join(describe_snapshots(source)) or "there is no backup yet")
                return SUCCESS
            snapshots = list_candidates(source, snapshot)
        recovery = ServerRecovery(layout, source, staging, accept)
        is_sound = functools.partial(stage_if_sound, source, staging)
        chosen = choose_snapshot(snapshots, snapshot, is_sound)
        keep_config = keep_config or address is None
        may_be_empty = snapshot is not None or len(snapshots) == 1
        if config_only:
            if not confirm_action(f"Restore {layout.config.parent} from {chosen}?", yes=yes):
                return ERROR
            recovery.recover_config(chosen)
            echo("The configuration is restored. For the data, continue with --keep-config.")
            return SUCCESS
        plan = list(recovery.plan(chosen, keep_config=keep_config, may_be_empty=may_be_empty))
        print_plan(plan)
        if not confirm_action("Continue?", yes=yes):
            return ERROR
        apply_plan(plan)
    recovery.finish()
    return SUCCESS


def _open_source(layout: ServerLayout, address: str | None, region: str) -> ResticRepository:
    if address is None:
        if not layout.config.exists():
            raise click.UsageError("expected TARGET, since this server has no configuration")
        return _own_repository(layout, offsite=False)
    target = ask_for_target(address, region)
    key = parse_recovery_key(ask_for_secret("Recovery key", "RESTIC_PASSWORD"))
    apply_plan(list(plan_account(layout)))
    require_root_owned(layout)
    apply_plan(list(setup.plan_programs(layout, target)))
    return ResticRepository(layout, key, target, uses_shell=True)
