"""``conftest.py`` says which option is missing if it leaves tests out."""

import subprocess
import sys

import pytest

from tests.support.processes import PATIENCE_S, ROOT

MIXED = """
import pytest

def test_quick(): pass

@pytest.mark.long
def test_long(): pass

@pytest.mark.long
@pytest.mark.large
def test_large(): pass
"""
ONLY_LONG = "import pytest\npytestmark = pytest.mark.long\ndef test_long(): pass\n"
NEEDS_LONG = "No test ran: long tests need --long."
NEEDS_ALL = "No test ran: large tests need --all."


@pytest.mark.parametrize(
    ("source", "arguments", "hints"),
    [
        (MIXED, "planted/test_planted.py::test_long", [NEEDS_LONG]),
        (MIXED, "planted/test_planted.py::test_large --numprocesses=1", [NEEDS_ALL]),
        (ONLY_LONG, "planted", [NEEDS_LONG]),
        (MIXED, "planted --long", ["Left out: large tests need --all."]),
        (MIXED, "planted/test_planted.py::test_quick", []),
    ],
    ids=["a long test", "a large test in a worker", "a folder", "a part ran", "all ran"],
)
def test_a_reduced_selection_names_the_missing_option(tmp_path, source, arguments, hints):
    (tmp_path / "planted").mkdir()
    (tmp_path / "planted/test_planted.py").write_text(source)
    target, *options = arguments.split()
    rules = ("-c", "setup.cfg", "-p", "tests.conftest", "-p", "no:randomly")
    folders = (f"--rootdir={tmp_path}", f"--basetemp={tmp_path}/temp", tmp_path / target)
    argv = (sys.executable, "-m", "pytest", *rules, *options, *folders)
    done = subprocess.run(argv, cwd=ROOT, capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == (5 if "No test ran" in str(hints) else 0), done.stdout + done.stderr
    assert [line for line in done.stdout.splitlines() if " tests need " in line] == hints
