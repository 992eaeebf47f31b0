"""What users of Windows get."""

import shutil
import subprocess
import sys

import pytest

from tests.support.processes import ROOT


def test_the_command_on_windows_points_to_wsl():
    program = (
        "import sys; sys.platform = 'win32'; sys.modules['pwd'] = None; import zmqchat.cli.main"
    )
    result = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert result.returncode == 1
    (line,) = result.stderr.splitlines()
    assert "use WSL" in line


@pytest.mark.programs("git")
def test_a_checkout_on_windows_changes_no_script_or_picture(tmp_path):
    files = [ROOT / "scripts/install", ROOT / "zmqchat/pages/icons/badge.png"]
    for file in (ROOT / ".gitattributes", *files):
        shutil.copy(file, tmp_path)
    for command in ("init --quiet", "add .", "checkout-index --all --prefix=windows/"):
        git = ["git", "-c", "core.autocrlf=true", *command.split()]
        subprocess.run(git, cwd=tmp_path, check=True)
    for file in files:
        assert (tmp_path / "windows" / file.name).read_bytes() == file.read_bytes()
