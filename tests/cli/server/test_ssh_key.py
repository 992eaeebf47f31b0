"""What OpenSSH requires of the key for an SFTP target; see also tests/cli/test_daily_backup.py."""

import errno
import os
from pathlib import Path

import pytest

from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.restic.ssh_key import create_ssh_key, prepare_ssh_key
from zmqchat.errors import StartError


@pytest.fixture
def layout(tmp_path):
    layout = ServerLayout(tmp_path)
    layout.ssh_folder.mkdir(parents=True)
    (layout.ssh_folder / "key").touch()
    (layout.ssh_folder / "key").chmod(0o660)
    return layout


def refuse(*_):
    raise OSError(errno.EROFS, os.strerror(errno.EROFS))


def test_a_private_key_may_be_read_only(layout, monkeypatch):
    prepare_ssh_key(layout)
    assert (layout.ssh_folder / "key").stat().st_mode & 0o777 == 0o600
    monkeypatch.setattr(Path, "chmod", refuse)
    prepare_ssh_key(layout)


def test_an_open_key_on_a_read_only_mount_must_be_another_users(layout, monkeypatch):
    monkeypatch.setattr(Path, "chmod", refuse)
    with pytest.raises(StartError, match=r"mode 660.*Read-only file system.*mode 600"):
        prepare_ssh_key(layout)
    monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)
    prepare_ssh_key(layout)


@pytest.mark.parametrize("step", [create_ssh_key, prepare_ssh_key])
def test_a_user_without_a_name_is_named_as_the_cause(layout, monkeypatch, step):
    monkeypatch.setattr(os, "getuid", lambda: 1_000_770_000)
    with pytest.raises(StartError, match=r"lacks the user id 1000770000.* 10001"):
        step(layout)
