"""The commands on a managed database: while it is read-only, and after a provider's restore."""

import asyncio
import io
import shlex
import shutil
import zipfile
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from tests.store.stores import TempMysql, draft, opened, store_draft
from tests.support.manual import Manual
from zmqchat.cli.common import SUCCESS
from zmqchat.store.db import nodes
from zmqchat.store.db.transactions import open_database
from zmqchat.store.jobs import restore_hold

pytestmark = pytest.mark.long

WARNING = "warning: not recorded in the audit log: "


async def add_messages(db):
    async with opened(db) as store:
        for name in ("ann", "bob"):
            await store_draft(store, draft(name, f"from {name}"))


@pytest.fixture
def db(server, tmp_path):
    db = TempMysql(server)
    settings = f"database: {db.url}\ndaily_backup_folder: daily\nlimits: {{free_disk_bytes: 0}}\n"
    (tmp_path / "nodes.yaml").write_text(NODES + settings)
    asyncio.run(add_messages(db))
    return db


def test_all_data_can_be_saved_from_a_read_only_server(db, run, monkeypatch):
    db.run("SET GLOBAL read_only = 1")
    try:
        results = [
            run("backup", "chat.backup"),
            run("export", "--all", "--output", "all.zip"),
            run("daily-backup", "--once"),
        ]
        if shutil.which("restic"):
            monkeypatch.setenv("ZMQCHAT_RECOVERY_KEY", "5e" * 20)
            results.append(run("daily-backup", "--once"))
    finally:
        db.run("SET GLOBAL read_only = 0")
    for result in results:
        assert result.code == SUCCESS, result
        assert any(line.startswith(WARNING) and "read-only" in line for line in result.err), result
    for file in ("chat.backup", *Path("daily").glob("*.backup")):
        assert "2 messages" in run("verify", str(file)).out
    assert len(list(Path("daily").glob("*.backup"))) == 1
    with zipfile.ZipFile("all.zip") as archive:
        assert b"from bob" in archive.read("messages.jsonl")


def copy_database(db):
    copy = TempMysql(db.server)
    with db.server.connection(copy.name) as connection, connection.cursor() as cursor:
        cursor.execute("SET foreign_key_checks = 0")
        for (table,) in db.run("SHOW TABLES"):
            cursor.execute(db.run(f"SHOW CREATE TABLE `{table}`")[0][1])
            cursor.execute(f"INSERT INTO `{table}` SELECT * FROM {db.name}.`{table}`")
    return copy


def read_state(db):
    with open_database(db.url) as transactions:
        return nodes.database_epoch(transactions), restore_hold.is_held(transactions.database)


@pytest.mark.parametrize("is_in_place", [False, True])
def test_steps_after_a_providers_restore(db, run, monkeypatch, is_in_place):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"a long enough password\n")))
    assert run("user", "add", "eve", "--password-stdin").code == SUCCESS
    old_epoch, _ = read_state(db)
    copy = db if is_in_place else copy_database(db)
    assert run("erase", "--user", "ann", "--yes").code == SUCCESS
    assert run("user", "disable", "eve").code == SUCCESS
    if not is_in_place:
        db.run("UPDATE message SET msg = 'the accident'")

    (block,) = Manual(Path()).blocks("docs/operators/databases.md", "sh")
    backup, restore = map(shlex.split, block.strip().splitlines())
    with monkeypatch.context() as patch:
        patch.setenv(backup[0].partition("=")[0], copy.url)
        assert run(*backup[2:]).code == SUCCESS
    result = run(*restore[1:], "--yes")

    assert result.code == SUCCESS, result
    assert db.run("SELECT msg FROM message") == [("from bob",)]
    assert db.run("SELECT disabled_at > 0 FROM `user` WHERE name = 'eve'") == [(1,)]
    epoch, is_held = read_state(db)
    assert epoch != old_epoch
    assert is_held
