"""`zmqchat db`, and commands whose database fails."""

import contextlib
import json
import shutil
import signal
import sqlite3
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.cli.runner import NODES, CommandResult, Run
from tests.store.stores import TempMysql, TempSqlite
from tests.support.databases import Server
from zmqchat.cli import privacy, progress
from zmqchat.cli.common import ERROR, SUCCESS
from zmqchat.store.db import migrate
from zmqchat.store.db.dialects import dialect_from_url, mysql

PENDING = "missing or outdated; run zmqchat db migrate"


def test_db_status_fails_until_migrated(run: Run, tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    file = tmp_path / "zmqchat.db"
    assert run("db", "status") == CommandResult(ERROR, f"{file}: schema {PENDING}\n", [])
    assert not file.exists()
    migrated = run("db", "migrate")
    assert migrated.code == SUCCESS
    assert migrated.out.startswith(f"{file}: ran 0001_chat, ")
    source = f"configuration: {tmp_path}/nodes.yaml"
    assert migrated.err == [f"note: created a new database, {file} ({source})"]
    assert run("db", "migrate") == CommandResult(SUCCESS, f"{file}: schema is current\n", [])
    whole = f"{file}: schema current, 0 nodes, 0 conversations, 0 messages\n"
    status = run("db", "status")
    assert (status.code, status.err) == (SUCCESS, [])
    assert status.out.startswith(f"{whole}         0.0 MB  files")
    printed = json.loads(run("db", "status", "--json").out)
    space = printed.pop("space")
    assert space.pop("room") > 0
    assert sum(space.values()) == file.stat().st_size
    assert printed == {
        "database": str(file),
        "schema": "current",
        "rows": {"nodes": 0, "conversations": 0, "messages": 0},
        "warnings": [],
        "full_disk": "",
    }


def test_db_status_reports_full_disk(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    run("db", "migrate")
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=200_000))
    status = run("db", "status")
    assert status.code == ERROR
    assert status.out.splitlines()[-1] == "error: the disk is full: 0.2 MB free"
    assert "the disk is full" in run("doctor").out
    (tmp_path / "zmqchat.db").write_text("no database" * 100)
    assert run("db", "status").err[0].endswith("; the disk is full: 0.2 MB free")


