"""Process limits, signals, and the protocol between a process and its supervisor."""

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

# Exit code for a node that stopped because a newer instance is running. A supervisor must not
# restart it, or the two instances would keep replacing each other.
EXIT_REPLACED = 3


def raise_file_limit() -> None:
    """Raise the open-file limit, which also caps connections, to the hard limit."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


_M_TRIM_THRESHOLD, _M_MMAP_THRESHOLD = -1, -3  # mallopt(3)
# Above a file's chunk, so that messages and downloads reuse their memory without system calls.
_LARGE_BLOCK_BYTES = 2**20


def return_freed_memory() -> None:
    """Make glibc return large freed blocks to the system. Other C libraries need no setting.

    By default, freeing a large block raises both thresholds, after which each thread's heap can
    retain up to 64 MiB.
    """
    if mallopt := getattr(ctypes.CDLL(None), "mallopt", None):
        mallopt(_M_MMAP_THRESHOLD, _LARGE_BLOCK_BYTES)
        mallopt(_M_TRIM_THRESHOLD, 2 * _LARGE_BLOCK_BYTES)


def file_limit() -> int:
    """Return the maximum number of open file descriptors."""
    soft, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    return sys.maxsize if soft == resource.RLIM_INFINITY else soft


def count_open_files() -> int | None:
    """Return the number of open file descriptors, or None if it is unavailable."""
    try:
        return sum(1 for _ in Path("/dev/fd").iterdir()) - 1  # exclude the listing's own descriptor
    except OSError:
        return None


_PR_SET_PDEATHSIG = 1  # prctl(2)


def exit_with_parent(parent: int | None) -> None:
    """Kill this process when its parent exits. Does nothing on platforms other than Linux.

    ``parent`` is the parent's process id, which is used to check whether it has already exited. If
    it is None, this function does nothing.
    """
    if parent is None or sys.platform != "linux":
        return
    # SIGKILL also works on a hung or stopped child. Acknowledged messages are already stored.
    ctypes.CDLL(None, use_errno=True).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != parent:
        os.kill(os.getpid(), signal.SIGKILL)


WATCHDOG_INTERVAL_S = 1.0  # interval between watchdog heartbeats
_ready = threading.Event()


def notify_supervisor(state: str) -> None:
    """Report the state of this process to its supervisor: systemd or `zmqchat up`.

    This uses the sd_notify(3) protocol: ``WATCHDOG=1`` repeatedly, ``READY=1`` once.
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
    """Handles SIGHUP, which means that the log was rotated or the terminal was closed.

    Create it early, because SIGHUP terminates the process until a handler is installed.
    """

    def __init__(self) -> None:
        is_ignored = signal.getsignal(signal.SIGHUP) is signal.SIG_IGN  # running under nohup
        fds = (0, 1, 2)
        self._terminal = None if is_ignored else next(filter(os.isatty, fds), None)
        self._files = {fd: path for fd in fds[1:] if (path := _path_for_fd(fd)) is not None}
        signal.signal(signal.SIGHUP, lambda _number, _frame: self.handle())

    def handle(self) -> bool:
        """Reopen the log files; return True if the process must stop.

        The process stops only if its terminal was closed, never on a manually sent SIGHUP.
        """
        if self._terminal is not None and not os.isatty(self._terminal):
            return True
        for fd, path in self._files.items():
            try:
                mode = os.fstat(fd).st_mode & 0o777
                new_fd = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, mode)
            except OSError as error:
                log.warning("cannot reopen the log, still writing to the old file: %s", error)
                continue
            os.dup2(new_fd, fd)
            os.close(new_fd)
        return False


def _path_for_fd(fd: int) -> str | None:
    """Return the path of the regular file behind a descriptor, if any (Linux only)."""
    with contextlib.suppress(OSError):
        if stat.S_ISREG(os.fstat(fd).st_mode):
            return str(Path(f"/proc/self/fd/{fd}").readlink())
    return None


@functools.cache
def install_sighup_handler() -> SighupHandler:
    """Return the process-wide handler, installing it once. Call it from the main thread."""
    return SighupHandler()


def notify_while_starting() -> None:
    """Send heartbeats from a background thread until the process reports that it is ready.

    Startup can take minutes, for example when migrating large tables. Heartbeats let a supervisor
    distinguish a slow start from a frozen process.
    """

    def send_heartbeats() -> None:
        notify_supervisor("WATCHDOG=1")
        while not _ready.wait(WATCHDOG_INTERVAL_S):
            notify_supervisor("WATCHDOG=1")

    if os.environ.get("NOTIFY_SOCKET"):
        threading.Thread(target=send_heartbeats, name="starting", daemon=True).start()
