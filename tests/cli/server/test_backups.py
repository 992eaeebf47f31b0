"""`zmqchat server backup` with backup files, and the input of the commands for restic."""

import contextlib
import os
import shutil
import sqlite3
import time
import types
from pathlib import Path

import pytest
from click.testing import CliRunner

from tests.cli.runner import NODES
from tests.support.template_database import copy_template
from zmqchat.cli.server.backup_commands import server_backup
from zmqchat.cli.server.backups import ExpiryDates
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.restic.settings import new_recovery_key, parse_recovery_key
from zmqchat.cli.server.restic.setup import plan_room
from zmqchat.cli.server.restic.targets import BackupTarget
from zmqchat.errors import StartError
from zmqchat.features.backup.backup import save
from zmqchat.features.backup.source_file import working_copy
from zmqchat.store.db import backup_health, believed_date, health
from zmqchat.store.db.backup_identity import ID_FILE
from zmqchat.store.db.transactions import open_database

EXPIRED = {
    "2020-01-01-030000.backup": 30,
    "2020-01-02-030000-before-upgrade.backup": 29,
    "2020-01-05-030000-damaged.backup": 26,
    "2020-01-06-030000.backup.part": 25,
    "2020-01-07-030000.backup.unverified": 24,
    "2020-01-09-030000-damaged.backup.unverified": 22,
}
RETAINED = {
    "mine.backup": 400,
    "2020-01-03-030000.backup": 28,
    "2020-01-04-030000.backup": 27,
    "2020-01-08-030000.backup.unverified": 23,  # the newest sound one
    "2020-01-18-030000-damaged.backup": 13,
}


def configure(layout: ServerLayout, reserve: int) -> None:
    limits = f"limits: {{free_disk_bytes: {reserve}}}"
    layout.config.write_text(f"{NODES}database: {layout.database_url}\n{limits}\n")


@pytest.fixture
def folder(layout: ServerLayout) -> Path:
    configure(layout, 0)
    copy_template(layout.data / "zmqchat.db")
    save(layout.database_url, layout.data / "good")
    layout.backups.mkdir(parents=True)
    for name, days in (EXPIRED | RETAINED).items():
        file = shutil.copy(layout.data / "good", layout.backups / name)
        if "damaged" in name:
            os.truncate(file, 10_000)
        os.utime(file, (0, time.time() - days * 24 * 3600))
    return layout.backups


def list_names(folder: Path) -> set[str]:
    return {file.name for file in folder.iterdir()} - {ID_FILE}


def test_backup_replaces_the_expired_ones_and_an_interrupted_one(layout, folder):
    (folder / "staging").mkdir()
    (folder / "staging/zmqchat.backup").touch()
    assert "complete and intact" in CliRunner().invoke(server_backup, obj=layout).output
    (new,) = list_names(folder) ^ set(RETAINED)
    assert new.endswith(".backup")


def test_backup_without_room_still_prunes_and_spares_the_newest_good_ones(layout, folder):
    configure(layout, 10**15)
    assert "no room" in str(CliRunner().invoke(server_backup, obj=layout).exception)
    assert list_names(folder) == set(RETAINED)
    with open_database(layout.database_url) as transactions:
        records = health.read(transactions.database)
    assert "no room" in str(records[backup_health.LOCAL, health.Stage.DELIVERY])


def test_backup_without_a_database_cannot_check_the_date_and_deletes_nothing(layout, folder):
    shutil.rmtree(layout.data)
    assert isinstance(CliRunner().invoke(server_backup, obj=layout).exception, StartError)
    assert list_names(folder) == {*EXPIRED, *RETAINED}


def test_backups_expire_by_the_believed_date(layout, folder):
    with open_database(layout.database_url) as transactions, transactions.write() as now_ms:
        believed_date.accept(transactions.database, now_ms - 1000 * 86_400_000)
    assert "zmqchat confirm-date" in CliRunner().invoke(server_backup, obj=layout).output
    assert list_names(folder) > {*EXPIRED, *RETAINED}


