"""The builds that a benchmark compares: this checkout, installed packages, and releases."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.compat.releases import RELEASES, unpack
from tests.support.processes import ROOT


class Build(NamedTuple):
    """A Python, and the folder with its ``zmqchat`` package unless that is installed."""

    name: str  # empty for this checkout
    python: str = sys.executable
    source: str = ""

    @classmethod
    def prepare(cls, text: str, folder: Path) -> Build:
        """Find a virtual environment, or unpack a release into ``folder``; raise `ValueError`."""
        if text in RELEASES:
            try:
                unpack(text, folder / text)
            except pytest.skip.Exception as error:
                raise ValueError(error.msg) from None
            return cls(text, source=str(folder / text))
        python = Path(text).absolute() / "bin" / "python"
        if not python.exists():
            expected = f"a virtual environment or one of {', '.join(RELEASES)}"
            raise ValueError(f"expected {expected}, got {text!r}")
        return cls(Path(text).resolve().name, str(python))

    @property
    def is_release(self) -> bool:
        return self.name in RELEASES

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
