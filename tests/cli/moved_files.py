"""An installation in the working directory, with moved files and daily backups."""

import asyncio
import os
import shutil
from pathlib import Path

import pytest
import yaml

from tests.cli.runner import NODES
from tests.support.backups.cheap_keys import create_cheap_repository
from tests.support.backups.files import add_files
from tests.support.template_database import copy_template
from zmqchat.cli.common import SUCCESS
from zmqchat.cli.server.restic import objects
from zmqchat.cli.server.restic.settings import new_recovery_key
from zmqchat.store.objects.sealing import CHUNK_BYTES

RESTIC = shutil.which("restic")
URL = "sqlite:///zmqchat.db"
ONCE = ("daily-backup", "--once")


def configure(**settings):
    settings |= {"daily_backup_folder": "daily", "limits": {"free_disk_bytes": 0}}
    Path("nodes.yaml").write_text(NODES + yaml.safe_dump(settings))


def succeed(run, *arguments):
    result = run(*arguments)
    assert result.code == SUCCESS, result.err
    return "\n".join([result.out, *result.err])


def wrap_restic(script):
    """Return a PATH whose restic first runs a script."""
    Path("bin").mkdir()
    Path("bin/restic").write_text(f'#!/bin/sh\n{script}\nexec {RESTIC} "$@"\n')
    Path("bin/restic").chmod(0o755)
    return f"{Path('bin').absolute()}:{os.environ['PATH']}"


def damage(file):
    """Return the content that the file had."""
    content = file.read_bytes()
    file.chmod(0o600)
    file.write_bytes(content[::-1])
    return content


@pytest.fixture
def hashes(run, garage):  # noqa: ARG001 - run changes the working directory
    """Those of three moved files."""
    configure(files=garage.files)
    copy_template(Path("zmqchat.db"))
    added = add_files(URL, [1, CHUNK_BYTES, CHUNK_BYTES + 1])
    asyncio.run(garage.move(URL))
    return added


@pytest.fixture
def offsite(monkeypatch, tmp_path):
    if not RESTIC:
        pytest.skip("needs restic")
    create_cheap_repository(RESTIC, tmp_path / "disk", key := new_recovery_key())
    shutil.copytree(tmp_path / "disk", tmp_path / "daily/restic")
    monkeypatch.setenv("ZMQCHAT_RECOVERY_KEY", key)
    monkeypatch.setenv("ZMQCHAT_OFFSITE_TARGET", str(tmp_path / "disk"))
    monkeypatch.setattr(objects, "BATCH_OBJECTS", 2)
