"""`zmqchat daily-backup`, and what it does when the database has vanished."""

import calendar
import io
import os
import shutil
import tempfile
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.cli.runner import NODES
from tests.store.stores import TempMysql
from tests.support.backups.targets import GARAGE, NSS_WRAPPER, SSHD, s3_bucket, sftp_server
from tests.support.processes import ZMQCHAT, Process
from tests.support.template_database import copy_template
from zmqchat.cli import daily_backup
from zmqchat.cli.common import ERROR, SUCCESS, load_config
from zmqchat.cli.daily_backup import check_database, is_due
from zmqchat.store.db import backup_health, backup_identity, key_values, migrate
from zmqchat.store.db.backup_identity import ID_FILE
from zmqchat.store.db.transactions import open_database

KEY, TARGET = "ZMQCHAT_RECOVERY_KEY", "ZMQCHAT_OFFSITE_TARGET"
RESTIC = shutil.which("restic")
ONCE = ("daily-backup", "--once")
SETTINGS = f"{NODES}daily_backup_folder: daily\nlimits: {{free_disk_bytes: 0}}\n"


@pytest.fixture
def expired(run) -> list[Path]:
    """Three old backups of the database, oldest first."""
    Path("nodes.yaml").write_text(SETTINGS)
    copy_template(Path("zmqchat.db"))
    assert run(*ONCE).code == SUCCESS
    (first,) = list_backups()
    for day in (1, 2, 3):
        os.utime(shutil.copy(first, f"daily/1970-01-0{day}-030000-daily.backup"), (0, day))
    first.unlink()
    return list_backups()


def list_backups() -> list[Path]:
    return sorted(Path("daily").glob("*.backup"))


def lose_database() -> None:
    for file in Path().glob("zmqchat.db*"):
        file.unlink()
    copy_template(Path("zmqchat.db"))


def test_only_its_own_files_expire(run, expired):
    own = Path(shutil.copy(expired[0], "daily/1970-01-01-000000.backup"))
    os.utime(own, (0, 0))
    assert run(*ONCE).code == SUCCESS
    *old, new = list_backups()
    assert old == [own, *expired[1:]]
    assert run("verify", str(new)).code == SUCCESS


@pytest.mark.parametrize("has_id_file", [True, False])
def test_successor_displaces_nothing_until_it_is_confirmed(run, expired, has_id_file):
    if not has_id_file:
        Path("daily", ID_FILE).unlink()
    lose_database()
    assert run(*ONCE).code == ERROR
    assert list_backups() == expired
    assert "has vanished" in run("doctor").out

    assert run("confirm-new-db").code == SUCCESS
    assert "has vanished" not in run("doctor").out
    assert run(*ONCE).code == SUCCESS
    lose_database()
    assert "has vanished" in run(*ONCE).err[0]


@pytest.mark.usefixtures("expired")
def test_backups_continue_after_the_restore_of_any_database(run):
    lose_database()
    run("backup", "other")
    lose_database()
    assert run("restore", "other").code == SUCCESS
    assert run(*ONCE).code == SUCCESS


@pytest.mark.usefixtures("expired")
def test_backups_continue_with_a_new_epoch(run):
    with open_database("sqlite:///zmqchat.db") as transactions, transactions.write():
        key_values.put(transactions.database, key_values.DATABASE_EPOCH, "renewed")
    assert run(*ONCE).code == SUCCESS


@pytest.mark.parametrize(
    ("day", "hour", "expected"), [(9, 23, False), (10, 2, False), (10, 3, True), (1, 12, True)]
)
def test_a_backup_is_due_once_per_night_or_if_the_clock_was_wrong(tmp_path, day, hour, expected):
    file = tmp_path / "2030-01-09-120000-daily.backup"
    file.touch()
    os.utime(file, (0, calendar.timegm((2030, 1, 9, 12, 0, 0))))
    assert is_due(tmp_path, calendar.timegm((2030, 1, day, hour, 0, 0))) == expected


