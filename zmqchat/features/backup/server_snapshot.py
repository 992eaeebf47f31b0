"""Copies a snapshot of a database server into an SQLite file.

SQLite's pages refer to each other by number. In a file that is built from scratch, one deleted row
therefore changes all later pages, and defeats deduplication. Updating a copy of the previous
backup, the *base*, leaves unchanged rows in their pages.
"""

import logging
import os
from collections.abc import Callable
from pathlib import Path

from zmqchat import __version__
from zmqchat.errors import StartError
from zmqchat.features.backup.manifest import clear_manifest
from zmqchat.features.backup.table_copy import update_rows
from zmqchat.features.backup.verification import inspect_backup
from zmqchat.service_account import rights_for
from zmqchat.store.db.dialects.base import Dialect
from zmqchat.store.db.dialects.sqlite import SqliteDialect
from zmqchat.store.db.migrate import HalfRestoredError, is_half_restored, migrate
from zmqchat.store.db.transactions import ProgressCallback

log = logging.getLogger(__name__)


def prepare_base(
    file: Path, write_base: Callable[[Path], object], report: ProgressCallback
) -> None:
    """Fill an empty file with the previous backup; leave it empty if that is unusable."""
    try:
        write_base(file)
        if file.stat().st_size:
            _check_base(file, report)
    except (StartError, OSError) as error:
        log.warning("cannot use the previous backup as a base, starting from scratch: %s", error)
        with rights_for(file):
            os.truncate(file, 0)


def _check_base(file: Path, report: ProgressCallback) -> None:
    manifest, problems, _ = inspect_backup(file, report)
    if problems and problems[0].kind is None:
        raise StartError(problems[0].text)
    if not manifest.is_from_server:  # its search index would retain deleted messages
        raise StartError("it is no backup of a database server")
    if manifest.version != __version__:
        raise StartError(f"it was made by zmqchat {manifest.version}")
    migrate(SqliteDialect(str(file)))


def copy_from_server(dialect: Dialect, file: Path, report: ProgressCallback) -> None:
    target = SqliteDialect(str(file))
    migrate(target)
    source = dialect.database(for_writing=False, no_timeout=True)
    destination = target.database(for_writing=True, no_timeout=True)
    with source.connection_context(), destination.connection_context():
        # A journal would double the disk space, and an unfinished file is discarded anyway.
        destination.execute_sql("PRAGMA journal_mode = OFF")
        destination.execute_sql("PRAGMA foreign_keys = OFF")
        clear_manifest(destination.connection())
        # All reads from here on see the database as it is at this moment.
        source.execute_sql("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        source.execute_sql("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        if is_half_restored(source):  # a restore may have begun since the database was opened
            raise HalfRestoredError(dialect)
        update_rows(source, destination, report)
        source.execute_sql("ROLLBACK")
