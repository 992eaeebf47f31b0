"""Migrations run once, atomically, and only forwards."""

import contextlib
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
from zmqchat.store.db.release_levels import RELEASE_LEVEL

SCRIPTS = sorted(file.stem for file in migrate.SCRIPTS.glob("0*.py"))
GOOD = "def up(migrator, db):\n    db.execute_sql('CREATE TABLE later (id INTEGER)')\n"
BROKEN = GOOD + "    raise LookupError('a mistake')\n"
INSERT_MESSAGE = (
    "INSERT INTO message"
    " (id, conversation_id, seq, author, kind, audience, sender, receiver, msg, create_time)"
    " VALUES (1, 5, 1, 'u1', 'text', 0, 'u1', 'b', 'hi', 0)"
)
INSERT_CONVERSATION = (
    "INSERT INTO conversation"
    " (id, customer, last_seq, customer_read_seq, desk_read_seq, updated_at)"
    " VALUES (5, 'u1', 1, 0, 0, 0)"
)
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


def change(dialect: Dialect, *statements: str) -> None:
    with contextlib.closing(sqlite3.connect(dialect.location)) as connection, connection:
        for statement in statements:
            connection.execute(statement)


def state(dialect: Dialect, scripts: Path = migrate.SCRIPTS) -> SchemaState:
    database = dialect.database(for_writing=False)
    with database.connection_context():
        return migrate.schema_state(database, scripts)


def test_migration_can_rebuild_referenced_table(dialect: Dialect, scripts: Path) -> None:
    """Foreign keys are off during a migration, so the referencing rows survive."""
    migrate.migrate(dialect, scripts)
    change(dialect, INSERT_CONVERSATION, INSERT_MESSAGE)
    (scripts / "9003_rebuild.py").write_text(REBUILD)
    assert migrate.migrate(dialect, scripts) == ["9003_rebuild"]
    assert rows(dialect, "SELECT customer FROM conversation") == [("U1",)]
    assert rows(dialect, "SELECT msg FROM message WHERE conversation_id = 5") == [("hi",)]


def test_migrations_run_once(dialect: Dialect) -> None:
    assert migrate.migrate(dialect) == SCRIPTS
    assert migrate.migrate(dialect) == []
    assert state(dialect) is SchemaState.CURRENT


def test_scripts_that_another_process_has_run_meanwhile_are_skipped(dialect, monkeypatch):
    """Galera's lock expires while its holder is frozen."""
    with dialect.migration_lock() as database, database.connection_context():
        outdated = migrate._read_progress(database, migrate.SCRIPTS)
    assert migrate.migrate(dialect) == SCRIPTS
    monkeypatch.setattr(migrate, "_read_progress", lambda *_: outdated)
    assert migrate.migrate(dialect) == []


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


def migrate_as_later_release(dialect, scripts, releases_ahead):
    (scripts / "9003_later.py").write_text(GOOD)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(migrate, "PREVIOUS_LEVEL", RELEASE_LEVEL + releases_ahead - 1)
        migrate.migrate(dialect, scripts)


def test_schema_of_the_next_release_is_accepted(dialect: Dialect, scripts: Path) -> None:
    migrate_as_later_release(dialect, scripts, releases_ahead=1)
    assert state(dialect) is SchemaState.CURRENT
    assert migrate.migrate(dialect) == []


def test_schema_of_a_later_release_is_refused(dialect: Dialect, scripts: Path) -> None:
    migrate_as_later_release(dialect, scripts, releases_ahead=2)
    assert state(dialect) is SchemaState.NEWER
    with pytest.raises(StartError, match=r"chat\.db: a newer zmqchat .*\(9003_later\)"):
        migrate.migrate(dialect)


def test_unknown_name_in_an_earlier_table_is_ignored(dialect: Dialect) -> None:
    migrate.migrate(dialect)
    change(dialect, "INSERT INTO schema_migration VALUES (99, '9998_a_mark', '2026-01-01')")
    assert state(dialect) is SchemaState.CURRENT


def run_script(dialect, scripts, *statements):
    body = "".join(f"    db.execute_sql({statement!r})\n" for statement in statements)
    (scripts / "9003_script.py").write_text(f"def up(migrator, db):\n{body}")
    return migrate.migrate(dialect, scripts)


@pytest.mark.parametrize(
    "statements",
    [
        [INSERT_MESSAGE.replace("(1, 5,", "(2, 6,")],
        ["UPDATE message SET conversation_id = 6"],
        ["UPDATE conversation SET id = 6"],
        ["DELETE FROM conversation"],
        ["DROP TABLE conversation"],
        [INSERT_CONVERSATION.replace("INSERT", "REPLACE").replace("(5,", "(6,")],
        ["ALTER TABLE conversation RENAME TO old", "DROP TABLE old"],
        ["ALTER TABLE message ADD COLUMN other INTEGER DEFAULT 6 REFERENCES conversation"],
    ],
)
def test_foreign_key_violation_rolls_migration_back(dialect, scripts, statements) -> None:
    migrate.migrate(dialect, scripts)
    change(dialect, INSERT_CONVERSATION, INSERT_MESSAGE)
    before = rows(dialect, "SELECT * FROM message, conversation")
    with pytest.raises(StartError, match=r"row \d of message refers to a row of \w+ that does not"):
        run_script(dialect, scripts, *statements)
    assert rows(dialect, "SELECT * FROM message, conversation") == before
    assert state(dialect, scripts) is SchemaState.PENDING


def test_keys_that_a_migration_cannot_break_are_not_checked(dialect, scripts) -> None:
    """A check would read all messages, and find the one that has no conversation."""
    migrate.migrate(dialect, scripts)
    change(dialect, INSERT_MESSAGE)
    harmless = (
        "ALTER TABLE message ADD COLUMN other INTEGER",
        "CREATE INDEX message_other ON message (other)",
        "UPDATE message SET other = 1",
        "UPDATE conversation SET last_seq = 1",
        "DELETE FROM setting",
    )
    assert run_script(dialect, scripts, *harmless) == ["9003_script"]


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
