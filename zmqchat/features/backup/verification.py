"""Checks a backup, or a plain database file, which has no checksums."""

import contextlib
import sqlite3
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from zmqchat.features.backup.inconsistencies import (
    BackupProblem,
    find_inconsistencies,
    find_missing_content,
)
from zmqchat.features.backup.manifest import Manifest, checksum, read_manifest
from zmqchat.features.backup.source_file import (
    as_damage,
    find_journal,
    open_read_only,
    working_copy,
)
from zmqchat.store.db.transactions import ProgressCallback, ignore_progress


class Inspection(NamedTuple):
    """The result of verifying a file."""

    manifest: Manifest
    problems: list[BackupProblem]  # damage first
    warnings: list[BackupProblem]  # files without content, which do not prevent a restore


def inspect_backup(
    file: Path, report: ProgressCallback = ignore_progress, *, name: Path | None = None
) -> Inspection:
    """Find every problem. Raises `StartError`, which calls it ``name``, for an unreadable file."""
    with (
        working_copy(file) if find_journal(file) else contextlib.nullcontext(file) as complete,
        as_damage(name or file),
        open_read_only(complete) as connection,
        ThreadPoolExecutor(1) as pool,
    ):
        manifest = read_manifest(connection)
        # Run SQLite's integrity check in parallel; it takes about as long as the checksums.
        structure_check = pool.submit(_structure_problems, complete)
        changed = [] if manifest.is_plain else list(_table_problems(connection, manifest, report))
        problems = [*map(BackupProblem, changed), *structure_check.result()]
        return Inspection(manifest, problems, list(find_missing_content(connection)))


def _structure_problems(file: Path) -> list[BackupProblem]:
    with open_read_only(file) as connection:
        damage = [text for (text,) in connection.execute("PRAGMA integrity_check") if text != "ok"]
        (page_bytes,) = connection.execute("PRAGMA page_size").fetchone()
        if file.stat().st_size % page_bytes:  # SQLite would read the rest as zeros
            damage.append("its last page is incomplete")
        return [*map(BackupProblem, damage), *find_inconsistencies(connection)]


def _table_problems(
    connection: sqlite3.Connection, manifest: Manifest, report: ProgressCallback
) -> Iterator[str]:
    for table, expected in manifest.tables.items():
        actual = checksum(connection, table, report)
        if actual.rows != expected.rows:
            yield f"table {table}: {actual.rows:,} rows; expected {expected.rows:,}"
        elif actual != expected:
            yield f"table {table}: checksum mismatch in its {actual.rows:,} rows"
