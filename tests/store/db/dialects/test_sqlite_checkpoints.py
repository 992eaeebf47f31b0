"""`empty_log` on a SQLite with the WAL-reset bug, whose version these tests only pretend."""

import contextlib
import sqlite3

import pytest

from zmqchat.store.db.dialects import sqlite_checkpoints
from zmqchat.store.db.dialects.sqlite import SqliteDialect
from zmqchat.store.db.dialects.sqlite_checkpoints import empty_log, has_wal_fix

OLD = (3, 46, 1)


@pytest.fixture
def dialect(tmp_path, monkeypatch):
    monkeypatch.setattr(sqlite3, "sqlite_version_info", OLD)
    monkeypatch.setattr(sqlite_checkpoints, "READER_WAIT_S", 0)
    dialect = SqliteDialect(str(tmp_path / "chat.db"))
    dialect.prepare()
    return dialect


@pytest.fixture
def node(dialect):
    """The connection of a node, which has written to the log."""
    with contextlib.closing(sqlite3.connect(dialect.path, timeout=0, autocommit=True)) as node:
        node.execute("CREATE TABLE message (text)")
        yield node


def try_to_store(node, text):
    with contextlib.suppress(sqlite3.OperationalError):
        node.execute("INSERT INTO message VALUES (?)", (text,))


def empty_log_after(dialect, mode, action):
    """Run `empty_log`, and call ``action`` just before each checkpoint in ``mode``."""
    eraser = dialect.database(for_writing=True)
    eraser.connection().set_trace_callback(lambda sql: mode in sql and action())
    return empty_log(eraser)


@pytest.mark.parametrize(
    ("fixed", "before"),
    [
        ((3, 44, 6), (3, 44, 5)),
        ((3, 50, 7), (3, 50, 6)),
        ((3, 51, 3), (3, 51, 2)),
        ((3, 53, 0), OLD),
    ],
)
def test_versions_with_the_fix(monkeypatch, fixed, before):
    """Two older branches have received it too."""
    monkeypatch.setattr(sqlite3, "sqlite_version_info", fixed)
    assert has_wal_fix()
    monkeypatch.setattr(sqlite3, "sqlite_version_info", before)
    assert not has_wal_fix()


@pytest.mark.parametrize(("version", "stored"), [(OLD, []), ((3, 51, 3), [("hello",)])])
def test_only_an_old_sqlite_excludes_writers(dialect, node, monkeypatch, version, stored):
    """The log is emptied either way."""
    monkeypatch.setattr(sqlite3, "sqlite_version_info", version)
    assert empty_log_after(dialect, "PASSIVE", lambda: try_to_store(node, "hello")) == ""
    assert node.execute("SELECT text FROM message").fetchall() == stored
    assert dialect.path.with_name("chat.db-wal").stat().st_size == 0


def test_nothing_is_copied_beside_a_writer_that_was_faster_than_truncate(dialect, node):
    """SQLite then runs a PASSIVE checkpoint instead, without the write lock."""

    def store_and_keep_the_lock():
        try_to_store(node, "hello")
        node.execute("BEGIN IMMEDIATE")

    assert empty_log_after(dialect, "TRUNCATE", store_and_keep_the_lock)
    node.execute("COMMIT")
    assert b"hello" not in dialect.path.read_bytes()
    assert empty_log(dialect.database(for_writing=True)) == ""
    assert b"hello" in dialect.path.read_bytes()


def test_reader_is_reported_and_the_write_lock_is_released(dialect, node):
    """A backup needs the old pages."""
    with contextlib.closing(sqlite3.connect(dialect.path)) as backup:
        backup.execute("BEGIN")
        backup.execute("SELECT * FROM message").fetchall()
        try_to_store(node, "first")
        assert "is reading" in empty_log(dialect.database(for_writing=True))
        try_to_store(node, "second")
    assert node.execute("SELECT text FROM message").fetchall() == [("first",), ("second",)]
