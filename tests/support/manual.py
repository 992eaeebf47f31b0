"""Runs the code and commands of the manual as printed, but on free ports."""

import itertools
import os
import re
import sys
from collections import defaultdict
from pathlib import Path

from tests.support.ports import free_ports
from tests.support.processes import ROOT, Process

ACTIVATED = {
    "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
    "PYTHONUNBUFFERED": "1",
}
_PORT = re.compile(r"(127\.0\.0\.1:|localhost:|http\.server )(\d+)")


class Manual:
    """The manual for a reader in ``folder``. A port has the same replacement on every page."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._ports: dict[str, int] = defaultdict(lambda: free_ports(1)[0])
        self._log_numbers = itertools.count()

    def read(self, page: str) -> str:
        text = (ROOT / page).read_text(encoding="utf-8")
        text = text.replace("/path/to/checkout/.venv", sys.prefix)
        return _PORT.sub(lambda match: f"{match[1]}{self._ports[match[2]]}", text)

    def blocks(self, page: str, language: str) -> list[str]:
        return re.findall(rf"```{language}\n(.*?)```", self.read(page), re.DOTALL)

    def quote(self, page: str, start: str) -> str:
        """Return the page's first inline code that begins with ``start``."""
        match = re.search(rf"`({re.escape(start)}[^`]*)`", self.read(page))
        assert match, f"{page} does not quote {start}"
        return match[1]

    def save(self, page: str, language: str, name: str) -> None:
        """Save the page's only block in that language."""
        (block,) = self.blocks(page, language)
        (self.folder / self.quote(page, name)).write_text(block, encoding="utf-8")

    def start(self, command: str, cwd: Path | None = None) -> Process:
        log = self.folder / f"command-{next(self._log_numbers)}.log"
        argv = ["bash", "-c", f"exec {command}"]
        return Process(log, argv, env=ACTIVATED, cwd=cwd or self.folder)

    def run(self, command: str) -> str:
        """Return a command's output, even if it fails."""
        with self.start(command) as process:
            process.wait()
            return process.output
