"""`zmqchat backup`, `verify`, `restore`, and the commands that confirm."""

import datetime
import functools
import shutil
import sys
import tempfile
from collections.abc import Collection
from pathlib import Path
from typing import TYPE_CHECKING, BinaryIO

import click

from zmqchat.cli.common import (
    ERROR,
    SUCCESS,
    config_option,
    confirm_action,
    load_config,
    migrate_database,
    open_database,
    warn,
    with_config,
)
from zmqchat.cli.counts import format_count
from zmqchat.cli.daily_backup import daily_backup
from zmqchat.cli.progress import Progress
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.errors import StartError
from zmqchat.service_account import rights_for

if TYPE_CHECKING:
    from zmqchat.features.backup.changes import RepeatedChanges
    from zmqchat.features.backup.gaps import CarryOverGap
    from zmqchat.features.backup.inconsistencies import BackupProblem
    from zmqchat.features.backup.manifest import Manifest

MAX_LISTED_PROBLEMS = 10

_path_argument = click.argument(
    "path", metavar="FILE", type=click.Path(path_type=Path, dir_okay=False)
)
accept_option = click.option(
    "--accept",
    type=click.Choice(["missing-messages", "missing-content", "orphaned-rows"]),
    multiple=True,
    help="Restore despite this kind of inconsistency, which zmqchat verify names; repeatable.",
)


@click.command()
@with_config
@click.argument("path", metavar="FILE", type=click.Path(dir_okay=False, allow_dash=True))
@click.option(
    "--base",
    type=click.File("rb"),
    metavar="OLD",
    help="MariaDB and MySQL: start from a copy of this backup (- for stdin), so that tools such as"
    " restic can deduplicate the two. The new backup is still complete.",
)
@click.option(
    "--without-moved-files",
    is_flag=True,
    help="Do not fetch the contents that are in files.store. A restore then needs the bucket.",
)
def backup(config: Config, path: str, base: BinaryIO | None, without_moved_files: bool) -> None:
    """Back up the database to FILE.

    The backup is consistent, and nodes can keep running. If FILE is -, it is built in TMPDIR and
    written to stdout.
    """
    save = functools.partial(_save, config, base, is_complete=not without_moved_files)
    if path != "-":
        echo(f"{Path(path)}: {_describe_backup(save(Path(path)))}")
        return
    if sys.stdout.isatty():
        raise click.UsageError("refusing to write a backup to a terminal; redirect the output")
    with tempfile.TemporaryDirectory(prefix="zmqchat-") as folder:
        manifest = save(file := Path(folder) / "backup")
        content = file.open("rb")
    with content:  # it is already deleted, in case the pipeline is killed
        shutil.copyfileobj(content, sys.stdout.buffer)
    sys.stdout.buffer.flush()
    echo(f"stdout: {_describe_backup(manifest)}", err=True)


def _save(config: Config, base: BinaryIO | None, file: Path, *, is_complete: bool) -> Manifest:
    from zmqchat.features.backup.backup import save
    from zmqchat.features.backup.moved_files import fetch_contents

    def write_base(target: Path) -> None:
        if base is not None:
            with rights_for(target), target.open("wb") as output:
                shutil.copyfileobj(base, output)

    def complete(copy: Path) -> None:
        if is_complete:
            fetch_contents(config, copy, progress)

    warnings: list[str] = []  # shown after the progress line
    with Progress() as progress:
        manifest = save(
            config.database,
            file,
            progress,
            write_base=write_base,
            complete=complete,
            warn=warnings.append,
        )
    for warning in warnings:
        warn(warning)
    return manifest


@click.command()
@_path_argument
def verify(path: Path) -> int:
    """Check that the backup FILE is complete and intact.

    Exits with 1 if it is not. FILE may also be a plain SQLite database.
    """
    from zmqchat.features.backup.verification import inspect_backup

    with Progress() as progress:
        manifest, problems, warnings = inspect_backup(path, progress)
    echo(f"{path}: {_describe_backup(manifest)}")
    _warn_of_wal(path, manifest)
    for warning in warnings:
        warn(warning.text)
    for problem in problems:
        echo(f"error: {problem.text}")
    for line in _advise(problems):
        echo(line)
    if problems:
        return ERROR
    if manifest.is_plain:
        echo("OK: the database is consistent; it has no checksums to compare")
    elif moved_count := _count_moved_files(path):
        moved = format_count(moved_count, "moved file")
        echo(f"OK: the backup is intact; it needs the bucket for {moved}")
    else:
        echo("OK: the backup is complete and intact")
    return SUCCESS


def _count_moved_files(path: Path) -> int:
    from zmqchat.features.backup.moved_files import read_pointers

    return sum(1 for _ in read_pointers(path))