@pytest.mark.long
def test_db_compact_shrinks_file_after_purge(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A purge alone leaves the space for new messages."""
    monkeypatch.setattr(privacy, "COMPACT_HINT_BYTES", 1)
    place = TempSqlite(tmp_path)
    (tmp_path / "nodes.yaml").write_text(f"database: {place.url}\n{NODES}")
    assert "does not exist yet" in run("db", "compact").err[0]
    run("db", "migrate")
    empty = place.path.stat().st_size
    place.fill(conversations=10, messages=10_000)
    size = place.path.stat().st_size
    assert run("purge", "--files-only", "--older-than", "1d", "--yes").out.startswith(
        "deleted nothing"
    )
    purged = run("purge", "--older-than", "1d", "--yes")
    assert purged.out.startswith("deleted 10,000 messages")
    assert "zmqchat db compact" in purged.out
    with contextlib.closing(sqlite3.connect(place.path)) as connection:
        connection.execute("SELECT * FROM node").fetchall()
        assert "is in use" in run("db", "compact").err[0]
        shrunk = run("db", "deduplicate")
        assert (shrunk.code, "checked 0 e-mail originals" in shrunk.out) == (SUCCESS, True)
    assert place.path.stat().st_size >= size
    compacted = run("db", "compact")
    assert (compacted.code, compacted.err) == (SUCCESS, [])
    assert ": reclaimed " in compacted.out
    assert place.path.stat().st_size - empty < (size - empty) / 10
    assert "10 conversations, 0 messages" in run("db", "status").out
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=1000))
    assert "0 MB free" in run("db", "compact").err[0]


def test_long_command_reports_progress(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(progress, "LOG_INTERVAL_S", 0)
    monkeypatch.setattr(progress, "TERMINAL_INTERVAL_S", 0)
    for is_terminal, expected in (
        (False, "1 row\n2 rows\n"),
        (True, "\r\x1b[K1 row\r\x1b[K2 rows\r\x1b[K"),
    ):
        monkeypatch.setattr(sys.stderr, "isatty", lambda is_terminal=is_terminal: is_terminal)
        with progress.Progress() as report:
            report("1 row")
            report("2 rows")
        assert capsys.readouterr().err == expected


def migrate_as_release_after_next(url: str, scripts: Path) -> None:
    shutil.copytree(migrate.SCRIPTS, scripts)
    (scripts / "9999_later.py").write_text("def up(migrator, db): pass")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(migrate, "PREVIOUS_LEVEL", migrate.RELEASE_LEVEL + 1)
        migrate.migrate(dialect_from_url(url), scripts)


def test_newer_schema_is_reported_and_not_migrated(run: Run, tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    migrate_as_release_after_next(f"sqlite:///{tmp_path}/zmqchat.db", tmp_path / "scripts")
    assert run("db", "status") == CommandResult(ERROR, f"{tmp_path}/zmqchat.db: schema newer\n", [])
    refused = run("db", "migrate")
    assert refused.code == ERROR
    assert "a newer zmqchat has changed its tables (9999_later)" in refused.err[0]


def test_restore_replaces_a_newer_schema(run: Run, tmp_path: Path, db) -> None:
    """That is the way back by more than one release."""
    (tmp_path / "nodes.yaml").write_text(f"database: {db.url}\n{NODES}")
    run("db", "migrate")
    assert run("backup", "before.backup").code == SUCCESS
    migrate_as_release_after_next(db.url, tmp_path / "scripts")
    assert "schema newer" in run("db", "status").out
    restored = run("restore", "--yes", "before.backup")
    assert restored.code == SUCCESS, restored.err
    assert "schema current" in run("db", "status").out


def test_db_commands_on_database_server(
    run: Run, tmp_path: Path, server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    url = server.fresh()
    (tmp_path / "nodes.yaml").write_text(f"database: {url}\n{NODES}")
    assert run("db", "status") == CommandResult(ERROR, f"{url}: schema {PENDING}\n", [])
    assert run("db", "migrate").out.startswith(f"{url}: ran 0001_chat, ")
    whole = f"{url}: schema current, 0 nodes, 0 conversations, 0 messages\n"
    status = run("db", "status")
    assert (status.code, status.err) == (SUCCESS, [])
    assert status.out.startswith(f"{whole}         0.0 MB  files")
    monkeypatch.setenv("ZMQCHAT_DB_PASSWORD", "geheim")
    for command in ("status", "migrate"):
        answer = run("db", command)
        assert (answer.code, len(answer.err)) == (ERROR, 1)
        assert "Access denied" in answer.err[0]
        assert "geheim" not in answer.err[0]


@pytest.mark.parametrize(
    "command",
    [
        ("status",),
        ("doctor",),
        ("db", "status"),
        ("db", "migrate"),
        ("user", "list"),
        ("backup", "copy.db"),
    ],
)
def test_commands_time_out_when_database_server_hangs(
    run: Run,
    tmp_path: Path,
    server: Server,
    monkeypatch: pytest.MonkeyPatch,
    command: tuple[str, ...],
) -> None:
    monkeypatch.setattr(mysql, "RESPONSE_TIMEOUT_S", 0.1)
    url = server.fresh()
    (tmp_path / "nodes.yaml").write_text(f"database: {url}\n{NODES}")
    server.send(signal.SIGSTOP)
    try:
        answer = run(*command)
    finally:
        server.send(signal.SIGCONT)
    assert answer.code == ERROR
    said = "\n".join((answer.out, *answer.err))
    assert f"{url}: Lost connection to MySQL server" in said
    assert not (tmp_path / "copy.db").exists()


@pytest.mark.parametrize("content", ["no database", None])
def test_db_status_reports_invalid_file(run: Run, tmp_path: Path, content: str | None) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    file = tmp_path / "zmqchat.db"
    file.mkdir() if content is None else file.write_text(content * 100)
    answer = run("db", "status")
    assert (answer.code, answer.out, len(answer.err)) == (ERROR, "", 1)
    assert str(file) in answer.err[0]


def test_db_compact_shrinks_tables_on_database_server(
    run: Run, tmp_path: Path, server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    place = TempMysql(server)
    (tmp_path / "nodes.yaml").write_text(f"database: {place.url}\n{NODES}")
    assert "cannot compact file_chunk" in run("db", "compact").err[0]
    run("db", "migrate")
    columns = "id, `key`, conversation, uploader, name, type, created_at"
    place.run(f"INSERT INTO file ({columns}) VALUES (1, 'k', 'ann', 'ann', '', '', 1)")
    chunks = ", ".join(f"(1, {number}, REPEAT('x', 250000))" for number in range(40))
    place.run(f"INSERT INTO file_chunk (file_id, number, data) VALUES {chunks}")
    place.run("DELETE FROM file_chunk WHERE number > 0")
    (table,) = server.folder.glob(f"**/{place.name}/file_chunk.ibd")
    size = table.stat().st_size
    node = dialect_from_url(place.url).database(for_writing=True)
    with node.connection_context(), monkeypatch.context() as patch:
        patch.setattr(mysql, "DISCONNECT_TIMEOUT_S", 0)
        assert "stop all nodes" in run("db", "compact").err[0]
    compacted = run("db", "compact")
    assert (compacted.code, compacted.err) == (SUCCESS, [])
    assert "reclaimed 0.0 MB" not in compacted.out
    assert table.stat().st_size < size / 10
    assert place.run("SELECT LENGTH(data) FROM file_chunk") == [(250_000,)]
