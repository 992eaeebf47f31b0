"""MySQL's programs from Debian's unstable suite, unpacked into a cache folder, not installed.

`python -m tests.support.mysql` fetches them once, some 70 MB. They come with the libraries and the
loader that they were built for, so any Debian will do.

The variable MYSQLD selects another version of the server, by the path of its program.
"""

import hashlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

SUITE = "sid"  # the only one that has MySQL
PACKAGES = ("mysql-server-core", "mysql-client-core", "mysql-router")
FOLDER = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "zmqchat" / "mysql"
OTHER_SERVER = os.environ.get("MYSQLD", "")
_DATA_SUFFIX = OTHER_SERVER and hashlib.sha256(OTHER_SERVER.encode()).hexdigest()[:8]
DATA = FOLDER / f"data{_DATA_SUFFIX}"  # a fresh data folder of that server, used as a template
AS_ROOT = ("--user=root",) if os.geteuid() == 0 else ()  # servers refuse to be root otherwise
MISSING = "MySQL is missing; fetch it with: python -m tests.support.mysql"


class FetchError(Exception):
    """MySQL cannot be downloaded on this machine."""


def is_fetched() -> bool:
    return DATA.is_dir()


def command(program: str) -> Sequence[str]:
    """The command for ``mysqld``, ``mysql`` or ``mysqlrouter``, using the bundled loader."""
    (loader,) = FOLDER.glob("usr/lib/*/ld-linux*")
    (path,) = FOLDER.glob(f"usr/*bin/{program}")
    private = (FOLDER / "usr/lib" / name for name in ("mysql/private", "mysql-router"))
    return (str(loader), "--library-path", ":".join(map(str, (loader.parent, *private))), str(path))


def server_command(defaults: str = "--no-defaults") -> Sequence[str]:
    """The command for a server, with the paths to its unpacked files."""
    if OTHER_SERVER:
        return (OTHER_SERVER, defaults, *AS_ROOT)
    return (
        *command("mysqld"),
        defaults,
        f"--basedir={FOLDER / 'usr'}",
        f"--plugin-dir={FOLDER / 'usr/lib/mysql/plugin'}",
        f"--lc-messages-dir={FOLDER / 'usr/share/mysql'}",
        "--secure-file-priv=NULL",
        *AS_ROOT,
    )


def fetch() -> None:
    """Download MySQL into `FOLDER` if needed; raise `FetchError` on failure."""
    if not FOLDER.is_dir():
        _unpack()
    if not is_fetched():
        _initialize()


def _unpack() -> None:
    for program in ("apt-get", "dpkg-deb"):
        if shutil.which(program) is None:
            raise FetchError(f"{program} is missing: MySQL can only be fetched on Debian")
    FOLDER.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="mysql-", dir=FOLDER.parent) as name:
        new = Path(name) / "mysql"
        new.mkdir()
        for package in _download(Path(name) / "apt"):
            _run("dpkg-deb", "--extract", str(package), str(new))
        new.rename(FOLDER)


def _initialize() -> None:
    with tempfile.TemporaryDirectory(dir=FOLDER) as name:
        data = Path(name) / "data"
        small = "--innodb-redo-log-capacity=8M"
        _run(*server_command(), "--initialize-insecure", f"--datadir={data}", small)
        (data / "auto.cnf").unlink()  # so that each copy generates a unique server UUID
        data.rename(DATA)


def _download(folder: Path) -> list[Path]:
    """Download the packages and all their dependencies, ignoring installed packages."""
    for name in ("lists/partial", "archives/partial"):
        (folder / name).mkdir(parents=True)
    (folder / "status").touch()
    (folder / "sources.list").write_text(f"deb {_mirror()} {SUITE} main\n")
    options = {
        "Dir::Etc::SourceList": folder / "sources.list",
        "Dir::Etc::SourceParts": "/dev/null",
        "Dir::Etc::PreferencesParts": "/dev/null",
        "Dir::State::Lists": folder / "lists",
        "Dir::State::Status": folder / "status",
        "Dir::Cache": folder,
        "Dir::Cache::Archives": folder / "archives",
        "Acquire::Languages": "none",
        "APT::Sandbox::User": "root",  # another user could not write here
    }
    apt = ("apt-get", "--quiet", *(f"--option={name}={value}" for name, value in options.items()))
    _run(*apt, "update")
    _run(*apt, "install", "--yes", "--download-only", "--no-install-recommends", *PACKAGES)
    return sorted((folder / "archives").glob("*.deb"))


def _mirror() -> str:
    """The Debian mirror that this machine's apt uses."""
    known = _run(
        "apt-get", "indextargets", "--format", "$(CODENAME) $(SITE)",
        "Created-By: Packages", "Origin: Debian", "Component: main",
    )  # fmt: skip
    for line in known.splitlines():
        suite, _, site = line.partition(" ")
        if "-" not in suite:  # updates and security may have other mirrors
            return site
    raise FetchError("apt knows no mirror of Debian; is this Debian, and did apt-get update run?")


def _run(*argv: str) -> str:
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise FetchError(f"{' '.join(argv)}\nended with {done.returncode}:\n{done.stderr[-2000:]}")
    return done.stdout


if __name__ == "__main__":
    try:
        fetch()
    except FetchError as error:
        raise SystemExit(f"mysql: {error}") from None
    print(FOLDER)
