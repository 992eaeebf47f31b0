"""A server with moved files loses its machine and its bucket, after a month of backups."""

import asyncio
import os
import shutil
import time
from types import SimpleNamespace
from unittest import mock

import pytest

from tests.support.backups.cheap_keys import create_cheap_repository
from tests.support.backups.files import add_files, read_hashes
from tests.support.backups.installation import temporary_installation
from tests.support.template_database import copy_template
from zmqchat.cli.server import backups
from zmqchat.cli.server.daily_backup import DailyBackup
from zmqchat.cli.server.restic.setup import use_target
from zmqchat.cli.server.restic.targets import BackupTarget

RESTIC = shutil.which("restic")
NIGHTS = 30
CHANGE_NIGHT = 10  # early enough for the new target's first backups to expire
DAY_S = 24 * 3600
pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(not RESTIC or os.geteuid() != 0, reason="needs restic and root"),
]


@pytest.fixture
def machine(garage):
    # A backup in this process loads the server's variables.
    with temporary_installation() as server, mock.patch.dict(os.environ):
        server.set_up(files=garage.files)
        copy_template(server.layout.data / "zmqchat.db")
        create_cheap_repository(RESTIC, local := server.layout.backups / "restic", server.key)
        for target in ("first", "second"):
            shutil.copytree(local, server.folder / target)
        os.environ["PATH"] = f"{server.folder}/bin:{os.environ['PATH']}"
        yield server


def back_up_at(machine, now_s):
    """Run the nightly backup with this time for its snapshots and for their expiry."""
    date = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(now_s))
    script = f'[ "$1" = backup ] && set -- "$@" "--time={date}"\nexec {RESTIC} "$@"'
    machine.add_program("restic", script)
    with mock.patch.object(backups, "time", SimpleNamespace(time=lambda: now_s)):
        DailyBackup(machine.layout).run()


def test_every_file_is_recovered_after_30_nights_and_a_changed_target(machine, garage, capsys):
    layout, url, hashes = machine.layout, machine.layout.database_url, {}
    first, second = machine.folder / "first", machine.folder / "second"
    use_target(layout, BackupTarget(str(first)))
    hashes |= add_files(url, [300_000])
    for night in range(1, NIGHTS + 1):
        if night == CHANGE_NIGHT:
            use_target(layout, BackupTarget(str(second)))
            shutil.rmtree(first)
        asyncio.run(garage.move(url))
        hashes |= add_files(url, [night])  # is still in the database tonight
        back_up_at(machine, time.time() - (NIGHTS - night) * DAY_S)
        added = night if night == CHANGE_NIGHT else 1
        assert f"; {added} of {night} added" in capsys.readouterr().out
    listed = machine.run("server", "backup", "list", "--offsite")
    assert listed.count("  verified") == len(listed.splitlines()) <= backups.RETENTION_DAYS + 1

    machine.destroy()
    for name, _ in list(garage.bucket.list_objects()):
        garage.bucket.delete(name)
    recover, new = ("server", "recover", second, "--yes"), garage.another()
    machine.run(*recover, "--config-only", RESTIC_PASSWORD=machine.key)
    config = layout.config.read_text()
    layout.config.write_text(config.replace(garage.bucket.address, new.bucket.address))
    output = machine.run(*recover, "--keep-config", RESTIC_PASSWORD=machine.key, **new.variables)
    assert f"{NIGHTS} of {NIGHTS} added" in output
    assert "copy the files that it lacks from off-site" in output
    assert f"{NIGHTS} moved files will be copied from off-site" in output
    assert "missing or damaged" not in output
    assert read_hashes(url, new.bucket) == hashes
    assert f"; 0 of {NIGHTS}" in machine.run("server", "backup", "restore-files", **new.variables)
