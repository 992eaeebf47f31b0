"""Migrations run once, atomically, and only forwards."""

from __future__ import annotations

import shutil
import sqlite3
import threading
from pathlib import Path
from typing import Any

import pytest

from tests.store.db.history_tables import HISTORY_TABLES
from tests.support.processes import PATIENCE_S
from zmqchat.errors import StartError
from zmqchat.store.db import migrate
from zmqchat.store.db.dialects import dialect_from_url, sqlite
from zmqchat.store.db.dialects.base import Dialect
from zmqchat.store.db.migrate import SchemaState

SCRIPTS = sorted(file.stem for file in migrate.SCRIPTS.glob("0*.py"))
GOOD = "def up(migrator, db):\n    db.execute_sql('CREATE TABLE later (id INTEGER)')\n"
BROKEN = GOOD + "    raise LookupError('a mistake')\n"
INSERT_MESSAGE = (
    "INSERT INTO message"
    " (id, conversation_id, seq, author, kind, audience, sender, receiver, msg, create_time)"
    " VALUES (1, 5, 1, 'u1', 'text', 0, 'u1', 'b', 'hi', 0)"
)
DANGLING = f"def up(migrator, db):\n    db.execute_sql({INSERT_MESSAGE!r})\n"
REBUILD = """
def up(migrator, db):
    db.execute_sql("CREATE TABLE fresh AS SELECT * FROM conversation")
    db.execute_sql("UPDATE fresh SET customer = upper(customer)")
    db.execute_sql("DROP TABLE conversation")
    db.execute_sql("CREATE TABLE conversation (id INTEGER PRIMARY KEY, customer, last_seq)")
    db.execute_sql("INSERT INTO conversation SELECT id, customer, last_seq FROM fresh")
    db.execute_sql("DROP TABLE fresh")
"""


@pytest.fixture
def dialect(tmp_path: Path) -> Dialect:
    """A database file that does not exist yet."""
    return dialect_from_url(f"sqlite:///{tmp_path}/chat.db")


@pytest.fixture
def scripts(tmp_path: Path) -> Path:
    """A copy of the scripts, to which a test adds its own."""
    copy = tmp_path / "scripts"
    shutil.copytree(migrate.SCRIPTS, copy, ignore=shutil.ignore_patterns("__pycache__"))
    return copy


def rows(dialect: Dialect, sql: str) -> list[tuple[Any, ...]]:
    connection = sqlite3.connect(dialect.location)
    try:
        return connection.execute(sql).fetchall()
    finally:
        connection.close()


def state(dialect: Dialect, scripts: Path = migrate.SCRIPTS) -> SchemaState:
    database = dialect.database(for_writing=False)
    with database.connection_context():
        return migrate.schema_state(database, scripts)


def test_migration_can_rebuild_referenced_table(dialect: Dialect, scripts: Path) -> None:
    """Foreign keys are off during a migration, so the referencing rows survive."""
    migrate.migrate(dialect, scripts)
    connection = sqlite3.connect(dialect.location)
    connection.execute(
        "INSERT INTO conversation"
        " (id, customer, last_seq, customer_read_seq, desk_read_seq, updated_at)"
        " VALUES (5, 'u1', 1, 0, 0, 0)"
    )
    connection.execute(INSERT_MESSAGE)
    connection.commit()
    connection.close()
    (scripts / "9003_rebuild.py").write_text(REBUILD)
    assert migrate.migrate(dialect, scripts) == ["9003_rebuild"]
    assert rows(dialect, "SELECT customer FROM conversation") == [("U1",)]
    assert rows(dialect, "SELECT msg FROM message WHERE conversation_id = 5") == [("hi",)]


def test_migrations_run_once(dialect: Dialect) -> None:
    assert migrate.migrate(dialect) == SCRIPTS
    assert migrate.migrate(dialect) == []
    assert state(dialect) is SchemaState.CURRENT


def test_failed_migration_is_rolled_back_and_retried(dialect: Dialect, scripts: Path) -> None:
    (scripts / "9003_later.py").write_text(BROKEN)
    with pytest.raises(LookupError):
        migrate.migrate(dialect, scripts)
    lists = [f"SELECT name FROM {table}" for table in HISTORY_TABLES]
    assert rows(dialect, f"{' UNION '.join(lists)} ORDER BY name") == [(name,) for name in SCRIPTS]
    assert rows(dialect, "SELECT 1 FROM sqlite_schema WHERE name = 'later'") == []
    assert state(dialect, scripts) is SchemaState.PENDING
    (scripts / "9003_later.py").write_text(GOOD)
    assert migrate.migrate(dialect, scripts) == ["9003_later"]


def test_newer_schema_is_refused(dialect: Dialect, scripts: Path) -> None:
    (scripts / "9003_later.py").write_text(GOOD)
    migrate.migrate(dialect, scripts)
    assert state(dialect) is SchemaState.NEWER
    with pytest.raises(StartError, match=r"chat\.db: a newer zmqchat .*9003_later"):
        migrate.migrate(dialect)


def test_foreign_key_violation_rolls_migration_back(dialect: Dialect, scripts: Path) -> None:
    (scripts / "9003_dangling.py").write_text(DANGLING)
    with pytest.raises(StartError, match="row 1 of message refers to a row of conversation"):
        migrate.migrate(dialect, scripts)
    assert rows(dialect, "SELECT * FROM message") == []
    assert state(dialect, scripts) is SchemaState.PENDING


def test_migration_waits_for_lock_until_timeout(
    dialect: Dialect, monkeypatch: pytest.MonkeyPatch
) -> None:
    with dialect.migration_lock():
        with monkeypatch.context() as patch:
            patch.setattr(sqlite, "MIGRATION_LOCK_TIMEOUT_S", 0.05)
            with pytest.raises(StartError, match="for 0 s"):
                migrate.migrate(dialect)
        done: list[list[str]] = []
        thread = threading.Thread(target=lambda: done.append(migrate.migrate(dialect)))
        thread.start()
        thread.join(0.1)
        assert done == []
    thread.join(PATIENCE_S)
    assert done == [SCRIPTS]