@pytest.mark.parametrize(
    ("days", "clock_day", "first_kept"),
    [
        (range(27), 26, 12),  # as if a node were running
        (range(0, 140, 7), 133, 42),  # weekly backups
        ([*range(-14, 1), 10], 10, -12),  # a boot ten days ahead
        ([*range(-14, 1), *(1000 + hour / 24 for hour in range(20))], 1001, -12),
        ([-3, -2, -1, 0, *range(1000, 1009)], 1009, -3),
    ],
)
def test_newer_backups_expire_old_ones_while_the_believed_date_stands(days, clock_day, first_kept):
    clock_s = clock_day * 86_400
    dates = ExpiryDates(0, clock_s, clock_s).advance(day * 86_400 for day in days)
    expired = dates.select_expired(days[::-1], lambda day: day * 86_400, lambda past: past[2:])
    assert sorted(expired) == [day for day in days if day < first_kept]


def test_backups_expire_while_no_node_runs(layout, folder):
    with open_database(layout.database_url) as transactions, transactions.write() as now_ms:
        believed_date.accept(transactions.database, now_ms - 1000 * 86_400_000)
    for days in range(14):
        file = shutil.copy(layout.data / "good", folder / f"2020-02-{days + 1:02}-030000.backup")
        os.utime(file, (0, time.time() - days * 86_400))
    CliRunner().invoke(server_backup, obj=layout)
    assert {name for name in list_names(folder) if "2020-01" in name} == {
        "2020-01-18-030000-damaged.backup"
    }


def test_a_fast_clock_of_the_backup_machine_deletes_nothing_early(layout, folder, monkeypatch):
    fast = types.SimpleNamespace(time=lambda: time.time() + 1000 * 86_400)
    monkeypatch.setattr("zmqchat.cli.server.backup_run.time", fast)
    CliRunner().invoke(server_backup, obj=layout)
    assert list_names(folder) > set(RETAINED)
    assert not list_names(folder) & set(EXPIRED)


@pytest.mark.parametrize(
    ("days", "expired"),
    [
        ([900, 899, -20, -21, -22], [-22, 900, 899]),
        ([900, 899, -20, -21], []),  # today's clock may be the wrong one
        ([5, -1, -2, -22], [-22]),
    ],
)
def test_backups_from_the_future_take_no_real_ones_place(days, expired):
    dates = ExpiryDates(0, 0)
    assert dates.select_expired(days, lambda day: day * 86_400, lambda past: past[2:]) == expired


def test_copy_of_an_inconsistent_database_is_retained_but_does_not_count(layout, folder):
    with contextlib.closing(sqlite3.connect(layout.data / "zmqchat.db")) as database, database:
        database.execute("INSERT INTO file_chunk (file_id, number, data) VALUES (7, 0, x'00')")
    assert "--accept orphaned-rows" in str(CliRunner().invoke(server_backup, obj=layout).exception)
    (new,) = list_names(folder) ^ set(RETAINED)
    assert new.endswith(".unverified")


def test_restore_deletes_the_copy_of_a_killed_one_but_not_of_a_running_one(layout):
    copy_template(file := layout.data / "good")
    with working_copy(file, layout.data) as first, working_copy(file, layout.data):
        assert first.exists()
    first.parent.mkdir()
    first.touch()
    with working_copy(file, layout.data):
        assert not first.parent.exists()


def test_switch_makes_room_only_if_needed_and_spares_the_newest_good_ones(layout, folder):
    assert not list(plan_room(layout))
    configure(layout, 10**15)
    for change in list(plan_room(layout)):
        change.apply()
    assert list_names(folder) == {*RETAINED, "2020-01-06-030000.backup.part"}


@pytest.mark.parametrize(
    "address",
    ["", "backups", "/a b", "/" + "a" * 500, "s3:https://s3.example", "sftp:host.example:chat"],
)
def test_invalid_target_is_refused(address):
    with pytest.raises(ValueError, match="expected a target"):
        BackupTarget(address, "id", "secret")


@pytest.mark.parametrize("credentials", [("", ""), ("id", ""), ("", "secret"), (" ", " ")])
def test_s3_target_cannot_exist_without_credentials(credentials):
    with pytest.raises(ValueError, match="needs an access key"):
        BackupTarget("s3:https://s3.example/shop", *credentials)


def test_recovery_key_may_be_typed_loosely():
    key = new_recovery_key()
    assert parse_recovery_key(key.upper().replace("-", " ")) == key
    with pytest.raises(StartError, match="8 groups"):
        parse_recovery_key(key[1:])
