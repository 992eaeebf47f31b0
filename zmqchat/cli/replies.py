"""`zmqchat replies`: imports saved replies and articles."""

from pathlib import Path
from typing import TYPE_CHECKING

import click

from zmqchat.cli.common import SUCCESS, USAGE, open_database, with_config
from zmqchat.cli.counts import format_count
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.config.text_file import read_limited
from zmqchat.errors import ConfigError, Refused
from zmqchat.file_access import describe_os_error

if TYPE_CHECKING:
    from zmqchat.features.replies.csv_import import CsvReport


@click.group("replies")
def replies_commands() -> None:
    """Import saved replies and help articles."""


@replies_commands.command("import")
@with_config
@click.argument("source", type=click.Path(path_type=Path, dir_okay=False), metavar="FILE")
@click.option(
    "--language",
    default="en",
    show_default=True,
    metavar="TAG",
    help="Language of texts for which FILE names none.",
)
@click.option("--encoding", metavar="NAME", help="Encoding of FILE, such as windows-1251.")
@click.option("--dry-run", is_flag=True, help="Check FILE, but store nothing.")
def import_replies(
    config: Config, source: Path, language: str, encoding: str | None, dry_run: bool
) -> int:
    """Import replies and articles from the CSV file FILE.

    It needs the columns "title" (or "name") and "text". Replies with the same name are updated.
    If any row is invalid, nothing is stored.
    """
    from zmqchat.features.replies.csv_import import CsvOptions, import_csv
    from zmqchat.features.replies.records import COMMAND_LINE
    from zmqchat.settings import merging

    try:
        data = read_limited(source)
    except OSError as error:
        raise ConfigError(f"{source}: cannot be read: {describe_os_error(error)}") from None
    with open_database(config, may_create=True) as transactions:
        merged = merging.read_settings(transactions, config).config
        transactions.masking = merged.masking
        options = CsvOptions([site.name for site in merged.auth.sites], language, encoding, dry_run)
        try:
            report = import_csv(transactions, data, options, COMMAND_LINE)
        except Refused as error:
            raise ConfigError(f"{source}: {error.detail}") from None
    _print_report(source, report, dry_run=dry_run)
    return USAGE if report.problems else SUCCESS


def _print_report(source: Path, report: CsvReport, *, dry_run: bool) -> None:
    for warning in report.warnings:
        echo(f"warning: {warning}", err=True)
    for problem in report.problems:
        echo(f"{source}: line {problem.line}: {problem.message}", err=True)
    if report.problems:
        echo("Nothing was imported.", err=True)
        return
    total = format_count(len(report.added) + len(report.changed), "reply")
    echo(
        f"{'Would import' if dry_run else 'Imported'} {total} ({report.articles} public):"
        f" {len(report.added)} new, {len(report.changed)} changed."
        f" {len(report.unchanged)} unchanged."
    )
