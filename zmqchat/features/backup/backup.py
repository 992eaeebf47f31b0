"""Database backup, verification and restore. Backups can be taken while nodes are running.

A backup is an SQLite database that holds a consistent snapshot of all tables, plus a manifest with
each table's row count and checksum. It can therefore be restored to any supported database engine.
Data that nodes can rebuild, such as the search index, is not copied to or from a database server.

A restore works on a copy of the backup. The copy is migrated to this version and given a new
*epoch*, the id that identifies the database. Later erasures and revocations are reapplied; see
`carryover`. The copy then replaces the database; see `server_restore`. No notifications are sent,
and nothing is purged, until an admin confirms the restore; see `restore_hold`.
"""

import contextlib
import logging
import secrets
import sqlite3
from collections.abc import Callable, Collection, Iterator
from pathlib import Path

import peewee

from zmqchat import __version__
from zmqchat.errors import StartError
from zmqchat.features.backup import carryover
from zmqchat.features.backup.channels import claim_queued_answers
from zmqchat.features.backup.damage import (
    ERASURES_UNREADABLE,
    ROWS_STUCK,
    stop_if_damaged,
    suppress_damage,
)
from zmqchat.features.backup.inconsistencies import repair
from zmqchat.features.backup.manifest import Manifest, checksum, read_manifest, write_manifest
from zmqchat.features.backup.server_restore import ServerRestore
from zmqchat.features.backup.server_snapshot import copy_from_server, prepare_base
from zmqchat.features.backup.source_file import working_copy
from zmqchat.features.backup.table_copy import RowReader
from zmqchat.features.backup.verification import inspect_backup
from zmqchat.file_access import describe_os_error
from zmqchat.protocol.client_events import iso_time
from zmqchat.service_account import find_controlling_account, rights_for
from zmqchat.store.db import audit_log, backup_identity, key_values
from zmqchat.store.db.dialects import dialect_from_url, sqlite_index_merge
from zmqchat.store.db.dialects.base import Database, Dialect, as_start_error
from zmqchat.store.db.dialects.sqlite import SqliteDialect, copy_file
from zmqchat.store.db.dialects.sqlite_checkpoints import bulk_mode
from zmqchat.store.db.dialects.sqlite_rights import connect
from zmqchat.store.db.migrate import is_half_restored, migrate
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import (
    OPERATOR,
    ProgressCallback,
    Transactions,
    ignore_progress,
    open_database,
)
from zmqchat.store.declarations import FeatureData
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.conversion import convert_old_data
from zmqchat.store.models import (
    NodeTable,
    SettingTable,
    table_name,
    tables,
)
from zmqchat.store.objects import refill_state

log = logging.getLogger(__name__)

# -- back up ------------------------------------------------------------------------------------


def save(
    url: str,
    file: Path,
    report: ProgressCallback = ignore_progress,
    *,
    write_base: Callable[[Path], object] | None = None,
    complete: Callable[[Path], object] | None = None,
    warn: Callable[[str], object] = log.warning,
) -> Manifest:
    """Write a backup to a temporary file, then rename it to ``file``. Blocking.

    ``write_base`` writes the previous backup to a path; see `server_snapshot`. ``complete`` adds
    the contents of moved files to the copy; see `moved_files`. Raises `StartError` if the file
    exists, or the database cannot be read.
    """
    if file.exists():
        raise StartError(f"{file} already exists; refusing to overwrite it")
    temp_file = file.with_name(f"{file.name}.part")
    dialect = dialect_from_url(url)
    with open_database(url) as transactions:
        try:
            _delete_database(temp_file)
            with rights_for(file):
                # It contains all messages, and the secret that signs tokens.
                temp_file.touch(0o600, exist_ok=False)
            made_at = iso_time(transactions.now_ms())
            if isinstance(dialect, SqliteDialect):
                copy_file(dialect.path, temp_file)
                _finish_index_merge(temp_file)
            else:
                if write_base is not None:
                    prepare_base(temp_file, write_base, report)
                copy_from_server(dialect, temp_file, report)
            if complete is not None:
                complete(temp_file)
            manifest = _add_manifest(temp_file, dialect, made_at, report)
            with rights_for(file):
                temp_file.rename(file)
        except (OSError, sqlite3.Error) as error:
            cause = describe_os_error(error) if isinstance(error, OSError) else error
            raise StartError(f"cannot write {file}: {cause}") from error
        finally:
            _delete_database(temp_file)
    audit_log.record_or_warn(url, AuditEntry("backup", OPERATOR, detail=manifest.description), warn)
    return manifest


def _finish_index_merge(file: Path) -> None:
    """Remove the erased and withdrawn words that the nodes have not merged away yet."""
    copy = SqliteDialect(str(file))
    database = copy.database(for_writing=True, no_timeout=True)
    with as_start_error(copy), bulk_mode(database):
        try:
            sqlite_index_merge.finish(database, pause=lambda _: None)
        except peewee.DatabaseError:  # a damaged index must not prevent the backup of the messages
            database.execute_sql("INSERT INTO search_index (search_index) VALUES ('rebuild')")


def _delete_database(file: Path) -> None:
    with rights_for(file):
        for suffix in ("", "-journal", "-wal", "-shm", ".migrate"):
            Path(f"{file}{suffix}").unlink(missing_ok=True)


