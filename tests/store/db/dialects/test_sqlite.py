"""SQLite specifics: opening the file, errors and lock fairness."""

import os
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import peewee
import pytest

from tests.support.processes import PATIENCE_S, ROOT
from zmqchat.errors import StartError
from zmqchat.store.db.dialects import dialect_from_url, sqlite
from zmqchat.store.db.dialects.base import ErrorKind
from zmqchat.store.db.dialects.sqlite import SqliteDialect
from zmqchat.store.db.migrate import migrate

# Commits as fast as it can for two seconds, then prints the number of commits.
GREEDY = """
import sys, time
from zmqchat.store.db.dialects import dialect_from_url

database = dialect_from_url(sys.argv[1]).database(for_writing=True)
database.connect()
print("ready", flush=True)
sys.stdin.readline()
turns, end = 0, time.monotonic() + 2
while time.monotonic() < end:
    database.begin()
    database.execute_sql("UPDATE conversation SET last_seq = last_seq + 1")
    database.commit()
    turns += 1
database.close()
print(turns)
"""


@pytest.mark.parametrize(
    ("url", "message"),
    [
        ("sqlite:///{folder}/missing/chat.db", "missing/chat.db: its folder does not exist"),
        ("sqlite:///{folder}/folder", "folder: unable to open database file"),
        ("sqlite:///{folder}/text.db", "text.db: file is not a database"),
        ("sqlite:///:memory:", "expected a file path"),
        ("sqlite:///{folder}/chat.db?mode=ro", "sqlite takes no options, got {'mode': 'ro'}"),
        (
            "postgres://localhost/chat",
            "database postgres: expected one of mariadb:, mysql:, sqlite:",
        ),
    ],
)
def test_unusable_database_gives_one_line_error(tmp_path: Path, url: str, message: str) -> None:
    (tmp_path / "folder").mkdir()
    (tmp_path / "text.db").write_text("this is not a database " * 100)
    with pytest.raises(StartError) as caught:
        migrate(dialect_from_url(url.format(folder=tmp_path)))
    assert message in str(caught.value)
    assert "\n" not in str(caught.value)


def test_read_only_file_is_detected_at_startup(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    dialect = SqliteDialect(str(tmp_path / "chat.db"))
    migrate(dialect)
    # The tests may run as root, which ignores permissions, so make the connection read-only.
    monkeypatch.setitem(sqlite._PRAGMAS, "query_only", "ON")
    with pytest.raises(StartError, match=r"chat\.db: attempt to write a readonly database"):
        migrate(dialect)


def test_old_sqlite_version_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sqlite, "MIN_SQLITE_VERSION", (99, 1))
    with pytest.raises(StartError, match=r"expected 99\.1 or later"):
        migrate(SqliteDialect(str(tmp_path / "chat.db")))


@pytest.mark.parametrize("for_writing", [True, False])
def test_connections_sync_commits_and_check_foreign_keys(tmp_path: Path, for_writing: bool) -> None:
    dialect = SqliteDialect(str(tmp_path / "chat.db"))
    migrate(dialect)
    database = dialect.database(for_writing=for_writing)
    with database.connection_context():
        pragmas = {
            name: database.pragma(name)
            for name in ("journal_mode", "synchronous", "foreign_keys", "busy_timeout")
        }
    full = 2
    assert pragmas == {
        "journal_mode": "wal",
        "synchronous": full,
        "foreign_keys": 1,
        "busy_timeout": 0 if for_writing else 5000,
    }


