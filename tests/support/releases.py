"""The source of released versions, read from git."""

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
NO_HISTORY = "earlier releases are missing from a shallow clone or an sdist"


def unpack(release: str, folder: Path, path: str = "zmqchat") -> None:
    """Write a part of a release into a folder; by default the package, which can be run there.

    Don't change the package: all tests share one copy, so that Python compiles its modules once.
    """
    if path == "zmqchat" and (cache := _find_private_cache()):
        folder.mkdir(parents=True, exist_ok=True)
        (folder / path).symlink_to(_shared_package(release, cache))
    else:
        _extract(release, folder, path)


def _find_private_cache() -> Path | None:
    """Return None if another user could have put code there."""
    cache = Path(tempfile.gettempdir()) / f"zmqchat-releases-{os.geteuid()}"
    with contextlib.suppress(FileExistsError):
        cache.mkdir(mode=0o700)
    found = cache.lstat()
    is_own = stat.S_ISDIR(found.st_mode) and found.st_uid == os.geteuid()
    return cache if is_own and not found.st_mode & 0o077 else None


def _shared_package(release: str, cache: Path) -> Path:
    shared = cache / release
    if not shared.exists():
        with tempfile.TemporaryDirectory(dir=cache) as folder:
            _extract(release, unfinished := Path(folder) / release, "zmqchat")
            try:
                unfinished.rename(shared)
            except OSError:
                if not shared.exists():  # otherwise, another worker was faster
                    raise
    return shared / "zmqchat"


def _extract(release: str, folder: Path, path: str) -> None:
    with zipfile.ZipFile(io.BytesIO(_git("archive", "--format=zip", release, path))) as files:
        files.extractall(folder)
    if release == V0_3 and (specs := folder / "zmqchat/config/key_specs.py").exists():
        # Since Python 3.14, `int | None` is a Union too. The next release has this condition.
        condition = "is Union and get_origin(get_args(value_type)[0]) is Annotated:"
        specs.write_text(specs.read_text("utf-8").replace("is Union:", condition), "utf-8")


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


def released(release: str, path: str) -> str:
    """Read a file of a release, by its path in the repository."""
    return _git("show", f"{release}:{path}").decode()


def _git(command: str, *args: str) -> bytes:
    """Run git; skip the test in a shallow clone and in an unpacked sdist."""
    if not (ROOT / ".git").exists():
        pytest.skip(NO_HISTORY)
    if locate("git") is None:
        pytest.skip("git is missing")
    found = subprocess.run(("git", command, *args), cwd=ROOT, capture_output=True)
    if found.returncode and _is_shallow():
        pytest.skip(NO_HISTORY)
    assert found.returncode == 0, f"git cannot read an earlier release: {found.stderr.decode()}"
    return found.stdout


def _is_shallow() -> bool:
    command = ("git", "rev-parse", "--is-shallow-repository")
    return subprocess.run(command, cwd=ROOT, capture_output=True).stdout.strip() == b"true"
