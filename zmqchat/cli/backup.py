"""`zmqchat backup`, `verify`, `restore` and `confirm-restore`."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from zmqchat.cli.common import ERROR, SUCCESS, confirm_action, open_database, with_config
from zmqchat.cli.counts import format_count
from zmqchat.cli.progress import Progress
from zmqchat.config import Config

if TYPE_CHECKING:
    from zmqchat.features.backup.backup import Manifest

_path_argument = click.argument(
    "path", metavar="FILE", type=click.Path(path_type=Path, dir_okay=False)
)


@click.command()
@with_config
@_path_argument
def backup(config: Config, path: Path) -> None:
    """Back up the database to FILE.

    The backup is consistent, and nodes can keep running.
    """
    from zmqchat.features.backup.backup import save

    with Progress() as progress:
        manifest = save(config.database, path, progress)
    click.echo(f"{path}: {_describe_backup(manifest)}")


@click.command()
@_path_argument
def verify(path: Path) -> int:
    """Check that the backup FILE is complete and intact.

    Exits with 1 if it is not.
    """
    from zmqchat.features.backup.backup import verify as verify_backup

    with Progress() as progress:
        manifest, problems = verify_backup(path, progress)
    click.echo(f"{path}: {_describe_backup(manifest)}")
    for line in problems:
        click.echo(f"error: {line}")
    if not problems:
        click.echo("OK: the backup is complete and intact")
    return ERROR if problems else SUCCESS


@click.command()
@with_config
@_path_argument
@click.option("--yes", is_flag=True, help="Replace existing messages without asking.")
def restore(config: Config, path: Path, yes: bool) -> int:
    """Replace the database with the backup FILE.

    All nodes must be stopped.
    """
    from zmqchat.features.backup.backup import restore as restore_backup
    from zmqchat.features.backup.backup import verify as verify_backup
    from zmqchat.features.installed import DATA
    from zmqchat.store.db.dialects import dialect_from_url
    from zmqchat.store.db.migrate import inspect_database, migrate

    with Progress() as progress:
        manifest, problems = verify_backup(path, progress)
    if problems:
        raise click.ClickException(f"{path}: {problems[0]}; zmqchat verify lists all problems")
    migrate(dialect_from_url(config.database))
    current = inspect_database(config.database)
    message_count = current.rows["messages"]
    contents = format_count(message_count, "message")
    question = f"Permanently replace {current.database}, which has {contents}?"
    if message_count and not confirm_action(question, yes=yes):
        return ERROR
    with Progress() as progress:
        desk = config.support.account
        erasures = restore_backup(config.database, DATA, path, desk=desk, report=progress)
    click.echo(f"{current.database}: restored the backup {_describe_backup(manifest)}")
    if erasures:
        click.echo(f"re-applied {format_count(erasures, 'erasure')} made after the backup")
    click.echo(
        "e-mail, messengers, webhooks and automatic deletion are paused"
        " until you run zmqchat confirm-restore"
    )
    return SUCCESS


@click.command()
@with_config
def confirm_restore(config: Config) -> None:
    """Confirm that the restored database is now the live one.

    Resumes e-mail, messengers, webhooks and automatic deletion, which a restore pauses.
    """
    from zmqchat.store.db.transactions import OPERATOR
    from zmqchat.store.jobs import restore_hold

    with open_database(config) as transactions:
        was_paused = restore_hold.confirm(transactions, OPERATOR)
    if was_paused:
        click.echo(
            "restore confirmed: e-mail, messengers, webhooks and automatic deletion have resumed"
        )
    else:
        click.echo("no restore is waiting for confirmation")


def _describe_backup(manifest: Manifest) -> str:
    counts = [
        format_count(manifest.tables[name].rows, name) for name in ("conversation", "message")
    ]
    return f"{manifest.description}; {', '.join(counts)}"


backup_commands = (backup, verify, restore, confirm_restore)
