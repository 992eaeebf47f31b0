"""Builds the files of a release."""

import hashlib
import shutil
from importlib.metadata import Distribution
from pathlib import Path

from click import ClickException
from packaging.version import Version

from scripts.releasing.dependencies import describe_dependencies
from scripts.releasing.programs import python, script

BUILD_SDIST = "import sys, setuptools.build_meta as backend; backend.build_sdist(sys.argv[1])"
PIP_OPTIONS = ("--no-deps", "--no-index", "--no-build-isolation", "--no-cache-dir")


def build_packages(source: Path, version: Version, scratch: Path) -> Path:
    """Build all files, and return their folder, which is in ``scratch``."""
    output = scratch / "output"
    print("Building the sdist and the wheel", flush=True)
    python("-c", BUILD_SDIST, output, cwd=source)
    (sdist,) = output.iterdir()
    python("-m", "pip", "wheel", *PIP_OPTIONS, "--wheel-dir", output, sdist, cwd=output)
    (wheel,) = output.glob("*.whl")
    project = _try_wheel(wheel, scratch / "unpacked", version)
    (output / "DEPENDENCIES.md").write_text(describe_dependencies(project), "utf-8")
    shutil.copy(source / "constraints.txt", output)

    print("Packing the JavaScript client", flush=True)
    script("pack-client", output, source)
    _write_checksums(output)
    return output


def _try_wheel(wheel: Path, folder: Path, version: Version) -> Distribution:
    """Unpack a wheel, and check the version that its command prints."""
    shutil.unpack_archive(wheel, folder, "zip")
    printed = python("-m", "zmqchat", "--version", cwd=folder)
    if not printed.endswith(f" {version}"):
        raise ClickException(f"{wheel.name} prints {printed!r} instead of version {version}")
    return Distribution.at(next(folder.glob("*.dist-info")))


def _write_checksums(folder: Path) -> None:
    lines = [
        f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n"
        for file in sorted(folder.iterdir())
    ]
    (folder / "SHA256SUMS").write_text("".join(lines), "utf-8")
