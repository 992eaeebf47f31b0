"""Runs planted quick tests under the rules of ``conftest.py``."""

import os
import subprocess
import sys

import pytest

from tests.support.processes import PATIENCE_S, ROOT

PLANTED = """
import os, subprocess, pytest
from tests.support.databases import PROGRAM, MariaServer

def test_server(tmp_path):
    with MariaServer(tmp_path):
        pass

def test_path():
    subprocess.run(["env", PROGRAM, "--version"], check=True)

def test_shell():
    subprocess.run("git --version", shell=True, check=True)

@pytest.mark.programs("mariadbd")
def test_declared_server():
    pass

@pytest.mark.programs("git")
def test_declared():
    subprocess.run("git --version", shell=True, check=True)

def test_variable():
    assert "PLANTED" not in os.environ

@pytest.mark.long
def test_long():
    assert "PLANTED" in os.environ
    test_path()
    test_shell()

@pytest.mark.long
@pytest.mark.programs("no-such-program")
def test_missing():
    pass
"""
OUTCOMES = {
    "server": "FAILED",
    "path": "FAILED",
    "shell": "FAILED",
    "declared_server": "ERROR",
    "declared": "PASSED",
    "variable": "PASSED",
    "long": "PASSED",
    "missing": "SKIPPED",
}


@pytest.mark.long
@pytest.mark.programs("git", "mariadb-install-db")
def test_a_quick_test_sees_only_what_it_declares(tmp_path):
    (tmp_path / "planted").mkdir()
    (tmp_path / "planted/test_planted.py").write_text(PLANTED)
    skipped = tmp_path / "skipped"
    env = {"PATH": os.environ["PATH"], "PLANTED": "1", "ZMQCHAT_SKIPPED": str(skipped)}
    rules = ("-c", "setup.cfg", "-p", "tests.conftest", "-p", "no:randomly", "--long", "-v")
    folders = (f"--rootdir={tmp_path}", f"--basetemp={tmp_path}/temp", tmp_path / "planted")
    argv = (sys.executable, "-m", "pytest", *rules, *folders)
    done = subprocess.run(
        argv, cwd=ROOT, env=env, capture_output=True, text=True, timeout=PATIENCE_S
    )
    for name, outcome in OUTCOMES.items():
        assert f"::test_{name} {outcome}" in done.stdout, done.stdout + done.stderr
    assert skipped.read_text() == "no-such-program is missing\n"