@pytest.mark.long
def test_service_waits_for_the_database_and_stops_cleanly(tmp_path):
    config = tmp_path / "nodes.yaml"
    config.write_text(SETTINGS)
    with Process(tmp_path / "log", (*ZMQCHAT, "daily-backup", "--config", str(config))) as service:
        service.expect("the backup failed.*does not exist yet")
        copy_template(tmp_path / "new.db")
        (tmp_path / "new.db").rename(tmp_path / "zmqchat.db")
        service.expect(".*complete and intact")
        assert service.stop() == SUCCESS


@pytest.mark.long
@pytest.mark.usefixtures("expired")
def test_service_reports_a_vanished_database_before_a_backup_is_due(run, tmp_path):
    os.utime(list_backups()[-1], (0, time.time() + 3600))  # even if 03:00 passes now
    lose_database()
    with Process(tmp_path / "log", (*ZMQCHAT, "daily-backup"), cwd=tmp_path) as service:
        service.expect("error: the database has vanished.*")
    assert "has vanished" in run("status").out


def test_a_first_start_and_the_same_database_are_not_reported(run):
    Path("nodes.yaml").write_text(SETTINGS)
    copy_template(Path("zmqchat.db"))
    for _ in ("before the first backup", "after it"):
        assert not check_database(load_config(None), Path("daily"))
        assert "has vanished" not in run("status").out
        assert run(*ONCE).code == SUCCESS


@pytest.mark.usefixtures("expired")
def test_a_report_that_crossed_a_restore_is_withdrawn(run):
    lose_database()
    assert run("restore", str(list_backups()[-1])).code == SUCCESS
    with open_database("sqlite:///zmqchat.db") as transactions:
        backup_health.record(transactions, backup_health.FILES, backup_identity.VANISHED)
    assert "has vanished" in run("status").out
    assert check_database(load_config(None), Path("daily"))
    assert "has vanished" not in run("status").out


def run_service(run, monkeypatch, steps):
    """Run the service. Instead of each of its pauses, continue the generator ``steps``."""

    def sleep(duration_s):
        assert duration_s <= daily_backup.CHECK_INTERVAL_S
        if next(steps, "ended") == "ended":
            raise SystemExit(SUCCESS)

    monkeypatch.setattr(daily_backup, "time", SimpleNamespace(time=time.time, sleep=sleep))
    monkeypatch.setattr(daily_backup.signal, "signal", lambda *_: None)
    result = run("daily-backup")
    assert result.code == SUCCESS, result.err
    return result


@pytest.mark.long
@pytest.mark.skipif(not RESTIC, reason="needs restic")
def test_service_follows_a_restore_on_a_new_machine(run, monkeypatch, server, tmp_path):
    db = TempMysql(server)
    Path("nodes.yaml").write_text(SETTINGS)
    copy_template(Path("zmqchat.db"))
    assert run("backup", "saved").code == SUCCESS
    Path("nodes.yaml").write_text(f"{SETTINGS}database: {db.url}\n")
    monkeypatch.setenv(KEY, "a" * 40)
    monkeypatch.setenv(TARGET, str(tmp_path / "offsite"))
    monkeypatch.setattr(daily_backup, "FIRST_RETRY_S", 2 * daily_backup.CHECK_INTERVAL_S)

    def operate():
        assert run("restore", "saved").code == SUCCESS
        with open_database(db.url) as transactions:
            migrate.mark_half_restored(transactions.database)
            yield
            migrate.mark_restored(transactions.database)
        yield
        yield
        assert "until you run zmqchat confirm-restore" in run("status").out
        assert run("confirm-restore").code == SUCCESS
        yield
        assert "confirm-restore" not in run("status").out
        yield
        assert run("daily-backup", "list", "--offsite").out.count("  verified") == 1

    run_service(run, monkeypatch, operate())


