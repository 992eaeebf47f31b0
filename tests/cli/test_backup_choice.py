"""`zmqchat daily-backup extract` chooses among real snapshots."""

from __future__ import annotations

import contextlib
import shutil
import sqlite3
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from tests.support.backups.cheap_keys import create_cheap_repository
from tests.support.template_database import copy_template
from zmqchat.cli.common import ERROR, SUCCESS
from zmqchat.cli.server.restic.settings import new_recovery_key
from zmqchat.store.db import backup_trail
from zmqchat.store.db.transactions import open_database

RESTIC = shutil.which("restic")
ONCE, EXTRACT = ("daily-backup", "--once"), ("daily-backup", "extract")
pytestmark = [pytest.mark.long, pytest.mark.skipif(not RESTIC, reason="needs restic")]


@pytest.fixture
def first(run, monkeypatch, tmp_path):
    """The id of a verified snapshot."""
    settings = "daily_backup_folder: daily\nlimits: {free_disk_bytes: 0}\n"
    Path("nodes.yaml").write_text(NODES + settings)
    copy_template(Path("zmqchat.db"))
    Path("daily").mkdir()
    create_cheap_repository(RESTIC, tmp_path / "daily/restic", key := new_recovery_key())
    monkeypatch.setenv("ZMQCHAT_RECOVERY_KEY", key)
    monkeypatch.setenv("RESTIC_PASSWORD", key)
    assert run(*ONCE).code == SUCCESS
    return run("daily-backup", "list").out[:8]


def run_sql(statement):
    with contextlib.closing(sqlite3.connect("zmqchat.db")) as database, database:
        database.execute(statement)


def test_a_clone_is_another_history_but_a_restore_is_not(run, first, monkeypatch):
    run_sql("VACUUM INTO 'clone.db'")
    assert run(*ONCE).code == SUCCESS
    with monkeypatch.context() as patch:
        patch.setenv("ZMQCHAT_DATABASE", "sqlite:///clone.db")
        assert run(*ONCE).code == SUCCESS
    refused = run(*EXTRACT, "old")
    assert refused.code == ERROR
    assert "different copies" in refused.err[0]
    assert "different copies" in "".join(run(*ONCE).err)

    assert run(*EXTRACT, "old", "--snapshot", first).code == SUCCESS
    assert run("restore", "old").code == SUCCESS
    assert run(*ONCE).code == SUCCESS
    assert run(*EXTRACT, "new").code == SUCCESS


def test_an_inconsistent_or_damaged_snapshot_of_0_7_is_skipped(run, first):
    old_packs = set(Path("daily/restic/data").glob("*/*"))
    run_sql("INSERT INTO file_chunk (file_id, number, data) VALUES (7, 0, x'00')")
    assert run(*ONCE).code == ERROR
    listed = run("daily-backup", "list").out
    assert "(inconsistent)" in listed
    untag = [RESTIC, "--no-cache", "--repo=daily/restic", "tag", "--set=zmqchat", listed[:8]]
    subprocess.run(untag, check=True, capture_output=True)
    assert first in run(*EXTRACT, "consistent").out

    for pack in set(Path("daily/restic/data").glob("*/*")) - old_packs:
        pack.chmod(0o600)
        pack.write_bytes(pack.read_bytes()[::-1])
    result = run(*EXTRACT, "intact")
    assert first in result.out, result.err
    assert "restic restore failed" in "".join(result.err)


def test_machines_extend_one_trail_at_the_same_time(server):
    url = server.fresh()
    with open_database(url, may_create=True):
        pass

    def back_up(_):
        with open_database(url) as transactions:
            return [backup_trail.extend(transactions) for _ in range(backup_trail.MAX_MARKS)]

    with ThreadPoolExecutor(2) as pool:
        numbers = [trail.number for trails in pool.map(back_up, range(2)) for trail in trails]
    assert sorted(numbers) == list(range(1, 2 * backup_trail.MAX_MARKS + 1))
