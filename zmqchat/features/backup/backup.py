"""Database backup, verification and restore. Backups can be taken while nodes are running.

A backup is an SQLite database that holds a consistent snapshot of all tables, plus a manifest with
each table's row count and checksum. It can therefore be restored to any supported database engine.
Data that nodes can rebuild, such as the search index, is not copied to or from a database server.

A restore works on a copy of the backup. The copy is migrated to this version and given a new
*epoch*, the id that identifies the database. Erasures made since the backup are reapplied. The copy
then replaces the database in one transaction. No notifications are sent, and nothing is purged,
until an admin confirms the restore; see `restore_hold`.
"""

from __future__ import annotations

import contextlib
import hashlib
import secrets
import shutil
import sqlite3
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import msgspec
import peewee

from zmqchat import __version__
from zmqchat.errors import StartError
from zmqchat.features.backup.channels import claim_queued_answers, copy_keys_of_deleted_messages
from zmqchat.features.backup.imports import copy_erased_addresses
from zmqchat.features.backup.table_copy import read_used_ids, replace_rows, reserve_ids
from zmqchat.features.privacy import privacy
from zmqchat.file_access import describe_os_error
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db import audit_log, key_values
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.base import Database, Dialect
from zmqchat.store.db.dialects.sqlite import SqliteDialect, copy_file
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.db.migrate import migrate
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
from zmqchat.store.models import (
    ConversationTable,
    ErasureTable,
    NodeTable,
    SettingTable,
    SignOutTable,
    columns_with_names,
    fetch_rows,
    table_name,
    tables,
)

PROGRESS_INTERVAL_ROWS = 1000


class TableChecksum(msgspec.Struct, frozen=True):
    """A table's row count and content hash."""

    rows: int
    sha256: str


class Manifest(msgspec.Struct, frozen=True, rename="camel"):
    """The manifest of a backup."""

    version: str  # the zmqchat version that created the backup
    made_at: str  # creation time, ISO 8601
    tables: dict[str, TableChecksum]

    @property
    def description(self) -> str:
        return f"created {self.made_at} by zmqchat {self.version}"


# -- back up ------------------------------------------------------------------------------------


def save(url: str, file: Path, report: ProgressCallback = ignore_progress) -> Manifest:
    """Write a backup to a temporary file, then rename it to ``file``. Blocking.

    Raises `StartError` if the file exists, or the database cannot be read.
    """
    if file.exists():
        raise StartError(f"{file} already exists; refusing to overwrite it")
    temp_file = file.with_name(f"{file.name}.part")
    dialect = dialect_from_url(url)
    with open_database(url) as transactions:
        try:
            temp_file.unlink(missing_ok=True)
            temp_file.touch(0o600)  # it contains all messages, and the secret that signs tokens
            made_at = iso_time(transactions.now_ms())
            if isinstance(dialect, SqliteDialect):
                copy_file(dialect.path, temp_file)
            else:
                _copy_from_server(dialect, temp_file, report)
            manifest = _add_manifest(temp_file, made_at, report)
            temp_file.rename(file)
        except (OSError, sqlite3.Error) as error:
            cause = describe_os_error(error) if isinstance(error, OSError) else error
            raise StartError(f"cannot write {file}: {cause}") from error
        finally:
            temp_file.unlink(missing_ok=True)
            _migration_lock_path(temp_file).unlink(missing_ok=True)
        entry = AuditEntry("backup", OPERATOR, detail=manifest.description)
        audit_log.record(transactions, entry)
    return manifest


