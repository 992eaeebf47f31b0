"""The last line of ``scripts/test``, and the list of slow tests."""

import os
import re
import subprocess
import sys

import pytest

from tests.support.linux import require_linux
from tests.support.processes import PATIENCE_S, ROOT

NODE_TESTS = """
import { test } from "node:test";
test("first", () => {});
test("second", () => {});
test("broken", () => { throw new Error("planted"); });
test("left out", { skip: true }, () => {});
"""
OUTCOMES = """
import pytest

@pytest.fixture
def broken_teardown():
    yield
    raise OSError

def test_passes(): pass
def test_fails(): assert False
def test_passes_until_teardown(broken_teardown): pass
def test_fails_twice(broken_teardown): assert False
def test_skips(): pytest.skip("planted")
"""
CPU_USERS = """
import subprocess, sys, pytest

WORK = "import time\\ninput()\\nwhile time.process_time() < 0.6: pass\\nprint(flush=True); input()"

@pytest.fixture(scope="module")
def server():
    with subprocess.Popen([sys.executable, "-c", WORK], stdin=-1, stdout=-1) as process:
        yield process
        process.communicate(b"\\n")

def test_first(server): pass
def test_running_child(server):
    server.stdin.write(b"\\n")
    server.stdin.flush()
    server.stdout.readline()
def test_ended_child(): subprocess.run([sys.executable, "-c", WORK], input=b"\\n\\n", check=True)
def test_last(): pass
"""

pytestmark = [pytest.mark.long, pytest.mark.programs("awk")]


def run_checks(folder, commands):
    """Return the exit code and the lines of a ``scripts/test`` with these checks."""
    sources = "source scripts/test-programs.sh; source scripts/test-results.sh"
    script = f"set -uo pipefail; {sources}; begin_results\n{commands}\ncollect_started"
    done = subprocess.run(
        ["bash", "-c", f"source scripts/environment.sh; {script}; print_verdict"],
        cwd=ROOT,
        env={"PATH": os.environ["PATH"], "HOME": str(folder), "TMPDIR": str(folder)},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=PATIENCE_S,
    )
    return done.returncode, done.stdout.splitlines()


def pytest_command(folder, source):
    (folder / "planted").mkdir()
    (folder / "planted/test_planted.py").write_text(source)
    rules = "-c setup.cfg -p tests.conftest -p no:randomly"
    folders = f"--rootdir={folder} --basetemp={folder}/temp {folder}/planted"
    return f'{sys.executable} -m pytest {rules} {folders} --counts="$COUNTS"'


@pytest.mark.parametrize(
    ("commands", "code", "verdict"),
    [
        ("check lint true", 0, "0 passed, 0 failed, 0 skipped"),
        ("check lint false; start types false", 1, "0 passed, 2 failed, 0 skipped"),
        ("start types with no-such-program false", 0, "0 passed, 0 failed, 1 skipped"),
        (
            """check tests eval 'echo 7 0 0 >>"$COUNTS"; false'""",
            1,
            "7 passed, 1 failed, 0 skipped",
        ),
    ],
)
def test_a_check_counts_if_it_fails_or_is_skipped(tmp_path, commands, code, verdict):
    result, lines = run_checks(tmp_path, commands)
    assert (result, lines[-1]) == (code, f"test: {verdict}")


@pytest.mark.programs("node")
def test_the_tests_of_both_languages_count_once_each(tmp_path):
    (tmp_path / "planted.mjs").write_text(NODE_TESTS)
    node = f"node --test --test-reporter spec {tmp_path}/planted.mjs"
    python = f"{pytest_command(tmp_path, OUTCOMES)} --numprocesses 1"
    code, lines = run_checks(tmp_path, f"start node count_node_tests {node}; check tests {python}")
    assert code == 1
    assert lines[-2:] == ["test: FAILED: tests node", "test: 3 passed, 4 failed, 2 skipped"]
    assert not any("test_passes " in line or line.endswith("test_passes") for line in lines)


def test_cpu_time_includes_running_and_ended_children(tmp_path):
    require_linux()
    command = f"{pytest_command(tmp_path, CPU_USERS)} --cpu-above=0.4 --file-times"
    _, lines = run_checks(tmp_path, command)
    (file_time,) = re.findall(r"^([\d.]+) s CPU, [\d.]+ s in all: ", "\n".join(lines), re.MULTILINE)
    assert float(file_time) >= 0.8
    listed = set(re.findall(r"^[\d.]+ s \S+::(\w+)$", "\n".join(lines), re.MULTILINE))
    assert listed - {"test_first"} == {"test_running_child", "test_ended_child"}
