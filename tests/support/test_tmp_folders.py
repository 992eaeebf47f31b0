"""Runs planted tests, and looks at what is left in their folders."""

import subprocess
import sys

from tests.support.processes import PATIENCE_S, ROOT

CONFTEST = """
from tests.support.tmp_folders import TmpFolders

def pytest_configure(config):
    config.pluginmanager.register(TmpFolders())
"""
PLANTED = """
import pytest

@pytest.fixture
def node():
    files = []
    yield files
    assert all(file.exists() for file in files)

@pytest.fixture(autouse=True)
def _write(node, tmp_path):
    (tmp_path / "log").touch()
    node.append(tmp_path / "log")

def test_failed():
    assert False

def test_passed():
    pass

def test_teardown(node, tmp_path):
    node.append(tmp_path / "missing")
"""


def test_only_failed_tests_keep_their_files(tmp_path):
    (tmp_path / "test_planted.py").write_text(PLANTED)
    (tmp_path / "conftest.py").write_text(CONFTEST)
    base = tmp_path / "base"
    options = ["-p", "no:randomly", f"--rootdir={tmp_path}", f"--basetemp={base}"]
    command = [sys.executable, "-m", "pytest", *options, str(tmp_path / "test_planted.py")]
    run = subprocess.run(
        command, cwd=ROOT, capture_output=True, text=True, timeout=PATIENCE_S, check=False
    )
    assert "1 failed, 2 passed, 1 error" in run.stdout
    files = {folder.name: [file.name for file in folder.iterdir()] for folder in base.glob("*0")}
    assert files == {"test_failed0": ["log"], "test_passed0": [], "test_teardown0": ["log"]}
