"""Prepares the process and the folder of a benchmark."""

import contextlib
import resource
import signal
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from types import FrameType

_ON_DISK = Path("/var/tmp")  # kept between reboots, so never in memory, as /tmp may be


@contextlib.contextmanager
def workspace(parent: Path | None) -> Iterator[Path]:
    """Yield a temporary folder, by default on a disk."""
    _raise_file_limit()
    signal.signal(signal.SIGTERM, _leave)
    parent = parent or (_ON_DISK if _ON_DISK.is_dir() else None)
    with tempfile.TemporaryDirectory(prefix="zmqchat-bench-", dir=parent) as name:
        yield Path(name)


def _raise_file_limit() -> None:
    """Raise the open file limit to the maximum, for this process and its children."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


def _leave(number: int, _frame: FrameType | None) -> None:
    """Exit by unwinding all ``with`` blocks, so that every server is stopped."""
    sys.exit(128 + number)