def _warn_of_wal(path: Path, manifest: Manifest) -> None:
    from zmqchat.features.backup.source_file import find_journal
    from zmqchat.features.backup.wal import is_damaged
    from zmqchat.store.db.dialects.sqlite_rescue import is_rescue_copy

    journal = find_journal(path)
    if journal and journal.name.endswith("-wal") and is_damaged(journal):
        warn(f"{journal} is damaged, so the newest changes are missing; look for another copy")
    if manifest.is_plain and not is_rescue_copy(path) and journal is None:
        warn(f"{path}-wal is missing or empty; if the original had one, it has the newest messages")


def _advise(problems: list[BackupProblem]) -> list[str]:
    from zmqchat.features.backup.inconsistencies import EFFECTS

    kinds = [problem.kind for problem in problems]
    return [
        f"to restore anyway, add --accept {kind} ({kinds.count(kind):,} found), which {effect}"
        for kind, effect in EFFECTS.items()
        if kind in kinds and None not in kinds
    ]


@click.command()
@config_option
@_path_argument
@click.option("--yes", is_flag=True, help="Replace existing messages without asking.")
@accept_option
def restore(file: Path | None, path: Path, yes: bool, accept: tuple[str, ...]) -> int:
    """Replace the database with the backup FILE.

    All nodes must be stopped. FILE may also be a plain SQLite database, with or without its -wal
    file. FILE is never changed.
    """
    config = load_config(file, may_be_new=True)  # a damaged database may have been moved away
    return restore_file(config, path, yes=yes, accept=accept)


def restore_file(
    config: Config,
    path: Path,
    *,
    yes: bool,
    accept: Collection[str] = (),
    temp_folder: Path | None = None,
    will_fill_bucket: bool = False,
) -> int:
    """Verify a file, ask, and restore it. Exits if the operator declines."""
    from zmqchat.cli.server.bucket_check import warn_of_missing_objects
    from zmqchat.features.backup.backup import restore as restore_backup
    from zmqchat.features.backup.secret import describe_wrong_secret
    from zmqchat.features.backup.verification import inspect_backup
    from zmqchat.features.installed import DATA

    summary = location = ""

    def approve(copy: Path) -> list[str]:
        nonlocal summary, location
        with Progress() as progress:
            manifest, problems, warnings = inspect_backup(copy, progress, name=path)
        _warn_of_wal(path, manifest)
        if warnings and warnings[0].kind in accept:
            problems += warnings
        elif warnings:
            warn(
                f"content is missing in {format_count(len(warnings), 'file')}; zmqchat verify lists"
                f" them, and --accept {warnings[0].kind} deletes them"
            )
        _require_accepted(path, problems, accept)
        if warning := describe_wrong_secret(copy):
            warn(warning)
        warn_of_missing_objects(config, copy, will_fill_bucket=will_fill_bucket)
        location = _confirm_replacement(config, manifest, yes=yes)
        summary = f"{location}: restored the backup {_describe_backup(manifest)}"
        return sorted({problem.kind for problem in problems if problem.kind})

    with Progress() as progress:
        desk = config.support.account
        erasures, changes, gaps, repeat_since_ms = restore_backup(
            config.database,
            DATA,
            path,
            desk=desk,
            approve=approve,
            report=progress,
            temp_folder=temp_folder,
        )
    echo(summary)
    if erasures:
        echo(f"re-applied {format_count(erasures, 'erasure')} made after the backup")
    _report_gaps(location, gaps)
    _report_changes(changes)
    _warn_of_unknown_erasures(repeat_since_ms)
    echo(
        "e-mail, messengers, webhooks and automatic deletion are paused"
        " until you run zmqchat confirm-restore"
    )
    return SUCCESS


def _report_gaps(location: str, gaps: list[CarryOverGap]) -> None:
    if gaps:
        warn(
            f"the replaced database {location} was damaged;"
            " its erasures and sign-outs were readable, and remain in effect"
        )
    for gap in gaps:
        warn(f"could not read all of {gap.value}")


def _report_changes(changes: RepeatedChanges) -> None:
    for description in changes.kept:
        echo(f"kept {description}")
    for name in changes.not_disabled:
        warn(
            f"{name!r} was disabled after the backup, but stays enabled as its last admin;"
            " add another admin, then run zmqchat user disable"
        )
    for name in changes.not_demoted:
        warn(
            f"{name!r} lost the admin role after the backup, but keeps it as its last admin;"
            " add another admin, then change the role"
        )
    if changes.doubt:
        warn(f"could not know what was erased or revoked after the backup: {changes.doubt}")


def _warn_of_unknown_erasures(since_ms: int | None) -> None:
    from zmqchat.protocol.client_events import iso_time

    if since_ms is not None:
        warn(
            f"repeat the erasures made since {iso_time(since_ms)}, and all that was taken back"
            " since then, such as passwords, tokens, roles and addresses;"
            ' see "What stays taken back" in docs/operators/restore-problems.md'
        )


