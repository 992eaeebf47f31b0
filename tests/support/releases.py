"""The names of all releases, and the source of the last one, read from git."""

import contextlib
import io
import os
import stat
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Collection, Sequence
from pathlib import Path

import pytest

from tests.support.cluster_processes import OwnArgv
from tests.support.isolation import locate
from tests.support.processes import ROOT
from tests.support.release_commits import RELEASES

V0_1, V0_2, V0_3, V0_4, V0_5, V0_6, V0_7, V0_8, V0_9, V0_10, V0_11, V0_12, V0_13 = RELEASES
LAST = RELEASES[-1]
NO_HISTORY = "the last release is missing from a shallow clone or an sdist"


def unpack(folder: Path, path: str = "zmqchat") -> None:
    """Write a part of the last release into a folder; by default the package, which runs there.

    Don't change the package: all tests share one copy, so that Python compiles its modules once.
    """
    if path == "zmqchat" and (cache := _find_private_cache()):
        folder.mkdir(parents=True, exist_ok=True)
        (folder / path).symlink_to(_shared_package(cache))
    else:
        _extract(folder, path)


def _find_private_cache() -> Path | None:
    """Return None if another user could have put code there."""
    cache = Path(tempfile.gettempdir()) / f"zmqchat-releases-{os.geteuid()}"
    with contextlib.suppress(FileExistsError):
        cache.mkdir(mode=0o700)
    found = cache.lstat()
    is_own = stat.S_ISDIR(found.st_mode) and found.st_uid == os.geteuid()
    return cache if is_own and not found.st_mode & 0o077 else None


def _shared_package(cache: Path) -> Path:
    shared = cache / LAST
    if not shared.exists():
        with tempfile.TemporaryDirectory(dir=cache) as folder:
            _extract(unfinished := Path(folder) / LAST, "zmqchat")
            try:
                unfinished.rename(shared)
            except OSError:
                if not shared.exists():  # otherwise, another worker was faster
                    raise
    return shared / "zmqchat"


def _extract(folder: Path, path: str) -> None:
    with zipfile.ZipFile(io.BytesIO(_git("archive", "--format=zip", LAST, path))) as files:
        files.extractall(folder)


def by_release(source: Path, upgraded: Collection[str], **variables: str) -> OwnArgv:
    """Run the package in ``source`` for every node that is not ``upgraded`` when it starts."""

    def own_argv(name: str, argv: Sequence[str]) -> Sequence[str]:
        options = [] if name in upgraded else [f"--chdir={source}"]
        options += [f"{key}={value}" for key, value in variables.items()]
        return ("env", *options, *argv) if options else argv

    return own_argv


def run(source: Path, *argv: str, stdin: str = "") -> str:
    """Run Python with a version of the package."""
    env = {**os.environ, "PYTHONPATH": str(source)}
    command = (sys.executable, *argv)
    return subprocess.run(
        command, input=stdin, env=env, cwd=source, check=True, capture_output=True, text=True
    ).stdout


def released(path: str) -> str:
    """Read a file of the last release, by its path in the repository."""
    return _git("show", f"{LAST}:{path}").decode()


def _git(command: str, *args: str) -> bytes:
    """Run git; skip the test in a shallow clone and in an unpacked sdist."""
    if not (ROOT / ".git").exists():
        pytest.skip(NO_HISTORY)
    if locate("git") is None:
        pytest.skip("git is missing")
    found = subprocess.run(("git", command, *args), cwd=ROOT, capture_output=True)
    if found.returncode and _is_shallow():
        pytest.skip(NO_HISTORY)
    assert found.returncode == 0, f"git cannot read the last release: {found.stderr.decode()}"
    return found.stdout


def _is_shallow() -> bool:
    command = ("git", "rev-parse", "--is-shallow-repository")
    return subprocess.run(command, cwd=ROOT, capture_output=True).stdout.strip() == b"true"
