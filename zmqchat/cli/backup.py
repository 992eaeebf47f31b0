"""`zmqchat backup`, `verify`, `restore` and `confirm-restore`."""

from __future__ import annotations

from pathlib import Path

import click

from zmqchat.cli.common import ERROR, SUCCESS, confirm_action, open_database, with_config
from zmqchat.cli.progress import Progress
from zmqchat.config import Config

_path_argument = click.argument(
    "path", metavar="FILE", type=click.Path(path_type=Path, dir_okay=False)
)


@click.command()
@with_config
@_path_argument
def backup(settings: Config, path: Path) -> None:
    """Write a consistent backup of the database to FILE; nodes can keep running."""
    from zmqchat.store.backup import save

    with Progress() as progress:
        manifest = save(settings.database, path, progress)
    click.echo(f"{path}: {manifest}")


@click.command()
@_path_argument
def verify(path: Path) -> int:
    """Check that the backup FILE is complete and intact; exit code 1 if not."""
    from zmqchat.store.backup import verify as verify_backup

    with Progress() as progress:
        manifest, problems = verify_backup(path, progress)
    click.echo(f"{path}: {manifest}")
    for line in problems:
        click.echo(f"error: {line}")
    return ERROR if problems else SUCCESS


@click.command()
@with_config
@_path_argument
@click.option("--yes", is_flag=True, help="Replace existing messages without asking.")
def restore(settings: Config, path: Path, yes: bool) -> int:
    """Replace the database with the backup FILE; all nodes must be stopped."""
    from zmqchat.store.backup import restore as restore_backup
    from zmqchat.store.backup import verify as verify_backup
    from zmqchat.store.dialects import dialect_from_url
    from zmqchat.store.migrate import inspect_database, migrate

    with Progress() as progress:
        manifest, problems = verify_backup(path, progress)
    if problems:
        raise click.ClickException(f"{path}: {problems[0]}; zmqchat verify lists all problems")
    migrate(dialect_from_url(settings.database))
    current = inspect_database(settings.database)
    messages = current.rows["messages"]
    question = f"Permanently replace {current.database}, which has {messages:,} messages?"
    if messages and not confirm_action(question, yes=yes):
        return ERROR
    with Progress() as progress:
        desk = settings.support.account
        erasures = restore_backup(settings.database, path, desk=desk, report=progress)
    click.echo(f"{current.database}: restored the backup {manifest}")
    if erasures:
        click.echo(f"re-erased users who were erased after the backup was taken: {erasures}")
    click.echo(
        "e-mail, webhooks and automatic deletion are paused until you run zmqchat confirm-restore"
    )
    return SUCCESS


@click.command()
@with_config
def confirm_restore(settings: Config) -> None:
    """Resume e-mail, webhooks and automatic deletion after a restore."""
    from zmqchat.store import restore_hold
    from zmqchat.store.transactions import OPERATOR

    with open_database(settings) as transactions:
        was_held = restore_hold.confirm(transactions, OPERATOR)
    if was_held:
        click.echo("restore confirmed: e-mail, webhooks and automatic deletion resume")
    else:
        click.echo("no restore is waiting for confirmation")


backup_commands = (backup, verify, restore, confirm_restore)