def _require_accepted(path: Path, problems: list[BackupProblem], accept: Collection[str]) -> None:
    if refused := [problem for problem in problems if problem.kind not in accept]:
        first = f"{path}: {refused[0].text}; zmqchat verify lists all problems"
        raise StartError("\n".join([" ".join(first.splitlines()), *_advise(refused)]))
    for problem in problems[:MAX_LISTED_PROBLEMS]:
        warn(f"accepting: {problem.text}")
    if len(problems) > MAX_LISTED_PROBLEMS:
        warn(f"accepting {len(problems) - MAX_LISTED_PROBLEMS:,} more; zmqchat verify lists them")


def _confirm_replacement(config: Config, manifest: Manifest, *, yes: bool) -> str:
    """Ask before messages are replaced; return the location of the database."""
    from zmqchat.features.backup.damage import suppress_damage
    from zmqchat.store.db.dialects import dialect_from_url
    from zmqchat.store.db.migrate import HalfRestoredError, NewerSchemaError, inspect_database

    dialect = dialect_from_url(config.database)
    count: int | None = None
    state = "is damaged"
    try:
        with suppress_damage():  # the restore decides whether it can continue
            migrate_database(config)
            count = inspect_database(config.database).rows["messages"]
            state = f"has {format_count(count, 'message')}"
    except NewerSchemaError:
        state = "a newer zmqchat has changed"
    except HalfRestoredError:  # the operator has already given up its messages
        echo("note: an earlier restore was interrupted; starting it again", err=True)
        return dialect.location
    question = (
        f"The backup has {format_count(manifest.message_count, 'message')}."
        f" Permanently replace {dialect.location}, which {state}?"
    )
    if count != 0 and not confirm_action(question, yes=yes):
        raise click.exceptions.Exit(ERROR)
    return dialect.location


@click.command()
@with_config
@click.option("--yes", is_flag=True, help="Don't ask whether erasures were repeated.")
def confirm_restore(config: Config, yes: bool) -> None:
    """Confirm that the restored database is now the live one.

    Resumes e-mail, messengers, webhooks and automatic deletion, which a restore pauses.
    """
    from zmqchat.store.db.transactions import OPERATOR
    from zmqchat.store.jobs import restore_hold

    with open_database(config) as transactions:
        since_ms = restore_hold.find_repeat_since(transactions.database)
    _warn_of_unknown_erasures(since_ms)
    if since_ms is not None and not yes and sys.stdin.isatty():
        click.confirm("Have you repeated them?", abort=True, err=True)
    with open_database(config) as transactions:
        was_paused = restore_hold.confirm(transactions, OPERATOR)
    if was_paused:
        echo("restore confirmed: e-mail, messengers, webhooks and automatic deletion have resumed")
    else:
        echo("no restore is waiting for confirmation")


@click.command()
@with_config
@click.argument("today", metavar="YYYY-MM-DD", type=click.DateTime(["%Y-%m-%d"]))
def confirm_date(config: Config, today: datetime.datetime) -> None:
    """Confirm today's date after a clock jump or an outage.

    Old data and backups then expire by the clock again. It fails if the database's clock shows
    another date than YYYY-MM-DD.
    """
    from zmqchat.store.db import believed_date
    from zmqchat.store.db.transactions import OPERATOR

    noon_ms = int(today.replace(hour=12, tzinfo=datetime.UTC).timestamp() * 1000)
    with open_database(config) as transactions:
        if not believed_date.confirm(transactions, OPERATOR, noon_ms):
            shown = believed_date.format_day(transactions.now_ms())
            raise StartError(
                f"the database's clock shows {shown}, not {today.date()}; correct the clock, or"
                " give today's date"
            )
    echo("date confirmed: old data and backups expire by the clock")


@click.command()
@with_config
def confirm_new_db(config: Config) -> None:
    """Start afresh after the database has vanished.

    Resumes the daily backups with the current database. Those of the vanished one then expire as
    usual, so copy one first if you may need it.
    """
    from zmqchat.store.db import backup_health, backup_identity
    from zmqchat.store.db.health_causes import CauseCode

    with open_database(config) as transactions:
        backup_identity.mark_chosen(transactions)
        backup_health.clear(transactions, CauseCode.DATABASE_VANISHED)
    echo("database confirmed: daily backups continue with it, and earlier ones will expire")


def _describe_backup(manifest: Manifest) -> str:
    counts = [
        format_count(manifest.tables[name].rows, name) for name in ("conversation", "message")
    ]
    return f"{manifest.description}; {', '.join(counts)}"


backup_commands = (
    backup,
    daily_backup,
    verify,
    restore,
    confirm_restore,
    confirm_date,
    confirm_new_db,
)
