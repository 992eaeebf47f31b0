"""`zmqchat doctor` reports missing and outdated backups of a server."""

import os
import time

import pytest

from zmqchat.cli.diagnosis import doctor
from zmqchat.cli.diagnosis.backup_checks import check_backups
from zmqchat.cli.diagnosis.checks import Verdict
from zmqchat.cli.server.layout import ServerLayout


@pytest.mark.parametrize(("hours", "verdict"), [(25, Verdict.OK), (27, Verdict.WARNING)])
def test_reports_the_newest_complete_backup(tmp_path, hours, verdict):
    for name, age in {"a.backup": hours, "b.backup": 100, "c.backup.part": 0}.items():
        (tmp_path / name).touch()
        os.utime(tmp_path / name, (0, time.time() - age * 3600))
    (tmp_path / "d.backup.unverified").touch()
    finding, offsite = check_backups(tmp_path)
    assert offsite.verdict is Verdict.WARNING
    assert finding.verdict is verdict
    assert f"{hours} hours old" in finding.text


def test_ignores_a_machine_without_a_backup_folder(tmp_path):
    assert not list(check_backups(tmp_path / "missing"))


def test_warns_of_an_empty_folder_only_with_the_server_configuration(tmp_path, monkeypatch):
    layout = ServerLayout(tmp_path)
    monkeypatch.setattr(doctor, "ServerLayout", lambda: layout)
    layout.backups.mkdir(parents=True)
    layout.config.parent.mkdir(parents=True)
    for file, expected in {layout.config: [Verdict.WARNING], tmp_path / "trial.yaml": []}.items():
        file.write_text('nodes: [{name: n1, http: "127.0.0.1:0"}]')
        findings = doctor.run_checks(file)
        assert [found.verdict for found in findings if found.subject == "backups"] == expected
