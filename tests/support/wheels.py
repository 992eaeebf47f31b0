"""Builds the package as for a release, and installs it into a new environment."""

import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

from tests.support.processes import ROOT
from zmqchat import __version__

SDIST = "from setuptools.build_meta import build_sdist; build_sdist('dist')"
PIP = (sys.executable, "-m", "pip", "--disable-pip-version-check", "--quiet")


def run(*argv: str | Path, cwd: Path, **env: str) -> str:
    """Run a program that must succeed."""
    done = subprocess.run(
        argv, cwd=cwd, capture_output=True, text=True, env={"PATH": "/usr/bin:/bin", **env}
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def files_of(folder: Path) -> set[Path]:
    """The files below a folder, by relative path."""
    return {file.relative_to(folder) for file in folder.rglob("*") if file.is_file()}


def copy_source(source: Path) -> Path:
    made = [line.rstrip("/") for line in (ROOT / ".gitignore").read_text().splitlines()]
    shutil.copytree(ROOT, source, ignore=shutil.ignore_patterns(".git", *made))
    return source


def build_sdist(source: Path) -> Path:
    run(sys.executable, "-c", SDIST, cwd=source)
    return source / "dist" / f"zmqchat-{__version__}.tar.gz"


def install_release(folder: Path) -> Path:
    """Build and install a release; return the folder of its executables.

    Only its dependencies come from the test environment.
    """
    source = copy_source(folder / "source")
    ours = files_of(source)
    run("tar", "-xzf", build_sdist(source), cwd=folder)
    unpacked = folder / f"zmqchat-{__version__}"
    assert not ours - files_of(unpacked), "the sdist is not complete"
    build = (*PIP, "wheel", "--no-deps", "--no-index", "--no-build-isolation")
    run(*build, "--wheel-dir", folder, unpacked, cwd=folder)
    (wheel,) = folder.glob("*.whl")
    run(sys.executable, "-m", "venv", "--without-pip", folder / "venv", cwd=folder)
    python = folder / "venv" / "bin" / "python"
    run(*PIP, "--python", python, "install", "--no-deps", "--no-index", wheel, cwd=folder)
    (packages,) = (folder / "venv" / "lib").glob("python*/site-packages")
    (packages / "shared.pth").write_text(sysconfig.get_path("purelib"))
    return python.parent