def test_errors_are_classified(tmp_path: Path) -> None:
    dialect = SqliteDialect(str(tmp_path / "chat.db"))
    migrate(dialect)
    database = dialect.database(for_writing=False)
    add = "INSERT INTO node VALUES (1, 'n1', 1, '', '', '')"

    def error_kind(sql: str) -> ErrorKind:
        with pytest.raises(peewee.PeeweeException) as caught:
            database.execute_sql(sql)
        return dialect.error_kind(caught.value)

    with database.connection_context():
        database.execute_sql(add)
        assert error_kind(add) is ErrorKind.DUPLICATE_KEY
        assert (
            error_kind("INSERT INTO node VALUES (2, 'n1', 1, '', '', '')")
            is ErrorKind.DUPLICATE_KEY
        )
        assert error_kind("INSERT INTO node VALUES (2, NULL, 1, '', '', '')") is ErrorKind.PERMANENT
        assert error_kind("SELECT nonsense") is ErrorKind.PERMANENT
        other = sqlite3.connect(dialect.path, isolation_level=None)
        other.execute("BEGIN IMMEDIATE")
        database.execute_sql("PRAGMA busy_timeout = 0")
        assert error_kind(add.replace("1", "3")) is ErrorKind.TRANSIENT
        other.close()
    assert dialect.error_kind(UnicodeEncodeError("utf-8", "x", 0, 1, "no")) is ErrorKind.PERMANENT


@pytest.mark.long
def test_pysqlite3_is_not_used(tmp_path: Path) -> None:
    """Peewee prefers it, but its errors have no codes."""
    (tmp_path / "pysqlite3").mkdir()
    (tmp_path / "pysqlite3" / "__init__.py").touch()
    other = "from sqlite3.dbapi2 import *\nsqlite_version_info = (99, 0)\nconnect = None\n"
    (tmp_path / "pysqlite3" / "dbapi2.py").write_text(other)
    code = (
        "from zmqchat.store.db.migrate import migrate\n"
        "from zmqchat.store.db.dialects import dialect_from_url\n"
        f"migrate(dialect_from_url('sqlite:///{tmp_path}/chat.db'))\n"
        "import pysqlite3.dbapi2"
    )
    path = os.pathsep.join((str(tmp_path), str(ROOT)))
    subprocess.run([sys.executable, "-c", code], check=True, env=os.environ | {"PYTHONPATH": path})


def test_write_lock_times_out(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sqlite, "LOCK_TIMEOUT_S", 0.05)
    dialect = SqliteDialect(str(tmp_path / "chat.db"))
    migrate(dialect)
    holder, waiter = (dialect.database(for_writing=True) for _ in range(2))
    with (
        holder.connection_context(),
        holder.atomic(),
        waiter.connection_context(),
        pytest.raises(peewee.OperationalError, match="database is locked"),
    ):
        waiter.begin()


@pytest.mark.parametrize("ending", ["commit", "rollback"])
def test_writer_sleeps_until_a_transaction_of_its_process_ends(tmp_path, monkeypatch, ending):
    monkeypatch.setattr(sqlite, "LOCAL_WAIT_S", 2 * PATIENCE_S)
    monkeypatch.setattr(sqlite, "LOCK_TIMEOUT_S", 2 * PATIENCE_S)
    dialect = SqliteDialect(str(tmp_path / "chat.db"))
    dialect.prepare()
    holder, waiter = (dialect.database(for_writing=True) for _ in range(2))
    statements, is_waiting = [], threading.Event()

    def write():
        with waiter.connection_context():
            waiter.connection().set_trace_callback(statements.append)
            waiter.begin()

    with ThreadPoolExecutor(1) as pool, holder.connection_context():
        holder.begin()
        end = sqlite._transaction_ends[holder.database]
        wait = end.wait
        monkeypatch.setattr(end, "wait", lambda seconds: is_waiting.set() or wait(seconds))
        written = pool.submit(write)
        assert is_waiting.wait(PATIENCE_S)
        getattr(holder, ending)()
        written.result(PATIENCE_S)
    assert statements == ["BEGIN IMMEDIATE"] * 2


