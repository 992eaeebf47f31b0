"""`zmqchat daily-backup extract` chooses among real snapshots."""

import contextlib
import os
import shutil
import sqlite3
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.cli.moved_files import damage, wrap_restic
from tests.cli.runner import NODES
from tests.support.backups.cheap_keys import create_cheap_repository
from tests.support.template_database import copy_template
from zmqchat.cli.common import ERROR, SUCCESS
from zmqchat.cli.server import backups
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


def test_an_unreadable_snapshot_needs_an_id_and_stops_no_backup(run, first, monkeypatch):
    assert run(*ONCE).code == SUCCESS
    newest = run("daily-backup", "list").out[:8]
    (file,) = Path("daily/restic/snapshots").glob(f"{newest}*")
    content = damage(file)
    skipped = f"restic skipped the snapshot {newest}"

    for options in ((), ("--snapshot", newest)):
        refused = run(*EXTRACT, "chosen", *options)
        assert refused.code == ERROR
        assert skipped in refused.err[0]
        assert first in refused.err[-1]
    for command in (("daily-backup", "list"), (*EXTRACT, "chosen", "--snapshot", first)):
        result = run(*command)
        assert result.code == SUCCESS
        assert first in result.out
        assert skipped in result.err[0]

    monkeypatch.setattr(backups.ExpiryDates, "is_expired", lambda *_: True)
    for _ in range(3):
        assert "restic check failed" in "".join(run(*ONCE).err)
    listed = run("daily-backup", "list").out
    assert listed.count("not verified") == 2  # last night's was spared
    assert first in listed
    assert run(*EXTRACT, "later", "--snapshot", listed[:8]).code == SUCCESS

    file.write_bytes(content)
    assert run(*EXTRACT, "returned", "--snapshot", newest).code == SUCCESS
    file.unlink()  # as the manual advises
    assert run(*ONCE).code == SUCCESS


def test_only_unreadable_snapshots_are_not_an_empty_repository(run, first):
    damage(*Path("daily/restic/snapshots").glob(f"{first}*"))
    for command in (("daily-backup", "list"), (*EXTRACT, "chosen")):
        result = run(*command)
        assert (result.code, result.out) == (ERROR, "")
        assert "no backup can be read" in result.err[-1]


@pytest.mark.usefixtures("first")
def test_an_outage_does_not_hide_whose_backups_are_off_site(run, monkeypatch, tmp_path):
    shutil.copytree("daily/restic", disk := tmp_path / "disk")
    monkeypatch.setenv("ZMQCHAT_OFFSITE_TARGET", str(disk))
    (file,) = disk.glob("snapshots/*")
    with monkeypatch.context() as patch:
        outage = f"echo could not load snapshot {file.name[:8]}: 503 >&2; echo []; exit"
        script = f'[ "$1 $RESTIC_REPOSITORY" = "snapshots {disk}" ] && {{ {outage}; }}'
        patch.setenv("PATH", wrap_restic(script))
        assert run(*ONCE).code == ERROR
    assert list(disk.glob("snapshots/*")) == [file]
    damage(file)
    run(*ONCE)
    assert len(list(disk.glob("snapshots/*"))) == 2


@pytest.mark.usefixtures("first")
def test_a_snapshot_that_restic_could_not_tag_is_not_called_verified(run, monkeypatch):
    monkeypatch.setenv("PATH", wrap_restic('[ "$1" = tag ] && rm daily/restic/snapshots/$3*'))
    os.utime(stamp := Path("daily", backups.LOCAL_STAMP), (0, 0))
    result = run(*ONCE)
    assert (result.code, result.out, stamp.stat().st_mtime) == (ERROR, "", 0)
    assert "restic skipped the snapshot" in result.err[-1]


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
