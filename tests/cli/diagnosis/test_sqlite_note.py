"""What `zmqchat doctor` says about SQLite's version."""

import sqlite3

import pytest

from tests.config.loading import load_text
from tests.support.template_database import copy_template
from zmqchat.cli.diagnosis.checks import Verdict, check_database


@pytest.mark.parametrize(("version", "verdicts"), [((3, 46, 1), [Verdict.OK]), ((3, 51, 3), [])])
def test_old_sqlite_is_only_noted(tmp_path, monkeypatch, version, verdicts):
    """The note names the version with the fix."""
    copy_template(file := tmp_path / "chat.db")
    nodes = "nodes: [{name: n1, http: '127.0.0.1:8001'}]"
    config = load_text(tmp_path, f"database: sqlite:///{file}\n{nodes}")
    monkeypatch.setattr(sqlite3, "sqlite_version_info", version)
    assert [one.verdict for one in check_database(config) if "3.51.3" in one.text] == verdicts