@pytest.mark.usefixtures("expired")
def test_service_logs_each_outage_and_its_end_once(run, monkeypatch):
    os.utime(list_backups()[-1], (0, time.time() + 3600))  # no backup is due

    def operate():
        for old, new in 2 * [("zmqchat.db", "away.db"), ("away.db", "zmqchat.db")]:
            Path(old).rename(new)
            yield
            yield

    log = run_service(run, monkeypatch, operate()).err
    warning = log[0]
    assert warning.startswith("warning: cannot open the database, will retry: ")
    assert "does not exist" in warning
    assert log == 2 * [warning, "the database is available again"]


@pytest.mark.parametrize("step", ["_back_up", "check_database"])
def test_service_logs_an_unexpected_error_and_continues(run, monkeypatch, step):
    Path("nodes.yaml").write_text(SETTINGS)
    monkeypatch.setattr(daily_backup, step, lambda *_, **__: 1 / 0)
    log = run_service(run, monkeypatch, iter([None])).err
    assert log.count("ZeroDivisionError: division by zero") == 2


@pytest.mark.parametrize(
    ("key", "target", "error"),
    [
        ("hunter2", "", f"{KEY}: expected 40 hexadecimal digits"),
        ("", "/mnt/disk", f"{TARGET}: needs {KEY}"),
        ("a" * 40, "hunter2", f"{TARGET}: expected a target"),
    ],
)
def test_a_wrong_variable_never_leads_to_a_plain_file(run, monkeypatch, key, target, error):
    Path("nodes.yaml").write_text(SETTINGS)
    monkeypatch.setenv(KEY, key)
    monkeypatch.setenv(TARGET, target)
    (line,) = run(*ONCE).err
    assert error in line
    assert "hunter2" not in line
    assert not Path("daily").exists()


@pytest.mark.long
@pytest.mark.skipif(not (RESTIC and GARAGE), reason="needs restic and Garage")
def test_a_lost_machine_is_restored_from_s3(run, expired, monkeypatch, tmp_path):
    own = Path(shutil.copy2(expired[0], "daily/1970-01-01-000000.backup"))
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"a long password 17\n")))
    assert run("user", "add", "rosa", "--password-stdin").code == SUCCESS
    with s3_bucket(tmp_path / "s3") as (address, credentials):
        for name, value in {KEY: "a" * 40, TARGET: address, **credentials}.items():
            monkeypatch.setenv(name, value)
        started_s = time.time()
        assert is_due(Path("daily"), started_s, uses_restic=True)
        assert run(*ONCE).out.count("complete and intact") == 2
        assert not is_due(Path("daily"), started_s, uses_restic=True)
        assert list_backups() == [own, *expired[1:]]

        shutil.rmtree("daily")
        lose_database()
        assert "has vanished" in run(*ONCE).err[0]
        assert run("daily-backup", "extract", "--offsite", "saved").code == SUCCESS
    assert run("restore", "saved").code == SUCCESS
    assert "rosa" in run("user", "list").out


@pytest.mark.long
@pytest.mark.skipif(
    not (RESTIC and SSHD and NSS_WRAPPER) or os.geteuid() != 0, reason="needs restic, sshd and root"
)
def test_an_sftp_target_is_a_problem_until_it_accepts_the_printed_key(run, expired, monkeypatch):
    # The unprivileged server cannot enter the tests' own TMPDIR.
    with tempfile.TemporaryDirectory(dir="/tmp") as host, sftp_server(Path(host)) as address:
        monkeypatch.setenv(KEY, "a" * 40)
        monkeypatch.setenv(TARGET, address)
        refused = run(*ONCE)
        assert refused.code == ERROR
        assert "restic: the backup is complete" in refused.out
        assert "restic init failed" in run("doctor").out

        Path(host, "authorized_keys").write_text(refused.out[refused.out.index("ssh-ed25519") :])
        Path("daily/ssh/key").chmod(0o660)  # as Kubernetes does for a pod with an fsGroup
        assert run(*ONCE).code == SUCCESS
        assert "restic init failed" not in run("doctor").out
        assert run("daily-backup", "list", "--offsite").out.count("  verified") == 1
        assert list_backups() == expired[2:]
