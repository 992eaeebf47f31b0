"""`zmqchat audit`, `export`, `erase` and `purge`: personal data and its retention."""

import contextlib
import os
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import IO, TYPE_CHECKING, Any

import click
import msgspec

from zmqchat.cli import common
from zmqchat.cli.common import (
    ERROR,
    SUCCESS,
    confirm_action,
    open_database,
    parse_account_name,
    warn,
    with_config,
)
from zmqchat.cli.counts import format_count, format_counts
from zmqchat.cli.progress import Progress
from zmqchat.cli.terminal import echo, escape_controls
from zmqchat.config import Config
from zmqchat.errors import ConfigError

if TYPE_CHECKING:
    from zmqchat.store.db.transactions import Transactions
    from zmqchat.store.person import Person

_AUDIT_COLUMNS = ("at", "action", "actor", "subject", "address", "node", "detail")

COMPACT_HINT_BYTES = 10_000_000

_yes_option = click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
_linked_option = click.option(
    "--linked", is_flag=True, help="Also include the linked conversations that are not proven."
)
_email_option = click.option(
    "--email",
    metavar="ADDRESS",
    help="Include this address's e-mails, and all chats that verified it.",
)


@click.command()
@with_config
@click.option("--user", "name", metavar="NAME", help="Only entries by or about this user.")
@click.option(
    "--limit",
    type=click.IntRange(min=1),
    default=100,
    show_default=True,
    help="Maximum number of entries.",
)
@click.option("--json", "json", is_flag=True, help="Write JSON.")
def audit(config: Config, name: str | None, limit: int, json: bool) -> None:
    """List the audit log, newest first.

    It records sign-ins, rejected credentials, and changes to accounts and settings.
    """
    from zmqchat.store.db import audit_log

    with open_database(config) as transactions:
        entries = audit_log.read(transactions.database, user=name, limit=limit)
    records = [audit_log.to_export_record(entry) for entry in entries]
    if json:
        common.write_json(records)
    else:
        common.print_table(_AUDIT_COLUMNS, [_audit_row(record) for record in records])


def _audit_row(record: dict[str, Any]) -> list[str]:
    row = [str(record[column] or "") for column in _AUDIT_COLUMNS]
    if record.get("before") or record.get("after"):
        before, after = (msgspec.json.encode(record.get(key)) for key in ("before", "after"))
        row[-1] += f": {before.decode()} -> {after.decode()}"
    if "token" in record:
        row[-1] = f"{row[-1]} (with the token {record['token']})".lstrip()
    return row


def _parse_optional_name(
    context: click.Context, option: click.Parameter, name: str | None
) -> str | None:
    return None if name is None else parse_account_name(context, option, name)


@click.command()
@with_config
@click.option("--user", "name", callback=_parse_optional_name, metavar="NAME", help="Account name.")
@_email_option
@click.option("--all", "export_all", is_flag=True, help="Export all data, without secrets.")
@click.option(
    "--output",
    type=click.Path(path_type=Path, dir_okay=False),
    metavar="FILE",
    help="Output file, which must not exist yet; by default stdout.",
)
@_linked_option
@_yes_option
def export(
    config: Config,
    *,
    name: str | None,
    email: str | None,
    export_all: bool,
    output: Path | None,
    linked: bool,
    yes: bool,
) -> int:
    """Export one user's data, or all data.

    With --user or --email the output is JSON Lines; with --all it is a ZIP archive.
    """
    if export_all == (name is not None or email is not None):
        raise click.UsageError("expected either --user NAME or --all, or --email ADDRESS")
    if linked and name is None:
        raise click.UsageError("--linked needs --user NAME")
    if not export_all:
        return _export_user(config, name, email, output, linked=linked, yes=yes)
    if output is None and sys.stdout.isatty():
        raise click.UsageError("--all writes a ZIP archive; add --output FILE")
    _export_all(config, output)
    return SUCCESS


