"""`zmqchat settings`: exports and imports the settings configured in the browser."""

import functools
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zmqchat.cli.common import ERROR, SUCCESS, confirm_action, open_database, with_config
from zmqchat.cli.counts import format_counts
from zmqchat.cli.terminal import echo
from zmqchat.config import Config, Retention
from zmqchat.config.scalars import read_document
from zmqchat.errors import ConfigError, Refused

if TYPE_CHECKING:
    from zmqchat.store.db.transactions import Transactions


@click.group("settings")
def settings_commands() -> None:
    """Export and import the settings made in the browser."""


@settings_commands.command("export")
@with_config
def export_settings(config: Config) -> None:
    """Print the stored settings and replies as YAML, without secrets."""
    from zmqchat.features.replies import transfer as replies
    from zmqchat.settings import merging, transfer

    _require_accounts_mode(config)
    with open_database(config) as transactions:
        settings = merging.read_settings(transactions, config)
        with transactions.database.connection_context():
            library = replies.to_document(transactions.database)
    for problem in settings.problems:
        echo(f"warning: {problem}", err=True)
    echo(transfer.to_yaml(settings, library), nl=False)


@settings_commands.command("import")
@with_config
@click.argument("source", type=click.Path(path_type=Path, dir_okay=False), metavar="FILE")
@click.option("--yes", is_flag=True, help="Do not ask, even if the import will delete old data.")
def import_settings(config: Config, source: Path, yes: bool) -> int:
    """Import the settings from FILE in a single transaction.

    Settings and replies not listed in FILE are left unchanged. No restart is needed.
    """
    from zmqchat.features.replies import transfer as replies
    from zmqchat.settings import editing, merging, transfer

    _require_accounts_mode(config)
    document, warnings = read_document(source, is_import=True, max_bytes=replies.MAX_SETTINGS_BYTES)
    for warning in warnings:
        echo(f"warning: {warning}", err=True)
    with open_database(config, may_create=True) as transactions:
        editor = editing.Editor(merging.read_sources(transactions, config))
        current = merging.read_settings(transactions, config)
        transactions.masking = current.config.masking
        try:
            store_replies = functools.partial(
                replies.store, transactions, replies.take_from(document)
            )
            cards = transfer.from_document(document, current)
            periods = transfer.shortened_retention(cards, current)
            if not _confirm_deletion(transactions, periods, yes=yes):
                return ERROR
            skipped = editing.change_all(transactions, editor, cards, store_replies)
        except Refused as error:
            raise ConfigError(f"{source}: {error.detail}") from None
    for note in skipped:
        echo(f"skipped {note}", err=True)
    echo(f"Imported {source}. Secrets and logos are not imported; add them under Settings.")
    return SUCCESS


def _confirm_deletion(transactions: Transactions, periods: Retention, *, yes: bool) -> bool:
    """Ask for confirmation if the shortened retention ``periods`` would delete any data."""
    from zmqchat.features.privacy import retention

    now_ms = transactions.now_ms()
    with transactions.database.connection_context():
        expired = retention.preview(transactions.database, periods, now_ms, is_exact=True)
    counts = {
        "conversation": expired.conversations,
        "file": expired.files,
        "audit entry": expired.audit_entries,
    }
    if not any(counts.values()):
        return True
    echo(f"The new retention periods will delete {format_counts(counts)}.")
    return confirm_action("Import, and permanently delete the expired data?", yes=yes)


def _require_accounts_mode(config: Config) -> None:
    if config.auth.mode == "open":
        raise ConfigError("auth.mode: must be 'accounts' to use stored settings")
