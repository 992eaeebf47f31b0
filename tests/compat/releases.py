"""The source of released versions, read from git."""

from __future__ import annotations

import io
import os
import shutil
import subprocess
import sys
import zipfile
from collections.abc import Collection, Sequence
from pathlib import Path

import pytest

from tests.support.cluster_processes import OwnArgv
from tests.support.processes import ROOT

RELEASES = ("819469a", "5e04755", "ab92aa19", "b8508815", "b7955d5e", "ad0efe93")
V0_1, V0_2, V0_3, V0_4, V0_5, V0_6 = RELEASES
LAST = RELEASES[-1]
NO_HISTORY = "earlier releases are missing from a shallow clone or an sdist"


def unpack(release: str, folder: Path, path: str = "zmqchat") -> None:
    """Write a part of a release into a folder; by default the package, which can be run there."""
    with zipfile.ZipFile(io.BytesIO(_git("archive", "--format=zip", release, path))) as files:
        files.extractall(folder)


def by_release(source: Path, upgraded: Collection[str]) -> OwnArgv:
    """Run the package in ``source`` for every node that is not ``upgraded`` when it starts."""

    def own_argv(name: str, argv: Sequence[str]) -> Sequence[str]:
        return argv if name in upgraded else ("env", f"--chdir={source}", *argv)

    return own_argv


def run(source: Path, *argv: str, stdin: str = "") -> str:
    """Run Python with a version of the package."""
    env = {**os.environ, "PYTHONPATH": str(source)}
    command = (sys.executable, *argv)
    return subprocess.run(
        command, input=stdin, env=env, cwd=source, check=True, capture_output=True, text=True
    ).stdout


def released(release: str, path: str) -> str:
    """Read a file of a release, by its path in the repository."""
    return _git("show", f"{release}:{path}").decode()


def _git(command: str, *args: str) -> bytes:
    """Run git; skip the test in a shallow clone and in an unpacked sdist."""
    if not (ROOT / ".git").exists():
        pytest.skip(NO_HISTORY)
    if shutil.which("git") is None:
        pytest.skip("git is missing")
    found = subprocess.run(("git", command, *args), cwd=ROOT, capture_output=True)
    if found.returncode and _is_shallow():
        pytest.skip(NO_HISTORY)
    assert found.returncode == 0, f"git cannot read an earlier release: {found.stderr.decode()}"
    return found.stdout


def _is_shallow() -> bool:
    command = ("git", "rev-parse", "--is-shallow-repository")
    return subprocess.run(command, cwd=ROOT, capture_output=True).stdout.strip() == b"true"
