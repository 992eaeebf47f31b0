"""`zmqchat files`: manages the files in an object store."""

import contextlib
import math
import time
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zmqchat.cli.common import (
    ERROR,
    SUCCESS,
    confirm_action,
    open_database,
    parse_days,
    with_config,
    write_json,
)
from zmqchat.cli.counts import format_count
from zmqchat.cli.progress import Progress
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.errors import ConfigError, StartError

if TYPE_CHECKING:
    from zmqchat.features.file_store.inventory import FileInventory
    from zmqchat.store.db.transactions import Transactions
    from zmqchat.store.objects.bucket import Bucket
    from zmqchat.store.objects.sealing import Pointer

POLL_S = 5.0
MAX_LISTED = 10
SAMPLE_OBJECTS = 10
_RESTORE_ADVICE = (
    "check files.store; if it is right, run zmqchat server backup restore-files (in containers:"
    " daily-backup restore-files)"
)


@click.group("files")
def files_commands() -> None:
    """Manage the files in an object store."""


def _require_bucket(config: Config, *, is_patient: bool = False) -> Bucket:
    from zmqchat.store.objects.bucket import open_bucket

    if (bucket := open_bucket(config, is_patient=is_patient)) is None:
        raise ConfigError("files.store: not set; expected s3:https://HOST/BUCKET in nodes.yaml")
    return bucket


def _format_size(size: int) -> str:
    return f"{size / 1e6:,.1f} MB"


# -- status -------------------------------------------------------------------------------------


@files_commands.command("status")
@with_config
@click.option("--wait", is_flag=True, help="Wait until the move ends, or has a problem.")
@click.option("--json", "json", is_flag=True, help="Write JSON.")
def files_status(config: Config, wait: bool, json: bool) -> int:
    """Show where the files are, and the progress of the move.

    Reads only the database. Exits with 1 if there is a problem.
    """
    from zmqchat.features.file_store.inventory import take_inventory

    with open_database(config) as transactions, Progress() as progress:
        found = take_inventory(transactions, config.files)
        while wait and found.to_move.count and not found.problems:
            progress(_describe_progress(found))
            time.sleep(POLL_S)
            found = take_inventory(transactions, config.files)
    if json:
        write_json(found)
    else:
        _print_inventory(found)
    return ERROR if found.problems else SUCCESS


def _print_inventory(found: FileInventory) -> None:
    echo(f"files.store: {found.store or 'not set'}")
    for amount, noun, place in (
        (found.in_database, "file", "in the database"),
        (found.in_bucket, "file", "in the bucket"),
        (found.unused, "unused object", "in the bucket"),
    ):
        echo(f"{_format_size(amount.bytes):>15}  {format_count(amount.count, noun)} {place}")
    if found.store:
        echo(_describe_progress(found))
    for problem in found.problems:
        echo(f"problem: {problem}")


def _describe_progress(found: FileInventory) -> str:
    from zmqchat.store.objects.pointers import Direction

    if found.to_move.count:
        left = f"{format_count(found.to_move.count, 'file')} ({_format_size(found.to_move.bytes)})"
        return f"left to move to the {found.direction}: {left}"
    if found.direction is Direction.BUCKET:
        if not found.in_bucket.count:
            return "nothing to move yet: no sent file is older than files.move_after_days"
        return "done: every file that is due is in the bucket"
    return (
        "done: all files are in the database, so files.store can be removed; to move them out"
        " again, run zmqchat files move --to bucket"
    )


# -- check and move -----------------------------------------------------------------------------


@files_commands.command("check")
@with_config
def files_check(config: Config) -> int:
    """Test the bucket, and look for missing objects.

    Writes and reads one small object, checks that every moved file has an object of the right
    size, and reads a sample. Moves nothing. Exits with 1 if there is a problem.
    """
    bucket = _require_bucket(config)
    _probe(bucket)
    echo(f"{bucket.address}: can be written and read")
    with open_database(config) as transactions:
        moved, lost = _find_lost(transactions, bucket)
    if not lost:
        echo(f"checked {format_count(len(moved), 'moved file')}: no object is missing")
        if moved:
            sample = format_count(_read_sample(bucket, moved), "object")
            echo(f"read the beginning of {sample}; other contents were not checked")
        return SUCCESS
    echo(f"problem: {_describe_lost(moved, lost)}")
    for name in lost[:MAX_LISTED]:
        echo(f"  object {name}")
    if len(lost) > MAX_LISTED:
        echo(f"  and {len(lost) - MAX_LISTED:,} more")
    return ERROR


@files_commands.command("move")
@with_config
@click.option(
    "--to", type=click.Choice(["database", "bucket"]), required=True, help="Where files belong."
)
def files_move(config: Config, to: str) -> None:
    """Move the files back to the database, or out again.

    Tests the bucket, and sets the direction for the cluster. Running nodes then move the files,
    which stay readable. The direction can be reversed at any time.
    """
    from zmqchat.features.file_store.inventory import take_inventory
    from zmqchat.store.db import audit_log
    from zmqchat.store.db.records import AuditEntry
    from zmqchat.store.db.transactions import OPERATOR
    from zmqchat.store.objects.pointers import Direction, set_direction

    bucket, direction = _require_bucket(config), Direction(to)
    with open_database(config) as transactions:
        if direction is Direction.BUCKET:
            _probe(bucket)  # the way back must also work from a full or read-only bucket
        else:
            _require_room(config, transactions)
        _require_objects(transactions, bucket)
        set_direction(transactions, direction)
        audit_log.record(transactions, AuditEntry("files_move", OPERATOR, detail=f"to the {to}"))
        _print_inventory(take_inventory(transactions, config.files))
    echo("the direction is set; follow the move with: zmqchat files status --wait")


