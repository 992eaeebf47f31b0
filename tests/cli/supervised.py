"""Inspects the children of `zmqchat up`."""

import re
from pathlib import Path

from tests.support.linux import require_linux
from tests.support.processes import (
    Process,
)


def is_alive(pid: int) -> bool:
    """Whether a process is running and not a zombie."""
    require_linux()
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except FileNotFoundError, ProcessLookupError:
        return False


def lines_from(process: Process, name: str = "up") -> list[str]:
    """Return the lines of one name, without the name and the time."""
    lines = [line.partition(" | ") for line in process.output.splitlines()]
    return [
        re.sub(r"^[\d-]+T[\d:.]+Z ", "", text) for label, _, text in lines if label.strip() == name
    ]