def _export_all(config: Config, output: Path | None) -> None:
    import asyncio

    from zmqchat.features.export.archive import AUDIT_ACTION, ArchiveWriter
    from zmqchat.features.installed import DATA
    from zmqchat.settings.merging import read_settings
    from zmqchat.store.db import audit_log
    from zmqchat.store.db.records import AuditEntry
    from zmqchat.store.db.transactions import OPERATOR
    from zmqchat.store.messages.file_reader import FileReader
    from zmqchat.store.messages.moved_chunks import make_command_fetch

    async def send(data: bytes) -> None:
        target.write(data)
        target.flush()

    with open_database(config) as transactions, _open_output(output) as target:
        merged = read_settings(transactions, config)
        audit_log.record_or_warn(config.database, AuditEntry(AUDIT_ACTION, OPERATOR), warn)
        files = FileReader.blocking(transactions.database, make_command_fetch(config))
        counts = asyncio.run(ArchiveWriter(files, send, transactions.now_ms()).write(DATA, merged))
    if output is not None:
        datasets = ("accounts", "conversations", "messages", "files")
        summary = ", ".join(format_count(counts[name], name) for name in datasets)
        size = format_count(output.stat().st_size, "byte")
        echo(f"wrote {output} ({size}): {summary}", err=True)


def _export_user(
    config: Config,
    name: str | None,
    email: str | None,
    output: Path | None,
    *,
    linked: bool,
    yes: bool,
) -> int:
    from zmqchat.features.installed import DATA
    from zmqchat.features.privacy import ownership, person_export
    from zmqchat.store.messages.moved_chunks import make_command_fetch

    address = "" if email is None else ownership.parse_address(email)
    with _open_repaired(config) as transactions:
        names, addresses = _choose_data(transactions, name, address, linked=linked)
        with contextlib.redirect_stdout(sys.stderr):  # stdout may be the export
            if linked and names[1:] and not confirm_action(f"Export {_describe(names)}?", yes=yes):
                return ERROR
        fetch = make_command_fetch(config)
        records = person_export.export(
            transactions, DATA, names, address, addresses=addresses, fetch=fetch
        )
        with _open_output(output) as target:
            _write_lines(records, target)
    return SUCCESS


@contextlib.contextmanager
def _open_repaired(config: Config) -> Iterator[Transactions]:
    """No node may have run yet since an upgrade."""
    from zmqchat.features.installed import DATA
    from zmqchat.store.jobs.conversion import convert_old_data

    with open_database(config) as transactions:
        convert_old_data(transactions, DATA)
        yield transactions


def _choose_data(
    transactions: Transactions, name: str | None, address: str, *, linked: bool
) -> tuple[list[str], list[str]]:
    """Return the included names and addresses; list them, and the names left out, on stderr."""
    from zmqchat.features.persons import graph, links, overview
    from zmqchat.features.privacy import ownership
    from zmqchat.protocol.names import one_line
    from zmqchat.store.channels import contacts

    database, names = transactions.database, [name] if name else []
    if name and (count := len(contacts.list_all(database, name)) - 1):
        threads = format_count(count, "other conversation")
        echo(f"included: {threads} with the same e-mail address", err=True)
    if name and links.find_missing(database, name):
        links.add_missing(transactions, name)
    others = overview.read(database, name).linked if name else []
    found = ownership.find(database, names, address)
    unproven = [
        one for one in others if graph.to_member(database, one.conversation) in found.unproven
    ]
    for other in unproven:
        facts = ", ".join(filter(None, (other.display_name, other.address)))
        line = f"linked: {other.conversation} ({facts}): not proven to be the same person"
        echo(one_line(line), err=True)
    if name and linked:
        names += graph.sort_outwards(database, name, [one.conversation for one in others])
        found = ownership.find(database, names, address)
    elif unproven:
        echo("these linked conversations are included only with --linked", err=True)
    for one in (*names[1:], *found.proven):
        proof = "owns the address" if one in found.proven else "linked"
        if not graph.find_proven(database, one).isdisjoint((*names, *found.proven)):
            proof = "the same site user"
        echo(f"included: {one}: {proof}", err=True)
    if further := [one for one in found.addresses if one != address]:
        echo(one_line(f"own addresses: {', '.join(further)}"), err=True)
    _report_unproven(transactions, found.unproven, found.tagged)
    return names + found.proven, found.addresses


def _describe(names: list[str]) -> str:
    others = f" and {format_count(len(names) - 1, 'other conversation')}" if names[1:] else ""
    return f"all data for {names[0]!r}{others}"


