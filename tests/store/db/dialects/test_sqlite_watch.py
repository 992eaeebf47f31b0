"""A store whose SQLite files are replaced, moved or deleted."""

import asyncio
import contextlib
import os
import shutil
import sqlite3
import subprocess
import sys
import tempfile
from pathlib import Path

import peewee
import pytest

from tests.store.stores import TempSqlite, draft, log_in, opened, send, store_draft
from tests.support.client import until
from tests.support.template_database import copy_template
from zmqchat.errors import REPLACED, ErrorCode, StartError, StoreUnavailable
from zmqchat.store.db.dialects import sqlite_watch
from zmqchat.store.db.dialects.sqlite import SqliteDialect
from zmqchat.store.db.dialects.sqlite_rescue import describe_rescue_copies
from zmqchat.store.db.transactions import open_database

SUFFIXES = ("", "-wal", "-shm")
COMMAND = """
import os, shutil, sqlite3, sys
path = sys.argv[1]
os.replace(shutil.copy(path, path + ".new"), path)
sqlite3.connect(path).execute("PRAGMA wal_checkpoint")
"""
WRITING_COMMAND = """
import os, sqlite3, sys
path, older, statement = sys.argv[1:]
connection = sqlite3.connect(path)
connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
connection.close()
os.replace(older, path)
sqlite3.connect(path, isolation_level=None).execute(statement)
"""


@pytest.fixture
def db(tmp_path):
    (tmp_path / "data").mkdir()
    db = TempSqlite(tmp_path / "data")
    copy_template(db.path)
    return db


def replace(file):
    new = file.with_name("new")
    new.write_text("another file")
    new.replace(file)


def move(file):
    file.rename(file.with_name(f"old-{file.name}"))


def list_files(db):
    """Without opening them, which would release the store's locks."""
    statuses = {file.name: file.stat() for file in db.path.parent.glob("chat.db*")}
    return {name: (one.st_ino, one.st_size, one.st_mtime_ns) for name, one in statuses.items()}


async def find_copy(store):
    await until("the rescue ends", lambda: "saved in" in store.check_files(), store.check_files)
    return Path(store.check_files().partition("saved in ")[2].partition(";")[0])


def read_texts(copy):
    with contextlib.closing(sqlite3.connect(copy)) as connection:
        assert connection.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
        return [text for (text,) in connection.execute("SELECT msg FROM message ORDER BY id")]


def delete_messages(transactions):
    with transactions.write():
        transactions.database.execute_sql("DELETE FROM message")


@pytest.mark.parametrize("change", [replace, move, Path.unlink])
@pytest.mark.parametrize("suffixes", [[""], ["-wal"], ["-shm"], SUFFIXES], ids=str)
async def test_data_is_saved_and_the_files_are_left_alone(db, change, suffixes):
    async with opened(db) as store:
        await store_draft(store, draft("ann", "acknowledged"))
        for suffix in suffixes:
            change(Path(f"{db.path}{suffix}"))
        files = list_files(db)

        problem = (await store.problems())["database"]
        assert problem.startswith(f"{db.path}{suffixes[0]} {REPLACED}")
        assert (await send(store, draft("ann", "refused"))).code is ErrorCode.BUSY
        with pytest.raises(StoreUnavailable, match=REPLACED):
            await store.write(delete_messages)
        with pytest.raises(StoreUnavailable):
            await log_in(store, "ann", "session")
        copy = await find_copy(store)

    assert list_files(db) == files
    assert list(db.path.parent.glob("rescued-*")) == [copy]
    assert copy.stat().st_mode & 0o777 == 0o600
    assert read_texts(copy) == ["acknowledged"]
    (description,) = describe_rescue_copies(db.path)
    assert str(copy) in description


async def test_commit_is_checked_before_its_acknowledgement(db):
    async with opened(db) as store:
        await store_draft(store, draft("ann", "acknowledged"))
        store._writer._clock = lambda _: db.path.unlink() or 1  # inside the transaction
        outcomes = []
        store.append(draft("ann", "in doubt", client_id="a"), outcomes.append)
        assert read_texts(await find_copy(store)) == ["acknowledged", "in doubt"]
        assert not outcomes  # neither acknowledged nor refused
        assert store.counts.stored == 1
    assert [(one.code, one.client_id) for one in outcomes] == [(ErrorCode.BUSY, "a")]


async def test_other_writes_are_checked_too(db):
    def write(transactions):
        with transactions.write():
            db.path.unlink()

    async with opened(db) as store:
        with pytest.raises(StoreUnavailable, match=REPLACED):
            await store.write(write)


async def test_change_just_before_the_stop_is_noticed(db):
    async with opened(db) as store:
        await store_draft(store, draft("ann", "acknowledged"))
        replace(Path(f"{db.path}-wal"))
        files = list_files(db)
    assert list_files(db) == files
    assert read_texts(await find_copy(store)) == ["acknowledged"]


