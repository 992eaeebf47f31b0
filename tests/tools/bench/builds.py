"""The builds that a benchmark compares: this checkout, installed packages, and releases."""

import io
import subprocess
import sys
import zipfile
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from tests.support.processes import ROOT

_CADDYFILE = "docs/deploy/Caddyfile"


class Build(NamedTuple):
    """A Python, and the folder with its ``zmqchat`` package unless that is installed."""

    name: str  # empty for this checkout
    python: str = sys.executable
    source: str = ""
    is_release: bool = False

    @classmethod
    def prepare(cls, text: str, folder: Path) -> Build:
        """Find a virtual environment or a source folder, or unpack a commit; raise `ValueError`."""
        if (python := Path(text).absolute() / "bin" / "python").exists():
            return cls(Path(text).resolve().name, str(python))
        if ((source := Path(text).resolve()) / "zmqchat").is_dir():
            return cls(source.name, source=str(source))
        command = ("git", "archive", "--format=zip", text, "zmqchat")
        archive = subprocess.run(command, cwd=ROOT, capture_output=True)
        if archive.returncode:
            raise ValueError(f"expected a virtual environment or a commit, got {text!r}")
        with zipfile.ZipFile(io.BytesIO(archive.stdout)) as files:
            files.extractall(folder / text)
        shown = subprocess.run(
            ("git", "show", f"{text}:{_CADDYFILE}"), cwd=ROOT, capture_output=True
        )
        if not shown.returncode:  # early releases have none
            (file := folder / text / _CADDYFILE).parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(shown.stdout)
        return cls(text, source=str(folder / text), is_release=True)

    def read_caddyfile(self) -> str:
        """The build's own Caddyfile, or this checkout's if it has none, as an installed package."""
        own = Path(self.source or ROOT) / _CADDYFILE
        return (own if own.exists() else ROOT / _CADDYFILE).read_text()

    def label(self, scenario: str) -> str:
        """The name of this build's results for a scenario."""
        return f"{self.name}_{scenario}" if self.name else scenario

    def command(self, arguments: Sequence[str]) -> Sequence[str]:
        """The command that runs Python with these arguments, and with no other ``zmqchat``."""
        return ("env", f"PYTHONPATH={self.source}", self.python, "-P", *arguments)

    def version(self) -> str:
        """The output of ``zmqchat --version``; raise `ValueError` if it fails."""
        command = self.command(("-m", "zmqchat", "--version"))
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode:
            raise ValueError(done.stderr.strip().rpartition("\n")[2])
        return done.stdout.strip()


CHECKOUT = Build("", source=str(ROOT))
# The Node.js chat in ``socketio`` takes the place of a build; these are its options.
PEER_OPTIONS = {
    "socketio_search": ("search",),
    "socketio_tuned": ("search", "tuned"),
    "socketio_spaced": ("search", "tuned", "spaced"),
    "socketio": (),
}
PEERS = tuple(map(Build, PEER_OPTIONS))