def _add_manifest(file: Path, source: Dialect, made_at: str, report: ProgressCallback) -> Manifest:
    """Add the manifest, and disable the write-ahead log so that the backup is a single file."""
    with contextlib.closing(connect(file, isolation_level=None)) as connection:
        checksums = {name: checksum(connection, name, report) for name in map(table_name, tables())}
        manifest = Manifest(__version__, made_at, checksums, not isinstance(source, SqliteDialect))
        connection.execute("PRAGMA journal_mode = DELETE")
        write_manifest(connection, manifest)
    return manifest


def verify(file: Path, report: ProgressCallback = ignore_progress) -> tuple[Manifest, list[str]]:
    """Return a backup's manifest and a line for each problem; see `inspect_backup`."""
    manifest, problems, _ = inspect_backup(file, report)
    return manifest, [problem.text for problem in problems]


# -- restore ------------------------------------------------------------------------------------


def restore(
    url: str,
    data: FeatureData,
    file: Path,
    *,
    desk: str,
    approve: Callable[[Path], Collection[str]] = lambda _: (),
    report: ProgressCallback = ignore_progress,
    temp_folder: Path | None = None,
) -> carryover.CarriedOver:
    """Replace a database with a backup or a plain database file. Blocking.

    ``desk`` is the name of the shared account that agents send messages as. ``approve`` verifies
    the working copy, and either raises or returns the kinds of inconsistency to repair. For a
    database server, that copy is made in ``temp_folder``; by default, in ``TMPDIR``.

    Raises `StartError` if the database is in use, or too damaged. Apart from migrations, it is
    left unchanged until the copy is ready.
    """
    dialect = dialect_from_url(url)
    parent = temp_folder
    if isinstance(dialect, SqliteDialect):
        if dialect.exists() and file.exists() and file.samefile(dialect.path):
            raise StartError(f"{file} is the database itself; move it and its -wal file away first")
        # Root must not follow a link that the service account may have put there.
        is_trusted = find_controlling_account(dialect.path) is None
        parent = (dialect.path.resolve() if is_trusted else dialect.path.absolute()).parent
    try:
        with working_copy(file, parent) as copy, contextlib.ExitStack() as stack:
            manifest, detail = _prepare_copy(copy, approve(copy))
            target = _lock_replaced(dialect, stack)
            staged = SqliteDialect(str(copy))
            migrate(staged)
            with (
                _open_carry_over(dialect, target) as read,
                open_database(f"sqlite:///{staged.path}") as transactions,
            ):
                convert_old_data(transactions, data)  # or one buyer's erasure would cover all
                _renew_epoch(transactions)
                restore_hold.begin(transactions)
                refill_state.clear(transactions)  # the backup may have been made during one
                backup_identity.mark_chosen(transactions)
                carried = carryover.apply(transactions, manifest, read, data, desk)
                claim_queued_answers(transactions)
                entry = AuditEntry("restore", OPERATOR, detail=detail)
                audit_log.record(transactions, entry)
            _replace_database(staged, dialect, target, report)
    except (OSError, sqlite3.Error) as error:
        raise StartError(
            f"database {dialect.location}: cannot restore the backup, nothing was changed: {error}"
        ) from error
    return carried


def _prepare_copy(copy: Path, accepted: Collection[str]) -> tuple[Manifest, str]:
    """Turn the working copy into a consistent database; also return a text for the audit log."""
    with contextlib.closing(connect(copy)) as connection:
        manifest = read_manifest(connection)
        repair(connection, accepted)
        connection.execute("DROP TABLE IF EXISTS backup")
        connection.commit()
    losses = f"; accepted {', '.join(accepted)}" if accepted else ""
    return manifest, manifest.description + losses


def _lock_replaced(dialect: Dialect, stack: contextlib.ExitStack) -> Database:
    if isinstance(dialect, SqliteDialect):
        with suppress_damage():  # the whole file is replaced, and its readers report their gaps
            migrate(dialect, for_restore=True)
    else:
        with stop_if_damaged(dialect, ROWS_STUCK):
            migrate(dialect, for_restore=True)
    with stop_if_damaged(dialect, ERASURES_UNREADABLE):
        return stack.enter_context(dialect.exclusive())


@contextlib.contextmanager
def _open_carry_over(dialect: Dialect, target: Database) -> Iterator[RowReader]:
    replaced = carryover.ReplacedDatabase(dialect, target)
    with as_start_error(dialect), target.connection_context():
        is_saved = not isinstance(dialect, SqliteDialect) and is_half_restored(target)
        yield replaced.read_saved if is_saved else replaced.read_current


def _replace_database(
    staged: SqliteDialect, dialect: Dialect, target: Database, report: ProgressCallback
) -> None:
    if isinstance(dialect, SqliteDialect):
        copy_file(staged.path, dialect.path)
        return
    source = staged.database(for_writing=False)
    with (
        source.connection_context(),
        target.connection_context(),
        stop_if_damaged(dialect, ROWS_STUCK),
    ):
        ServerRestore(source, dialect, target, report).run()


def _renew_epoch(transactions: Transactions) -> None:
    """Give a restored backup a new epoch, and mark all its nodes as stopped."""
    database = transactions.database
    with transactions.write():
        epoch = SettingTable.update(value=secrets.token_hex(8))
        epoch.where(SettingTable.key == key_values.DATABASE_EPOCH).execute(database)
        NodeTable.update(http="").execute(database)  # a node without an address is stopped
