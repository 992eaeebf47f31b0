"""Keeps browser tests from overlapping with tests that change this machine's network.

Chromium aborts its requests when a network device is added, removed or given an address.
"""

from __future__ import annotations

import contextlib
import fcntl
import tempfile
from collections.abc import Iterator
from pathlib import Path


@contextlib.contextmanager
def steady_network() -> Iterator[None]:
    """Prevent network changes during the block; this lock is shared."""
    with contextlib.ExitStack() as steady:
        with _locked("gate", fcntl.LOCK_EX):  # a pending change has priority
            steady.enter_context(_locked("network", fcntl.LOCK_SH))
        yield


@contextlib.contextmanager
def changing_network() -> Iterator[None]:
    """Prevent browser tests from running during the block."""
    with _locked("gate", fcntl.LOCK_EX), _locked("network", fcntl.LOCK_EX):
        yield


@contextlib.contextmanager
def _locked(name: str, kind: int) -> Iterator[None]:
    path = Path(tempfile.gettempdir()) / f"zmqchat-{name}.lock"  # the same for all workers of a run
    with path.open("a") as file:
        fcntl.flock(file, kind)
        yield