def _probe(bucket: Bucket) -> None:
    import asyncio

    asyncio.run(bucket.check())


def _read_sample(bucket: Bucket, moved: list[Pointer]) -> int:
    """A listing also includes archived objects. Providers archive old and large ones first."""
    step = math.ceil(len(moved) / SAMPLE_OBJECTS)
    starts = range(0, len(moved), step)
    for start in starts:
        largest = max(moved[start : start + step], key=lambda one: one.size)
        bucket.read(largest, 0)
    return len(starts)


def _find_lost(transactions: Transactions, bucket: Bucket) -> tuple[list[Pointer], list[str]]:
    """Return the moved files, oldest first, and the objects that are missing or of a wrong size."""
    from zmqchat.store.objects.pointers import list_pointers

    # The pointers come first: a file that moves during the listing would seem lost.
    with transactions.database.connection_context():
        moved = list(list_pointers(transactions.database))
    expected = {(one.name, one.object_bytes) for one in moved}
    lost = expected.difference(bucket.list_objects())
    return moved, sorted(name for name, _ in lost)


def _describe_lost(moved: list[Pointer], lost: list[str]) -> str:
    total = format_count(len(moved), "moved file")
    return f"the bucket lacks {len(lost):,} of {total}; {_RESTORE_ADVICE}"


def _require_objects(transactions: Transactions, bucket: Bucket) -> None:
    """Refuse a wrong bucket. A few lost objects must not hold up the other files."""
    moved, lost = _find_lost(transactions, bucket)
    if lost and len(lost) == len(moved):
        raise StartError(f"nothing was changed: {_describe_lost(moved, lost)}")
    if lost:
        echo(f"warning: {_describe_lost(moved, lost)}", err=True)


def _require_room(config: Config, transactions: Transactions) -> None:
    from zmqchat.features.file_store.inventory import take_inventory
    from zmqchat.store.db.dialects import dialect_from_url

    needed = take_inventory(transactions, config.files).in_bucket.bytes
    if not needed:
        return
    free = dialect_from_url(config.database).free_bytes(transactions.database)
    if free is None:
        text = f"check that every database server has room for {_format_size(needed)}"
        echo(f"warning: {text}", err=True)
    elif (missing := needed + config.limits.free_disk_bytes - free) > 0:
        raise StartError(
            f"nothing was changed: the files need {_format_size(needed)} in the database, and must"
            f" leave limits.free_disk_bytes free; free at least {_format_size(missing)}"
        )


# -- prune --------------------------------------------------------------------------------------


@files_commands.command("prune")
@with_config
@click.option(
    "--unused-for",
    "days",
    required=True,
    callback=parse_days,
    metavar="DAYS",
    help="Such as 90d; more than the age of your oldest backup or copy.",
)
@click.option("--dry-run", is_flag=True, help="Delete nothing, only show the plan.")
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
def files_prune(config: Config, days: int, dry_run: bool, yes: bool) -> int:
    """Delete the objects that no file uses any more.

    First shows which backups and copies become incomplete. Run it only on the live database. If it
    is interrupted, run it again.
    """
    from zmqchat.features.file_store import pruning

    bucket = _require_bucket(config, is_patient=True)
    with open_database(config) as transactions:
        plan = pruning.make_plan(transactions, bucket, days)
        echo(f"files.store: {bucket.address}")
        for amount, verb, age in (
            (plan.old, "delete", "at least"),
            (plan.newer, "keep", "less than"),
        ):
            objects = f"{format_count(amount.count, 'object')} ({_format_size(amount.bytes)})"
            echo(f"to {verb}: {objects}, unused for {age} {format_count(days, 'day')}")
        if not plan.old.count:
            return SUCCESS
        echo("\n".join(_describe_consequences(config, plan.used_until_ms / 1000)))
        if dry_run:
            return SUCCESS
        if not confirm_action("Permanently delete these objects?", yes=yes):
            return ERROR
        _report_deletions(pruning.prune(transactions, bucket, plan), plan.old.count)
    return SUCCESS


def _report_deletions(sizes: Iterator[int], planned: int) -> None:
    """Show the progress, and the total even after a failure."""
    count, total = 0, 0
    try:
        with Progress() as progress:
            for count, size in enumerate(sizes, 1):
                total += size
                progress(f"deleted {count:,} of {planned:,}")
    finally:
        objects = format_count(planned, "object")
        echo(f"deleted {count:,} of {objects} ({_format_size(total)})")


def _describe_consequences(config: Config, used_until_s: float) -> Iterator[str]:
    from zmqchat.cli.server.layout import ServerLayout

    when = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(used_until_s + 60))  # rounded up
    yield f"these can become incomplete, if they were begun before {when}:"
    yield "  local daily backups, and backups before an upgrade, on every machine"
    yield "  extracted backups, and those made with --without-moved-files"
    yield "  database dumps, disk snapshots, and staging copies that use this bucket"
    folder = Path(config.daily_backup_folder or ServerLayout().backups)
    with contextlib.suppress(PermissionError):  # only root can read a server's backups
        yield from _describe_local_backups(folder, used_until_s)
    yield "verified off-site backups, and the files of zmqchat backup FILE, stay complete"


def _describe_local_backups(folder: Path, used_until_s: float) -> Iterator[str]:
    from zmqchat.cli.server.backups import LOCAL_STAMP, list_files

    files = list_files(folder)
    yield from (f"  {file}" for file in files if file.stat().st_mtime <= used_until_s)
    verified = [*(file for file in files if file.suffix == ".backup"), *folder.glob(LOCAL_STAMP)]
    if verified and all(file.stat().st_mtime <= used_until_s for file in verified):
        yield f"warning: that includes every verified backup in {folder}; make a new one first"
