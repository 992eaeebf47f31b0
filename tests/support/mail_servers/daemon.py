"""A server of many processes, which are killed and frozen together."""

import os
import signal
import socket
from contextlib import suppress
from pathlib import Path

from tests.support.processes import GUARD, Process, wait_until


class Daemon:
    """Call `start` from the main thread: the server is killed when that thread exits."""

    def __init__(self, argv: list[str], port: int, log: Path, pid_file: Path) -> None:
        self.process: Process | None = None
        self._argv = argv
        self._port = port
        self._log = log
        self._pid_file = pid_file

    @property
    def log(self) -> str:
        return self._log.read_text(errors="replace")

    def start(self) -> None:
        """Start the server unless it runs, and wait until it greets a client."""
        if self.process is None:
            self._pid_file.unlink(missing_ok=True)
            self.process = Process(self._log, [*GUARD, "guard", *self._argv])
            wait_until(self._greets, f"{self._argv[0]} to start", state=lambda: self.log)

    def kill(self) -> None:
        """Kill all its processes without warning, if it runs."""
        if self.process is not None:
            self._send(signal.SIGKILL)
            self.process.wait()
            wait_until(lambda: not self._states(), "its processes to end", state=self._states)
            self.process = None

    def restart(self) -> None:
        self.kill()
        self.start()

    def freeze(self) -> None:
        """Stop all its processes until `thaw`. The kernel still accepts connections."""
        assert self.process is not None
        self._send(signal.SIGSTOP)
        self.process.send(signal.SIGCONT)  # the guard
        wait_until(lambda: self._states() == {"T"}, "its processes to stop", state=self._states)

    def thaw(self) -> None:
        self._send(signal.SIGCONT)

    def _send(self, number: signal.Signals) -> None:
        if self.process is not None:
            with suppress(ProcessLookupError):
                os.killpg(self.process.pid, number)

    def _states(self) -> set[str]:
        """The states of its living processes, without the guard."""
        assert self.process is not None
        states = set()
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):  # noqa: PTH208
            with suppress(OSError):  # it has exited
                if os.getpgid(pid) == self.process.pid != pid:
                    states.add(Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0])
        return states - {"Z", "X"}

    def _greets(self) -> bool:
        assert self.process is not None
        assert self.process.returncode is None, self.log
        with suppress(OSError), socket.create_connection(("127.0.0.1", self._port), 5) as client:
            return bool(client.recv(1000))
        return False
