"""`backup`, `verify` and `restore`: pipes, plain files, inconsistencies and the secret."""

import asyncio
import contextlib
import re
import shutil
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from tests.store.messages.uploading import upload, with_file
from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.support.processes import ZMQCHAT
from tests.support.template_database import copy_template
from zmqchat.cli.common import ERROR, SUCCESS, USAGE
from zmqchat.features.backup.inconsistencies import EFFECTS
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store.db import nodes, secret_fingerprints
from zmqchat.store.db.transactions import open_database

OLD, NEW = "a" * 64, "b" * 64
TEXTS = "SELECT msg FROM message ORDER BY seq"
EPOCH = "SELECT value FROM setting WHERE key LIKE '%epoch'"


@pytest.fixture
def chat(tmp_path):
    db = TempSqlite(tmp_path)
    copy_template(db.path)
    (tmp_path / "nodes.yaml").write_text(f"{NODES}database: {db.url}\n")

    async def fill():
        async with opened(db) as store:
            for text in ("one", "two"):
                await store_draft(store, draft("u1", text))
            file = await upload(store, "u1", chunks=2)
            await store_draft(store, with_file(draft("u1", "three"), file))

    asyncio.run(fill())
    return db


@pytest.mark.long
@pytest.mark.usefixtures("chat")
def test_backup_to_stdout(run, monkeypatch):
    piped = subprocess.run([*ZMQCHAT, "backup", "-"], capture_output=True, check=True)
    assert b"3 messages" in piped.stderr
    Path("piped").write_bytes(piped.stdout)
    assert "complete and intact" in run("verify", "piped").out
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    assert run("backup", "-").code == USAGE
    assert not Path("-").exists()


@pytest.mark.parametrize("place", [None, 0, 20, 100, -100])
def test_damage_in_a_write_ahead_log_is_reported(run, chat, place):
    (folder := Path("copy")).mkdir()
    with contextlib.closing(sqlite3.connect(chat.path, isolation_level=None)) as connection:
        for count in (9, 2):  # the log's end is left over from the first round
            connection.execute(f"PRAGMA wal_checkpoint({'TRUNCATE' if count == 9 else 'RESTART'})")
            for number in range(count):
                connection.execute(f"UPDATE message SET msg = '{number}' WHERE seq = 1")
        for name in ("chat.db", "chat.db-wal"):
            shutil.copy(name, folder)
    content = bytearray((folder / "chat.db-wal").read_bytes())
    if place is not None:
        content[place] ^= 1
    (folder / "chat.db-wal").write_bytes(content)
    for command in (("verify", "copy/chat.db"), ("restore", "copy/chat.db", "--yes")):
        assert ("-wal is damaged" in "".join(run(*command).err)) == (place in (0, 20, 100))


@pytest.mark.parametrize("has_wal", [False, True])
def test_plain_file_is_restored_with_a_hold_and_stays_unchanged(run, chat, has_wal):
    (folder := Path("other tool?")).mkdir()
    chat.run("REPLACE INTO setting (key, value) VALUES ('database_epoch', 'old')")
    with contextlib.closing(sqlite3.connect(chat.path, isolation_level=None)) as connection:
        connection.execute("UPDATE message SET msg = 'newest' WHERE seq = 1")
        for name in ("chat.db", "chat.db-wal")[: 1 + has_wal]:
            shutil.copy(name, folder)
    before = {file: file.read_bytes() for file in folder.iterdir()}
    chat.path.unlink()
    assert "no checksums" in run("verify", f"{folder}/chat.db").out
    result = run("restore", f"{folder}/chat.db")
    assert (result.code, "-wal is missing" in "".join(result.err)) == (SUCCESS, not has_wal)
    assert chat.run(TEXTS)[0] == ("newest" if has_wal else "one",)
    assert ("old",) not in chat.run(EPOCH)
    assert "restore confirmed" in run("confirm-restore").out
    assert {file: file.read_bytes() for file in folder.iterdir()} == before
    assert not list(Path().glob("zmqchat-*"))


def test_a_doubted_date_is_reported_until_it_is_confirmed(run, chat, monkeypatch):
    monkeypatch.setenv("ZMQCHAT_SECRET", "0123456789abcdef" * 4)
    chat.run("REPLACE INTO setting (key, value) VALUES ('believed_date', '[0,[]]')")
    today = re.search(r"note: date: .*zmqchat confirm-date ([\d-]+)", run("status").out)[1]
    assert f"the database's clock shows {today[:2]}" in "".join(
        run("confirm-date", "2001-01-01").err
    )
    assert "confirm-date" in run("status").out
    assert run("confirm-date", today).code == SUCCESS
    assert "confirm-date" not in run("status").out


