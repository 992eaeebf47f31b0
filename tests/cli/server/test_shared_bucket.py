"""An off-site target in the bucket of the moved files."""

import os
import shutil
from pathlib import Path

import pytest
import yaml

from tests.cli.runner import NODES
from tests.support.template_database import copy_template
from zmqchat.cli.common import SUCCESS, load_config
from zmqchat.cli.diagnosis.backup_checks import check_offsite_bucket
from zmqchat.cli.server.restic.settings import ResticSettings, new_recovery_key
from zmqchat.cli.server.restic.shared_bucket import WARNING, is_same_bucket
from zmqchat.cli.server.restic.targets import BackupTarget
from zmqchat.config.sections.data import STORE_VARIABLES


@pytest.mark.parametrize(
    ("target", "store", "expected"),
    [
        ("s3:https://s3.example/shop/backup", "s3:https://s3.example/shop/files", True),
        ("s3:S3.example:443/shop", "s3:https://s3.example/shop", True),
        ("s3:s3.example/shop/backup", "s3:https://shop.s3.example", True),
        ("s3:s3.amazonaws.com/shop", "s3:https://s3.eu-west-1.amazonaws.com/shop", True),
        ("s3:s3.example/shop2", "s3:https://s3.example/shop", False),
        ("s3:s3.example:9000/shop", "s3:https://s3.example/shop", False),
        ("s3:other.example/shop", "s3:https://s3.example/shop", False),
        ("/shop", "s3:https://s3.example/shop", False),
        ("s3:s3.example/shop", None, False),
    ],
)
def test_addresses(target, store, expected):
    assert is_same_bucket(target, store) == expected


@pytest.mark.long
@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_doctor_reads_the_target_of_a_server(layout, garage):
    layout.config.write_text(NODES + yaml.safe_dump({"files": garage.files}))
    target = BackupTarget(garage.bucket.address, "id", "secret")
    ResticSettings(new_recovery_key(), target).write(layout)
    (finding,) = check_offsite_bucket(load_config(layout.config), layout)
    assert finding.text == WARNING


@pytest.mark.long
@pytest.mark.skipif(not shutil.which("restic"), reason="needs restic")
def test_the_backup_and_doctor_warn(run, garage, monkeypatch):
    settings = {"daily_backup_folder": "daily", "limits": {"free_disk_bytes": 0}}
    Path("nodes.yaml").write_text(NODES + yaml.safe_dump(settings | {"files": garage.files}))
    copy_template(Path("zmqchat.db"))
    with monkeypatch.context() as patch:
        patch.setenv("ZMQCHAT_RECOVERY_KEY", new_recovery_key())
        patch.setenv("ZMQCHAT_OFFSITE_TARGET", f"{garage.bucket.address}/backup")
        patch.setenv("AWS_ACCESS_KEY_ID", os.environ[STORE_VARIABLES[0]])
        patch.setenv("AWS_SECRET_ACCESS_KEY", os.environ[STORE_VARIABLES[1]])
        result = run("daily-backup", "--once")
    assert result.code == SUCCESS, result.err
    assert WARNING in "".join(result.err)
    assert "intact, but in the same bucket" in result.out
    assert "in the same bucket" in run("doctor").out
