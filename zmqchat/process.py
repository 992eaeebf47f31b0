"""Process limits, signals, and the protocol between a process and its supervisor."""

from __future__ import annotations

import contextlib
import ctypes
import functools
import logging
import os
import resource
import signal
import socket
import stat
import sys
import threading
from pathlib import Path

log = logging.getLogger(__name__)

# The exit code of a node that stopped because a newer instance of it runs. A supervisor must not
# start it again: the two would stop each other in turn.
EXIT_REPLACED = 3


def raise_file_limit() -> None:
    """Raise the limit of open files, and so of connections, to the hard limit."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


def file_limit() -> int:
    soft, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    return sys.maxsize if soft == resource.RLIM_INFINITY else soft


def open_files() -> int | None:
    """Return the number of open file descriptors, None if the system does not provide it."""
    try:
        return sum(1 for _ in Path("/dev/fd").iterdir()) - 1  # without the descriptor of /dev/fd
    except OSError:
        return None


_PR_SET_PDEATHSIG = 1  # prctl(2)


def end_with_parent(parent: int | None) -> None:
    """Kill this process when its parent ends; on Linux only, and not for None.

    ``parent`` is the process id that the parent passed, to detect one that ended before this call.
    """
    if parent is None or sys.platform != "linux":
        return
    # SIGKILL also ends a child that hangs or is stopped. Acknowledged messages are in the database.
    ctypes.CDLL(None, use_errno=True).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != parent:
        os.kill(os.getpid(), signal.SIGKILL)


BEAT_S = 1.0  # between two heartbeats
_ready = threading.Event()


def notify(state: str) -> None:
    """Report the state of this process to its supervisor: systemd or `zmqchat up`.

    The protocol is that of sd_notify(3): ``WATCHDOG=1`` repeatedly, ``READY=1`` once.
    Without a supervisor nothing is sent.
    """
    if state == "READY=1":
        _ready.set()
    address = os.environ.get("NOTIFY_SOCKET", "")
    if not address:
        return
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
        sender.setblocking(False)
        is_abstract = address.startswith("@")
        sender.sendto(state.encode(), f"\0{address[1:]}" if is_abstract else address)


class SighupHandler:
    """Handles SIGHUP: the log was rotated, or the terminal of this process was closed.

    Create it early: until then the signal ends the process.
    """

    def __init__(self) -> None:
        is_ignored = signal.getsignal(signal.SIGHUP) is signal.SIG_IGN  # by nohup
        fds = (0, 1, 2)
        self._terminal = None if is_ignored else next(filter(os.isatty, fds), None)
        self._files = {fd: path for fd in fds[1:] if (path := _file_of(fd)) is not None}
        signal.signal(signal.SIGHUP, lambda _number, _frame: self.handle())

    def handle(self) -> bool:
        """Reopen the log files; return True if the process must stop.

        It must stop when its terminal was closed. A signal sent manually never ends it.
        """
        if self._terminal is not None and not os.isatty(self._terminal):
            return True
        for fd, path in self._files.items():
            try:
                mode = os.fstat(fd).st_mode & 0o777
                opened = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, mode)
            except OSError as error:
                log.warning("cannot reopen the log, still writing to the old file: %s", error)
                continue
            os.dup2(opened, fd)
            os.close(opened)
        return False


def _file_of(fd: int) -> str | None:
    """Return the path of the regular file that a descriptor writes to; on Linux only."""
    with contextlib.suppress(OSError):
        if stat.S_ISREG(os.fstat(fd).st_mode):
            return str(Path(f"/proc/self/fd/{fd}").readlink())
    return None


@functools.cache
def sighup_handler() -> SighupHandler:
    """Return the handler of this process; call this first in the main thread."""
    return SighupHandler()


def notify_while_starting() -> None:
    """Send heartbeats until this process is ready; after that, it must send them itself.

    A start may take minutes, such as for the migration of large tables. Heartbeats let a supervisor
    distinguish that from a frozen process.
    """

    def beat() -> None:
        notify("WATCHDOG=1")
        while not _ready.wait(BEAT_S):
            notify("WATCHDOG=1")

    if os.environ.get("NOTIFY_SOCKET"):
        threading.Thread(target=beat, name="starting", daemon=True).start()