@pytest.mark.long
def test_write_lock_is_fair_among_busy_processes(tmp_path: Path) -> None:
    url = f"sqlite:///{tmp_path}/chat.db"
    migrate(dialect_from_url(url))
    connection = sqlite3.connect(tmp_path / "chat.db")
    connection.execute(
        "INSERT INTO conversation"
        " (id, customer, last_seq, customer_read_seq, desk_read_seq, updated_at)"
        " VALUES (1, 'u1', 0, 0, 0, 0)"
    )
    connection.commit()
    connection.close()
    processes = [
        subprocess.Popen(
            [sys.executable, "-c", GREEDY, url],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        for _ in range(3)
    ]
    try:
        for process in processes:
            assert process.stdout is not None
            assert process.stdout.readline() == "ready\n"
        for process in processes:
            assert process.stdin is not None
            process.stdin.write("go\n")
            process.stdin.flush()
        answers = [process.communicate(timeout=PATIENCE_S)[0] for process in processes]
    finally:
        for process in processes:
            process.kill()
            process.wait()
    turns = sorted(map(int, answers))
    # With SQLite's own busy handler, one of them gets only 1% of the commits.
    assert turns[0] > sum(turns) / 20, turns


def test_connect_waits_for_exclusive_lock(tmp_path: Path) -> None:
    """The file is locked while another process recovers the write-ahead log."""
    path = tmp_path / "chat.db"
    dialect = SqliteDialect(str(path))
    dialect.prepare()
    other = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
    other.execute("PRAGMA locking_mode = EXCLUSIVE")
    other.execute("CREATE TABLE held (id INTEGER)")
    released = threading.Timer(0.2, other.close)
    released.start()
    try:
        database = dialect.database(for_writing=True)
        with database.connection_context(), database.atomic():
            assert database.execute_sql("SELECT count(*) FROM held").fetchone() == (0,)
        assert migrate(dialect) != []
    finally:
        released.join()


def test_unused_pages_count_as_free_space(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=1000))
    dialect = dialect_from_url(f"sqlite:///{tmp_path}/chat.db")
    dialect.prepare()
    database = dialect.database(for_writing=True)
    with database.connection_context():
        database.execute_sql("CREATE TABLE t (data BLOB)")
        database.execute_sql("INSERT INTO t VALUES (zeroblob(1000000))")
        assert dialect.free_bytes(database) == 1000
        database.execute_sql("DELETE FROM t")
        free = dialect.free_bytes(database)
        assert free is not None
        assert 1_000_000 < free < 1_010_000


def test_permission_error_names_path_and_accounts() -> None:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        folder = Path(name)
        folder.chmod(0o777)
        dialect = SqliteDialect(str(folder / "chat.db"))
        migrate(dialect)
        assert dialect.path.stat().st_mode & 0o777 == 0o600
        dialect.path.chmod(0o444)
        (folder / "chat.db.migrate").chmod(0o666)
        as_root = os.geteuid() == 0
        try:
            if as_root:
                os.seteuid(65534)
            with pytest.raises(
                StartError, match=r"cannot be written: Permission denied; .*chat\.db belongs to"
            ):
                migrate(dialect)
            if as_root:
                os.seteuid(0)
            folder.chmod(0)
            if as_root:
                os.seteuid(65534)
            with pytest.raises(StartError, match=f"Permission denied; {folder} belongs to"):
                dialect.exists()
        finally:
            if as_root:
                os.seteuid(0)
            folder.chmod(0o700)


def test_full_disk_is_reported_as_cause(tmp_path: Path) -> None:
    """SQLite has already rolled back; a failing second rollback must not hide the cause."""
    database = SqliteDialect(str(tmp_path / "chat.db")).database(for_writing=True)
    with database.connection_context():
        database.execute_sql("CREATE TABLE t (text)")
        database.execute_sql("PRAGMA max_page_count = 3")
        with pytest.raises(peewee.OperationalError, match="full"), database.atomic():
            database.execute_sql("INSERT INTO t VALUES (?)", ("x" * 1_000_000,))


def test_startup_survives_a_log_that_is_deleted_during_the_access_check(tmp_path, monkeypatch):
    """SQLite deletes the log when another starting node closes its last connection."""
    dialect = dialect_from_url(f"sqlite:///{tmp_path}/chat.db")
    dialect.prepare()
    other = sqlite3.connect(tmp_path / "chat.db")
    other.execute("SELECT * FROM sqlite_master")
    check = sqlite.write_problem

    def close_then_check(path):
        if path.name == "chat.db-wal":
            other.close()
        return check(path)

    monkeypatch.setattr(sqlite, "write_problem", close_then_check)
    dialect.prepare()
    assert not (tmp_path / "chat.db-wal").exists()