@pytest.mark.parametrize("is_checkpointed", [False, True])
async def test_rescue_after_a_command_has_opened_the_new_file(db, is_checkpointed):
    """The command moves the old log into the new file, and marks it as done for the store too."""
    sent = [str(number) * 5000 for number in range(6)]
    async with opened(db) as store:
        for text in sent:
            await store_draft(store, draft("ann", text))
            if is_checkpointed and text == sent[3]:
                db.run("PRAGMA wal_checkpoint")
        await asyncio.to_thread(subprocess.check_call, [sys.executable, "-c", COMMAND, db.path])
    assert read_texts(await find_copy(store)) == sent


@pytest.mark.parametrize(
    "statement",
    [
        "INSERT INTO setting (key, value) VALUES ('k', hex(randomblob(4000)))",
        "PRAGMA user_version = 1",
    ],
    ids=["row", "header"],
)
async def test_raw_files_are_saved_after_a_write_to_the_new_file(db, tmp_path, statement):
    older = shutil.copy(db.path, tmp_path / "older")
    sent = [str(number) * 2000 for number in range(30)]
    async with opened(db) as store:
        for text in sent:
            await store_draft(store, draft("ann", text))
        command = [sys.executable, "-c", WRITING_COMMAND, db.path, older, statement]
        await asyncio.to_thread(subprocess.check_call, command)
        copy = await find_copy(store)
        assert "an incomplete copy was saved" in store.check_files()
    files = sorted(db.path.parent.glob("rescued-*"))
    assert files == [copy, copy.with_suffix(".wal")]
    assert all(file.stat().st_size and file.stat().st_mode & 0o777 == 0o600 for file in files)
    assert read_texts(copy) == sent


async def test_copy_is_checked_before_it_counts_as_saved(db):
    async with opened(db) as store:
        await store_draft(store, draft("ann", "acknowledged"))
        with contextlib.closing(sqlite3.connect(db.path, isolation_level=None)) as connection:
            connection.execute("CREATE TABLE damaged (number CHECK (number > 0))")
            connection.execute("PRAGMA ignore_check_constraints = ON")
            connection.execute("INSERT INTO damaged VALUES (0)")
        db.path.unlink()
        assert (await find_copy(store)).name.endswith(".incomplete.db")


async def test_no_connection_is_opened(db):
    async with opened(db) as store:
        db.path.unlink()
        with pytest.raises(peewee.OperationalError, match=REPLACED):
            store.transactions.reader.connect()
        assert not db.path.exists()
        copy_template(db.path)
        with pytest.raises(StartError, match=REPLACED), open_database(db.url):  # as for an erasure
            pass


async def test_rescue_without_the_folder(db, tmp_path, monkeypatch):
    temporary = tmp_path / "tmp"
    monkeypatch.setattr(tempfile, "tempdir", str(temporary))
    monkeypatch.setattr(sqlite_watch, "RESCUE_RETRY_S", 0.01)
    async with opened(db) as store:
        await store_draft(store, draft("ann", "acknowledged"))
        shutil.rmtree(db.path.parent)
        await until("it fails", lambda: "cannot save" in store.check_files(), store.check_files)
        temporary.mkdir()
        copy = await find_copy(store)
    assert list(temporary.iterdir()) == [copy]
    assert read_texts(copy) == ["acknowledged"]


@pytest.mark.parametrize("is_folder", [False, True], ids=["file", "folder"])
async def test_link_counts_only_if_it_leads_elsewhere(db, tmp_path, is_folder):
    link, linked = tmp_path / "chat.db", TempSqlite(tmp_path)
    target = db.path
    if is_folder:
        link, linked, target = tmp_path / "link", TempSqlite(tmp_path / "link"), db.path.parent

    def point_at(path):
        (tmp_path / "new").symlink_to(path)
        (tmp_path / "new").replace(link)

    point_at(target)
    async with opened(linked) as store:
        point_at(target)
        await store_draft(store, draft("ann", "acknowledged"))
        point_at(tmp_path)
        assert read_texts(await find_copy(store)) == ["acknowledged"]


async def test_checkpoints_and_other_stores_raise_no_alarm(db):
    async with opened(db) as store:
        for mode in ("PASSIVE", "RESTART", "TRUNCATE"):
            await store_draft(store, draft("ann", mode))
            db.run(f"PRAGMA wal_checkpoint({mode})")
        async with opened(db, "n2") as other:
            await store_draft(other, draft("bob", "hello"))
        db.path.chmod(0o640)
        await store_draft(store, draft("ann", "acknowledged"))
    assert set(list_files(db)) == {"chat.db", "chat.db.migrate"}  # all is in the one file
    assert not describe_rescue_copies(db.path)


async def test_log_is_held_without_other_connections(db):
    async with opened(db) as store:
        await asyncio.to_thread(store._write_connections.close)
        await asyncio.to_thread(store._threads.connections.close)
        db.run("SELECT * FROM message")  # otherwise the last connection
        assert not store.check_files()


def test_failed_stat_is_no_verdict(db, monkeypatch):
    def fail(_):
        raise PermissionError

    with contextlib.closing(SqliteDialect(str(db.path)).watch_files()) as watch:
        with monkeypatch.context() as patch:
            patch.setattr(os, "stat", fail)
            problem = watch.check()
        assert not problem
