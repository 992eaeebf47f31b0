"""Which Python scripts/install refuses. tests/system/server runs whole installations."""

import shutil
import subprocess
import sys
import tempfile

import pytest

from tests.support.processes import ROOT

pytestmark = [pytest.mark.long, pytest.mark.programs("dirname")]


def read_refusal(python):
    """Only `dirname` is on the PATH, so a script that fails to refuse cannot install anything."""
    with tempfile.TemporaryDirectory() as programs:
        shutil.copy(shutil.which("dirname"), programs)
        argv = [shutil.which("bash"), ROOT / "scripts/install"]
        env = {"PYTHON": str(python), "PATH": programs}
        done = subprocess.run(argv, env=env, capture_output=True, text=True)
    assert done.returncode == 1
    (line,) = done.stderr.splitlines()
    assert "Python on older systems" in line
    assert line.endswith("Nothing was changed.")
    return line


def test_a_missing_python_is_not_replaced_with_another(tmp_path):
    assert f"{tmp_path}/python is missing" in read_refusal(tmp_path / "python")


def test_a_python_that_services_cannot_read_is_refused():
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        subprocess.run(
            [sys.executable, "-m", "venv", "--copies", "--without-pip", folder], check=True
        )
        assert "services cannot read" in read_refusal(f"{folder}/bin/python")
