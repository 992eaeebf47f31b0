"""Freezes a child process at a moment when it does not lock the SQLite database."""

import asyncio
import contextlib
import os
import signal
import sqlite3
from pathlib import Path

_ATTEMPTS = 20
_LOCK_TIMEOUT_S = 0.2  # the other node may be writing
_POLL_S = 0.01
_PAUSE_S = 0.05  # lets the process finish its transaction


async def freeze_process(pid: int, database: Path) -> bool:
    """Return whether the process is frozen now. A frozen writer would block all other writers."""
    with contextlib.suppress(ProcessLookupError, ChildProcessError):  # it has crashed
        for _ in range(_ATTEMPTS):
            os.kill(pid, signal.SIGSTOP)
            while not _has_stopped(pid):  # noqa: ASYNC110 - asyncio reports only exits
                await asyncio.sleep(_POLL_S)
            if await asyncio.to_thread(_is_writable, database):
                return True
            os.kill(pid, signal.SIGCONT)
            await asyncio.sleep(_PAUSE_S)
    return False


def _has_stopped(pid: int) -> bool:
    return os.waitid(os.P_PID, pid, os.WSTOPPED | os.WNOHANG | os.WNOWAIT) is not None


def _is_writable(database: Path) -> bool:
    try:
        with contextlib.closing(sqlite3.connect(database, timeout=_LOCK_TIMEOUT_S)) as connection:
            connection.execute("BEGIN IMMEDIATE")
    except sqlite3.OperationalError:
        return False
    return True
