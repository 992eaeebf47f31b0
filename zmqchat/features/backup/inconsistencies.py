"""Finds and repairs rows that contradict each other, in a backup that is otherwise intact."""

import sqlite3
from collections.abc import Collection, Iterator
from typing import NamedTuple

from zmqchat.features.backup.manifest import list_tables

MISSING_MESSAGES = "missing-messages"
MISSING_CONTENT = "missing-content"
ORPHANED_ROWS = "orphaned-rows"
EFFECTS = {
    MISSING_MESSAGES: "continues these conversations without the missing messages",
    MISSING_CONTENT: "deletes these files and retains their messages",
    ORPHANED_ROWS: "deletes these rows and those that depend on them",
}

# A purge deletes only the oldest messages, so the remaining sequence numbers must have no gaps,
# apart from those that a restore has accepted.
_GAPS_SQL = """
SELECT c.id, c.customer, COUNT(*), MIN(m.seq), MAX(m.seq), c.last_seq
FROM message m JOIN conversation c ON c.id = m.conversation_id GROUP BY c.id
HAVING MAX(m.seq) > c.last_seq OR c.last_seq - MIN(m.seq) + 1 - COUNT(*) > COALESCE(
    (SELECT CAST(value AS INTEGER) FROM setting WHERE key = 'missing_messages_' || c.id), 0)
"""
# A file has no size while it is being uploaded or deleted.
_INCOMPLETE_FILES_SQL = """
SELECT id, key, conversation, bytes,
    (SELECT COALESCE(SUM(LENGTH(data)), 0) FROM file_chunk WHERE file_id = file.id) AS found
FROM file WHERE bytes <> found
"""
# Chunks with negative numbers refer to the mail's files. Other originals have their own copy.
_DELETE_DEPENDENT_ORIGINAL_SQL = """
DELETE FROM mail_chunk WHERE mail_id IN (
    SELECT i.id FROM file f JOIN message m ON m.id = f.message
    JOIN incoming_mail i ON i.customer = f.conversation AND m.seq BETWEEN i.seq AND i.last_seq
    JOIN mail_chunk c ON c.mail_id = i.id AND c.number < 0 WHERE f.id = ?)
"""


class BackupProblem(NamedTuple):
    """A problem of a backup."""

    text: str
    kind: str | None = None  # a key of `EFFECTS`; None for damage, which cannot be accepted


def find_inconsistencies(connection: sqlite3.Connection) -> Iterator[BackupProblem]:
    for table, row, parent, _ in connection.execute("PRAGMA foreign_key_check"):
        text = f"row {row} of {table} refers to a row of {parent} that does not exist"
        yield BackupProblem(text, ORPHANED_ROWS)
    for _, customer, count, first, last, last_seq in connection.execute(_GAPS_SQL):
        yield BackupProblem(
            f"conversation of {customer!r}: messages are missing; found {count}, numbered"
            f" {first} to {last}, expected up to {last_seq}",
            MISSING_MESSAGES,
        )


def find_missing_content(connection: sqlite3.Connection) -> Iterator[BackupProblem]:
    for _, key, customer, size, found in _list_incomplete_files(connection):
        text = f"file {key} of {customer!r}: content is missing; found {found} of {size} bytes"
        yield BackupProblem(text, MISSING_CONTENT)


def _list_incomplete_files(connection: sqlite3.Connection) -> list[tuple[int, str, str, int, int]]:
    if "file_chunk" not in list_tables(connection):  # the oldest schemas have no files
        return []
    columns = {name for _, name, *_ in connection.execute("PRAGMA table_info(file)")}
    # A moved file needs no chunks, and its row has the only key to its object.
    unmoved = "AND object IS NULL" if "object" in columns else ""
    return connection.execute(_INCOMPLETE_FILES_SQL + unmoved).fetchall()


def repair(connection: sqlite3.Connection, kinds: Collection[str]) -> None:
    """Apply the `EFFECTS`, so that later backups pass. Foreign keys must not be enforced."""
    execute = connection.execute
    execute("PRAGMA secure_delete = ON")
    if MISSING_CONTENT in kinds:
        for file, *_ in _list_incomplete_files(connection):
            if "mail_chunk" in list_tables(connection):
                execute(_DELETE_DEPENDENT_ORIGINAL_SQL, (file,))
            execute("DELETE FROM file_chunk WHERE file_id = ?", (file,))
            execute("DELETE FROM file WHERE id = ?", (file,))
    while ORPHANED_ROWS in kinds and (orphans := execute("PRAGMA foreign_key_check").fetchall()):
        for table, row, *_ in orphans:
            execute(f'DELETE FROM "{table}" WHERE rowid = ?', (row,))  # noqa: S608 - our own names
    if MISSING_MESSAGES in kinds:
        for conversation, _, count, first, last, last_seq in execute(_GAPS_SQL).fetchall():
            end = max(last, last_seq)  # no number may be assigned twice
            execute("UPDATE conversation SET last_seq = ? WHERE id = ?", (end, conversation))
            execute(
                "REPLACE INTO setting (key, value) VALUES (?, ?)",
                (f"missing_messages_{conversation}", end - first + 1 - count),
            )