def _copy_from_server(dialect: Dialect, file: Path, report: ProgressCallback) -> None:
    target = SqliteDialect(str(file))
    migrate(target)
    source = dialect.database(for_writing=False, no_timeout=True)
    destination = target.database(for_writing=True, no_timeout=True)
    with source.connection_context(), destination.connection_context():
        # All reads from here on see the database as it is at this moment.
        source.execute_sql("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        source.execute_sql("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        replace_rows(source, destination, report)
        source.execute_sql("ROLLBACK")


def _add_manifest(file: Path, made_at: str, report: ProgressCallback) -> Manifest:
    """Add the manifest, and disable the write-ahead log so that the backup is a single file."""
    with contextlib.closing(sqlite3.connect(file, isolation_level=None)) as connection:
        names = [table_name(model) for model in tables()]
        checksums = {name: _checksum(connection, name, report) for name in names}
        manifest = Manifest(__version__, made_at, checksums)
        connection.execute("PRAGMA journal_mode = DELETE")
        connection.execute("CREATE TABLE backup (contents TEXT NOT NULL)")
        text = msgspec.json.encode(manifest).decode()
        connection.execute("INSERT INTO backup VALUES (?)", (text,))
    return manifest


def _checksum(
    connection: sqlite3.Connection, table: str, report: ProgressCallback
) -> TableChecksum:
    rows, digest = 0, hashlib.sha256()
    for row in connection.execute(f'SELECT * FROM "{table}" ORDER BY rowid'):  # nosec B608 # noqa: S608 - our own names
        digest.update(msgspec.msgpack.encode(row))
        rows += 1
        if rows % PROGRESS_INTERVAL_ROWS == 0:
            report(f"read {rows:,} rows of {table}")
    return TableChecksum(rows, digest.hexdigest())


# -- verify -------------------------------------------------------------------------------------

# A purge deletes only the oldest messages, so the remaining sequence numbers must have no gaps.
_GAPS_SQL = """
SELECT c.customer, COUNT(*), MIN(m.seq), MAX(m.seq), c.last_seq
FROM message m JOIN conversation c ON c.id = m.conversation_id GROUP BY c.id
HAVING MAX(m.seq) <> c.last_seq OR MAX(m.seq) - MIN(m.seq) + 1 <> COUNT(*)
"""

# Files that are mistaken for a backup, by their first two bytes.
_OTHER_FORMATS = {
    b"\x1f\x8b": "is a gzip file; decompress it first",
    b"PK": "is a ZIP archive, not a backup; an export cannot be restored",
    b'{"': "contains JSON, not a backup; an export cannot be restored",
}


def verify(file: Path, report: ProgressCallback = ignore_progress) -> tuple[Manifest, list[str]]:
    """Verify a backup; return its manifest, and every problem found.

    Raises `StartError` if the file is not a backup.
    """
    if not file.is_file():
        raise StartError(f"{file}: no such file")
    try:
        file.open("rb").close()
    except OSError as error:  # SQLite would not report the reason
        raise StartError(f"{file} cannot be read: {describe_os_error(error)}") from error
    try:
        with _open_read_only(file) as connection, ThreadPoolExecutor(1) as pool:
            manifest = _read_manifest(connection)
            # Run SQLite's integrity check in parallel; it takes about as long as the checksums.
            structure_check = pool.submit(_structure_problems, file)
            problems = list(_table_problems(connection, manifest, report))
            return manifest, structure_check.result() + problems
    except (sqlite3.Error, msgspec.DecodeError) as error:
        with file.open("rb") as content:
            problem = _OTHER_FORMATS.get(
                content.read(2), f"is damaged, or is not a backup: {error}"
            )
        raise StartError(f"{file} {problem}") from error


def _open_read_only(file: Path) -> contextlib.closing[sqlite3.Connection]:
    # In immutable mode, SQLite creates no extra files, so the directory may be read-only.
    uri = f"{file.resolve().as_uri()}?immutable=1"
    return contextlib.closing(sqlite3.connect(uri, uri=True))


def _read_manifest(connection: sqlite3.Connection) -> Manifest:
    (text,) = connection.execute("SELECT contents FROM backup").fetchone()
    return msgspec.json.decode(text, type=Manifest)


def _structure_problems(file: Path) -> list[str]:
    with _open_read_only(file) as connection:
        results = [str(text) for (text,) in connection.execute("PRAGMA integrity_check")]
        problems = [text for text in results if text != "ok"]
        for table, row, parent_table, _ in connection.execute("PRAGMA foreign_key_check"):
            problems.append(
                f"row {row} of {table} refers to a row of {parent_table} that does not exist"
            )
        for customer, count, first, last, last_seq in connection.execute(_GAPS_SQL):
            problems.append(
                f"conversation of {customer!r}: messages are missing; found {count}, numbered"
                f" {first} to {last}, expected up to {last_seq}"
            )
    return problems


def _table_problems(
    connection: sqlite3.Connection, manifest: Manifest, report: ProgressCallback
) -> Iterator[str]:
    for table, expected in manifest.tables.items():
        actual = _checksum(connection, table, report)
        if actual.rows != expected.rows:
            yield f"table {table}: {actual.rows:,} rows; expected {expected.rows:,}"
        elif actual != expected:
            yield f"table {table}: checksum mismatch in its {actual.rows:,} rows"


# -- restore ------------------------------------------------------------------------------------


class _Revocations(msgspec.Struct):
    """Erasures and revoked sign-ins of the replaced database, which must remain effective."""

    names: ErasedNames  # hashes names with the replaced database's key
    erased: dict[str, int]  # name hash -> erasure time
    signed_out: list[tuple[str, int]]  # (sign-in id, revocation time)


def restore(
    url: str,
    data: FeatureData,
    file: Path,
    *,
    desk: str,
    report: ProgressCallback = ignore_progress,
) -> int:
    """Replace a database with a verified backup. Blocking.

    ``desk`` is the name of the shared account that agents send messages as. Returns the number of
    reapplied erasures. Raises `StartError` if the database is in use. Apart from migrations, the
    database is left unchanged until the last step.
    """
    dialect = dialect_from_url(url)
    migrate(dialect)
    parent = dialect.path.resolve().parent if isinstance(dialect, SqliteDialect) else None
    try:
        with (
            tempfile.TemporaryDirectory(prefix="zmqchat-", dir=parent) as directory,
            dialect.exclusive() as target,
        ):
            staged = SqliteDialect(str(Path(directory) / "restored.db"))
            shutil.copyfile(file, staged.path)
            migrate(staged)
            revocations = _read_revocations(target)
            with open_database(f"sqlite:///{staged.path}") as transactions:
                manifest = _renew_epoch(transactions)
                restore_hold.begin(transactions)
                _reserve_used_ids(transactions, target)
                erased = _reapply_erasures(transactions, data, revocations, desk)
                copy_keys_of_deleted_messages(transactions, target)
                copy_erased_addresses(transactions, target)
                claim_queued_answers(transactions)
                entry = AuditEntry("restore", OPERATOR, detail=manifest.description)
                audit_log.record(transactions, entry)
            _replace_database(staged, dialect, target, report)
    except (OSError, sqlite3.Error) as error:
        raise StartError(
            f"database {dialect.location}: cannot restore the backup, nothing was changed: {error}"
        ) from error
    return erased


def _replace_database(
    staged: SqliteDialect, dialect: Dialect, target: Database, report: ProgressCallback
) -> None:
    if isinstance(dialect, SqliteDialect):
        copy_file(staged.path, dialect.path)
        return
    source = staged.database(for_writing=False)
    with source.connection_context(), target.connection_context():
        replace_rows(source, target, report)


def _read_revocations(database: Database) -> _Revocations:
    names = ErasedNames.load(database)
    with database.connection_context():
        erased = dict(
            fetch_rows(
                database, ErasureTable.select(ErasureTable.name_hash, ErasureTable.erased_at)
            )
        )
        signed_out = fetch_rows(
            database, SignOutTable.select(SignOutTable.sign_in, SignOutTable.at)
        )
    return _Revocations(names, erased, signed_out)


def _renew_epoch(transactions: Transactions) -> Manifest:
    """Give a restored backup a new epoch, and mark all its nodes as stopped."""
    database = transactions.database
    with database.connection_context():
        manifest = _read_manifest(database.connection())
        with database.atomic():
            epoch = SettingTable.update(value=secrets.token_hex(8))
            epoch.where(SettingTable.key == key_values.DATABASE_EPOCH).execute(database)
            NodeTable.update(http="").execute(database)  # a node without an address is stopped
            database.execute_sql("DROP TABLE backup")
    return manifest


def _reserve_used_ids(transactions: Transactions, replaced: Database) -> None:
    """Never reuse an id of the replaced database: receivers discard events that they know."""
    with replaced.connection_context():
        used = read_used_ids(replaced)
    # Conversations list deleted labels, whose ids are missing from release 0.3's server backups.
    lists = ConversationTable.select(ConversationTable.labels).distinct()
    with transactions.write():
        rows = fetch_rows(transactions.database, lists)
        labels = [int(label) for (text,) in rows for label in (text or "").split(",") if label]
        reserve_ids(transactions.database, used | {"label": max([used.get("label", 0), *labels])})


def _reapply_erasures(
    transactions: Transactions, data: FeatureData, revocations: _Revocations, desk: str
) -> int:
    """Reapply the erasures and sign-outs that are newer than the backup."""
    database, to_erase = transactions.database, set()
    with database.connection_context():
        restored_hashes = {
            name_hash
            for (name_hash,) in fetch_rows(database, ErasureTable.select(ErasureTable.name_hash))
        }
        if missing := revocations.erased.keys() - restored_hashes:
            to_erase = {
                name
                for name in _collect_names(database)
                if revocations.names.hash_name(name) in missing
            }
    for name in sorted(to_erase):
        privacy.erase(transactions, data, name, desk=desk)
    with database.connection_context(), database.atomic():
        for sign_in, at_ms in revocations.signed_out:
            SignOutTable.insert(sign_in=sign_in, at=at_ms).on_conflict_ignore().execute(database)
        # Also copy the erasures of people who are not in the backup, provided the hash keys match.
        if revocations.names.hash_name("") == transactions.erased_names.hash_name(""):
            for name_hash, at_ms in revocations.erased.items():
                row = ErasureTable.insert(name_hash=name_hash, erased_at=at_ms)
                row.on_conflict_ignore().execute(database)
    return len(to_erase)


def _collect_names(database: Database) -> set[str]:
    """Collect the account names that appear in any table."""
    names: set[str] = set()
    for model in tables():
        for column in columns_with_names(model):
            query: peewee.Query = model.select(column).distinct()
            names.update(name for (name,) in fetch_rows(database, query) if name is not None)
    return names


def _migration_lock_path(file: Path) -> Path:
    return file.with_name(f"{file.name}.migrate")
