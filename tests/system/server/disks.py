"""The machine's disks: a cached Debian, and supplies such as the current source."""

import configparser
import fcntl
import hashlib
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from tests.support.processes import CACHE, ROOT
from tests.support.wheels import build_sdist, copy_source

HERE = Path(__file__).parent
PYTHON = "3.14"  # as in the image


def system_image() -> Path:
    """Return the folder with Debian's disk, kernel and initrd."""
    script = HERE / "build-image.sh"
    return _cached("debian", script.read_text(), lambda folder: _run("sh", script, folder))


def write_supplies(disk: Path, old_source: Path | None) -> None:
    """Write what the machine mounts at /srv/supplies."""
    with tempfile.TemporaryDirectory() as scratch:
        files = Path(scratch, "files")
        shutil.copytree(HERE / "guest", files / "guest")
        shutil.copy(build_sdist(copy_source(Path(scratch, "source"))), files)
        shutil.copytree(_dependencies(ROOT), files / "wheels")
        if old_source:
            shutil.copytree(old_source, files / "old")
            shutil.copytree(_dependencies(old_source), files / "wheels", dirs_exist_ok=True)
        _run("mkfs.ext4", "-qF", "-d", files, disk, "1G")


def _dependencies(source: Path) -> Path:
    """Return a folder with the wheels that installing a source needs."""
    constraints = source / "constraints.txt"
    parser = configparser.ConfigParser()
    parser.read(source / "setup.cfg")
    extras = parser["options.extras_require"]
    needed = parser["options"]["install_requires"] + extras["mysql"] + extras["s3"]
    wheel = ("wheel", "--constraint", constraints, "setuptools", *needed.strip().splitlines())

    def fill(folder: Path) -> None:
        with tempfile.TemporaryDirectory() as scratch:
            prefix = f"{scratch}/python"
            _run(
                "micromamba", "create", "-qy", "-p", prefix, "-c", "conda-forge", f"python={PYTHON}"
            )
            _run(f"{prefix}/bin/python", "-m", "pip", "--quiet", *wheel, "--wheel-dir", folder)

    return _cached("wheels", PYTHON + needed + constraints.read_text(), fill)


def _cached(name: str, key: str, fill: Callable[[Path], None]) -> Path:
    digest = hashlib.sha256(key.encode()).hexdigest()
    folder = CACHE / "server" / f"{name}-{digest[:12]}"
    folder.parent.mkdir(parents=True, exist_ok=True)
    with folder.with_name("lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # test files run in parallel
        if not folder.exists():
            unfinished = Path(tempfile.mkdtemp(prefix="unfinished-", dir=folder.parent))
            fill(unfinished)
            unfinished.rename(folder)
    return folder


def _run(*argv: str | Path) -> None:
    subprocess.run(argv, check=True)