def test_unusable_files_are_refused_whatever_is_accepted(run, chat):
    run("backup", "unfinished")
    Path("changed").write_bytes(Path("unfinished").read_bytes().replace(b"three", b"threw"))
    Path("cut").write_bytes(chat.path.read_bytes()[:-10])
    Path("half").write_bytes(chat.path.read_bytes()[: 4096 * 100])
    Path("empty").touch()
    for name, sql in (("foreign", "CREATE TABLE t (x)"), ("unfinished", "DELETE FROM backup")):
        with contextlib.closing(sqlite3.connect(name, isolation_level=None)) as connection:
            connection.execute(sql)
    before = chat.path.read_bytes()
    for name in ("changed", "cut", "half", "empty", "foreign", "unfinished", "chat.db", "none"):
        result = run("restore", name, "--yes", *(f"--accept={kind}" for kind in EFFECTS))
        assert result.code == ERROR, name
        assert result.err[-1].startswith(f"zmqchat: {name}")
    assert chat.path.read_bytes() == before


def test_file_that_is_being_written_is_refused(run, chat, monkeypatch):
    shutil.copy(chat.path, "live")
    monkeypatch.setattr(shutil, "copyfileobj", lambda *_: Path("live-wal").write_text("a commit"))
    assert "changed while it was read" in run("restore", "live", "--yes").err[0]


@pytest.mark.parametrize(
    ("kind", "sql"),
    [
        ("missing-messages", "DELETE FROM message WHERE seq = 2"),
        ("missing-messages", "UPDATE conversation SET last_seq = 2"),
        ("orphaned-rows", "DELETE FROM file"),
    ],
)
def test_inconsistency_is_accepted_only_by_its_name(run, chat, kind, sql):
    chat.run(sql)
    texts = chat.run(TEXTS)
    run("backup", "first")
    verified = run("verify", "first")
    assert (verified.code, f"--accept {kind}" in verified.out) == (ERROR, True)
    refused = run("restore", "first", "--yes", *(f"--accept={k}" for k in EFFECTS if k != kind))
    assert (refused.code, f"--accept {kind}" in refused.err[1]) == (ERROR, True)
    assert run("restore", "first", "--yes", "--accept", kind).code == SUCCESS
    assert chat.run(TEXTS) == texts
    assert f"accepted {kind}" in run("audit").out
    run("backup", "second")
    assert run("verify", "second").code == SUCCESS
    chat.run("DELETE FROM message WHERE seq = 3")
    assert "messages are missing" in run("verify", "chat.db").out


@pytest.mark.parametrize("kept", [0, 1])
def test_missing_content_is_only_a_warning(run, chat, kept):
    """Release 0.4 verified and restored such a backup."""
    chat.run(f"DELETE FROM file_chunk WHERE number >= {kept}")
    texts = chat.run(TEXTS)
    run("backup", "file")
    for result in (run("verify", "file"), run("restore", "file", "--yes")):
        assert (result.code, "content is missing" in "".join(result.err)) == (SUCCESS, True)
    assert chat.run("SELECT COUNT(*) FROM file") == [(1,)]
    assert run("restore", "file", "--yes", "--accept=missing-content").code == SUCCESS
    assert (chat.run("SELECT COUNT(*) FROM file"), chat.run(TEXTS)) == ([(0,)], texts)
    assert "accepted missing-content" in run("audit").out


@pytest.mark.parametrize(("number", "remaining"), [(-1, 0), (0, 1)])
def test_original_is_deleted_only_if_it_needs_a_lost_file(run, chat, number, remaining):
    chat.run(
        "INSERT INTO incoming_mail (key, mailbox, customer, seq, last_seq, address, at, envelope,"
        " body, folded) VALUES ('', '', 'u1', 2, 3, '', 0, '', '', '')"
    )
    chat.run(f"INSERT INTO mail_chunk (mail_id, number, data) VALUES (1, {number}, X'00')")
    chat.run("DELETE FROM file_chunk")
    run("backup", "file")
    assert run("restore", "file", "--yes", "--accept=missing-content").code == SUCCESS
    assert chat.run("SELECT COUNT(*) FROM mail_chunk") == [(remaining,)]


@pytest.mark.parametrize(
    ("made_with", "secret", "previous", "warning"),
    [
        (OLD, OLD, "", ""),
        (OLD, NEW, OLD, ""),
        ("", "", "", ""),
        (OLD, NEW, "", "ZMQCHAT_SECRET differs"),
        (OLD, "", "", "ZMQCHAT_SECRET is not set"),
        ("", NEW, "", "made without ZMQCHAT_SECRET"),
    ],
)
def test_wrong_secret_is_a_warning(run, chat, monkeypatch, made_with, secret, previous, warning):
    with open_database(chat.url) as transactions:
        cipher = SecretCipher(made_with.encode() or nodes.cluster_secret(transactions))
        secret_fingerprints.adopt(transactions, cipher.fingerprints)
    run("backup", "file")
    monkeypatch.setenv("ZMQCHAT_SECRET", secret)
    monkeypatch.setenv("ZMQCHAT_PREVIOUS_SECRET", previous)
    result = run("restore", "file", "--yes")
    assert (result.code, len(result.err)) == (SUCCESS, bool(warning))
    assert warning in "".join(result.err)