@contextlib.contextmanager
def _open_output(output: Path | None) -> Iterator[IO[bytes]]:
    """Yield stdout, or a new file with owner-only permissions that is removed if writing fails."""
    if output is None:
        yield sys.stdout.buffer
        return
    try:
        descriptor = os.open(output, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    except OSError as error:
        raise click.ClickException(f"{output}: {error.strerror}") from error
    try:
        with open(descriptor, "wb") as target:  # noqa: PTH123 - the file is open already
            yield target
    except BaseException:
        output.unlink()
        raise


def _write_lines(records: Iterable[dict[str, Any]], target: IO[bytes]) -> None:
    for record in records:
        target.write(escape_controls(msgspec.json.encode(record).decode()).encode() + b"\n")
    target.flush()


@click.command()
@with_config
@click.option("--user", "name", callback=_parse_optional_name, metavar="NAME", help="Account name.")
@_email_option
@click.option("--verify", is_flag=True, help="Erase nothing, only check for remaining data.")
@_linked_option
@_yes_option
def erase(
    config: Config, *, name: str | None, email: str | None, verify: bool, linked: bool, yes: bool
) -> int:
    """Erase all of a user's data.

    Exits with 1 if any data remains. Other people's texts that name the user are only counted.
    If an erasure is interrupted, run it again.
    """
    from zmqchat.features.privacy import ownership, privacy

    if name is None and (email is None or linked):
        raise click.UsageError("expected --user NAME, or only --email ADDRESS")
    if verify and email is not None:
        raise click.UsageError("--verify checks one user; omit --email")
    if verify and linked:
        raise click.UsageError("--verify checks one user; omit --linked")
    with _open_repaired(config) as transactions:
        names, addresses = [name] if name else [], list[str]()
        address = "" if email is None else ownership.parse_address(email)
        if not verify:
            names, addresses = _choose_data(transactions, name, address, linked=linked)
        if address and name and not any(privacy.count_remaining(transactions, name).values()):
            names.remove(name)
        if name and name not in names:
            _report_name_problem(transactions, config, name)
        if not (names or yes or address in ownership.scan_addresses(transactions.database)):
            echo("nothing to erase")  # and so nothing to confirm
            return SUCCESS
        persons = [privacy.identify(transactions, one) for one in names]
        if not verify:
            if not confirm_action(f"Permanently erase {_describe(names or [address])}?", yes=yes):
                return ERROR
            _erase_all(transactions, config, names, address, addresses)
        exit_code = max((_report_remaining(transactions, one) for one in persons), default=SUCCESS)
        if address and ownership.find(transactions.database, [], address).proven:
            echo(f"{address} has a new conversation; run the command again")
            exit_code = ERROR
        _report_server_logs(transactions)
    return exit_code


def _erase_all(
    transactions: Transactions, config: Config, names: list[str], address: str, addresses: list[str]
) -> None:
    from zmqchat.features.installed import DATA
    from zmqchat.features.persons import graph
    from zmqchat.features.privacy import privacy

    desk = config.support.account
    with_history = {name for name in names if graph.find_proven(transactions.database, name)}
    for name in reversed(names):  # after an interruption, the rest is still found
        rows = privacy.erase(
            transactions,
            DATA,
            name,
            desk=desk,
            addresses=addresses,
            may_be_empty=name in with_history,
        )
        echo(f"erased {name}: {format_counts(rows)}")
    if address and (rows := _without_zeros(privacy.erase_address(transactions, DATA, address))):
        echo(f"erased {address}: {format_counts(rows)}")
        if not names:  # otherwise each name's report counts them
            person = privacy.identify_address(transactions, address)
            _report_mentions(_without_zeros(privacy.count_mentions(transactions, person)))
    elif not names:
        echo("nothing to erase")


def _report_server_logs(transactions: Transactions) -> None:
    from zmqchat.features.privacy import server_logs

    if warning := server_logs.empty_sqlite_log(transactions.database):
        echo(warning, err=True)
    if logs := server_logs.list_enabled(transactions.database):
        echo("this covers the tables; the database server may keep copies in:", err=True)
        for description in logs:
            echo(f"  {description}", err=True)


def _report_name_problem(transactions: Transactions, config: Config, name: str) -> None:
    from zmqchat.features.privacy import ownership
    from zmqchat.settings.merging import read_settings

    with contextlib.suppress(ConfigError):  # an unreadable secret must not prevent an erasure
        config = read_settings(transactions, config).config
    sites = None if config.auth.mode == "open" else {site.name for site in config.auth.sites}
    if problem := ownership.find_name_problem(transactions.database, name, sites):
        echo(f"warning: --user: {problem}", err=True)


def _report_unproven(transactions: Transactions, names: list[str], tagged: list[str]) -> None:
    from zmqchat.protocol.names import one_line
    from zmqchat.store.channels import contacts

    headings = contacts.read_headings(transactions.database, tagged)
    for name in names:
        tag = f" ({headings[name].contact or 'several writers'})" if name in headings else ""
        line = f"not included: {name}: not proven to be the same person{tag}"
        echo(one_line(line), err=True)
    if tagged:
        warning = "addresses with a +tag may be other people, such as the buyers of a marketplace"
        echo(warning, err=True)
    if names:
        echo("check those conversations, and name the person's with --user NAME", err=True)


def _report_remaining(transactions: Transactions, person: Person) -> int:
    from zmqchat.features.installed import DATA
    from zmqchat.features.privacy import privacy

    name = person.name
    remaining = _without_zeros(privacy.count_remaining(transactions, name, person))
    orphans = _without_zeros(privacy.count_orphans(transactions, DATA))
    mentions = {} if remaining else _without_zeros(privacy.count_mentions(transactions, person))
    for table, count in remaining.items():
        echo(f"table {table}: {name} still appears in {format_count(count, 'row')}")
    for table, count in orphans.items():
        echo(f"table {table}: {format_count(count, 'orphaned row')}")
    _report_mentions(mentions)
    if mentions:
        echo(f"these rows were not changed; no other data remains for {name}")
    elif not remaining:
        echo(f"no data remains for {name}")
    return ERROR if remaining or orphans else SUCCESS


def _report_mentions(mentions: dict[str, int]) -> None:
    for table, count in mentions.items():
        found = format_count(count, "row")
        echo(f"table {table}: the name, address or number appears in {found} of others")


def _without_zeros(counts: dict[str, int]) -> dict[str, int]:
    return {table: count for table, count in counts.items() if count}


@click.command()
@with_config
@click.option(
    "--older-than",
    "days",
    required=True,
    callback=common.parse_days,
    metavar="DAYS",
    help="Minimum age, such as 90d.",
)
@click.option("--files-only", is_flag=True, help="Delete only files and the originals of e-mails.")
@click.option("--dry-run", is_flag=True, help="Delete nothing, only count.")
@_yes_option
def purge(config: Config, days: int, files_only: bool, dry_run: bool, yes: bool) -> int:
    """Delete old data.

    Deletes old messages, notes, audit entries and searches in the read log, and the accounts and
    details of customers who have not returned.
    """
    from zmqchat.features.installed import DATA
    from zmqchat.features.privacy import purge, server_logs
    from zmqchat.store.db.dialects import dialect_from_url

    with open_database(config) as transactions:
        kind = "files and e-mail originals" if files_only else "data"
        question = f"Permanently delete {kind} older than {format_count(days, 'day')}?"
        if not (dry_run or confirm_action(question, yes=yes)):
            return ERROR
        with Progress() as progress:
            rows = purge.purge(
                transactions,
                DATA,
                days=days,
                files_only=files_only,
                dry_run=dry_run,
                report=progress,
            )
        if not dry_run and (warning := server_logs.empty_sqlite_log(transactions.database)):
            echo(warning, err=True)
        unused_bytes = dialect_from_url(config.database).unused_bytes(transactions.database)
    echo(f"{'would delete' if dry_run else 'deleted'} {format_counts(rows)}")
    if unused_bytes > COMPACT_HINT_BYTES:
        echo(
            f"{unused_bytes / 1e6:,.0f} MB of the database file are unused;"
            " run zmqchat db compact to reclaim the space"
        )
    return SUCCESS


privacy_commands = (audit, export, erase, purge)
