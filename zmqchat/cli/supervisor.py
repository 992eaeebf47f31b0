"""Process supervision: runs a child process, and restarts it when it exits or hangs.

Output is forwarded line by line. The child signals readiness with a line that begins with
``NAME ready: ``.
"""

import asyncio
import contextlib
import enum
import math
import os
import signal
import socket
import sys
import time
from collections.abc import Callable
from typing import NamedTuple

from zmqchat.backoff import exponential
from zmqchat.process import EXIT_REPLACED

_MAX_LINE_BYTES = 65_536
_OUTPUT_DRAIN_TIMEOUT_S = 1.0  # timeout for reading the last output of a child
_MAX_POLL_S = 1.0  # maximum interval between heartbeat checks
_MIN_POLLS = 5  # minimum number of checks within each deadline
_MAX_NOTIFICATION_BYTES = 4096

WriteLine = Callable[[str, str], None]  # takes the name of the source, and a line


class Program(NamedTuple):
    """A program's name and command line."""

    name: str
    argv: tuple[str, ...]


class Timeouts(NamedTuple):
    """Delays and deadlines, in seconds."""

    first_delay_s: float = 1.0  # initial restart delay, doubled after each restart
    max_delay_s: float = 30.0
    stable_uptime_s: float = 10.0  # the delay is reset if the child ran this long
    start_s: float = 30.0  # timeout for the first heartbeat; startup itself may take longer
    heartbeat_s: float = 20.0  # maximum gap between heartbeats
    stop_s: float = 15.0  # time allowed to exit after SIGTERM or STOPPING=1


class Backoff:
    """Calculates the delay before a child is restarted."""

    def __init__(self, timeouts: Timeouts) -> None:
        self._timeouts = timeouts
        self._retries = -1

    def next_delay(self, uptime_s: float) -> float:
        timeouts = self._timeouts
        self._retries = 0 if uptime_s >= timeouts.stable_uptime_s else self._retries + 1
        return exponential(self._retries, timeouts.first_delay_s, timeouts.max_delay_s)


class Phase(enum.Enum):
    """A child's lifecycle phase; the value is the message logged when the phase times out."""

    STARTING = "sent no heartbeat within {:g} s of its start"
    RUNNING = "sent no heartbeat for {:g} s"
    UNWATCHED = "runs, but sends no heartbeats"  # never times out
    STOPPING = "did not stop within {:g} s"


class Watchdog:
    """Detects a frozen child from its missing heartbeats, using the sd_notify(3) protocol.

    Heartbeats work on Linux only. Elsewhere, only the deadline for stopping is enforced.
    """

    def __init__(self, timeouts: Timeouts) -> None:
        is_linux = sys.platform == "linux"
        self._phase_timeouts = {
            Phase.STARTING: timeouts.start_s if is_linux else math.inf,
            Phase.RUNNING: timeouts.heartbeat_s,
            Phase.UNWATCHED: math.inf,
            Phase.STOPPING: timeouts.stop_s,
        }
        self._poll_s = min(
            _MAX_POLL_S, *(limit / _MIN_POLLS for limit in self._phase_timeouts.values())
        )
        self._phase = Phase.STARTING
        self._waited_s = 0.0
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.setblocking(False)
        if is_linux:
            self._socket.bind("")  # the kernel picks an abstract address

    @property
    def environment(self) -> dict[str, str]:
        address = os.fsdecode(self._socket.getsockname())
        return {**os.environ, "NOTIFY_SOCKET": address.replace("\0", "@", 1)}

    async def wait_for_timeout(self) -> str:
        """Wait until the child misses the deadline of its phase, and return a description.

        The wait is measured in polls rather than elapsed time, so that periods when the supervisor
        itself was frozen do not count.
        """
        while self._waited_s < self._phase_timeouts[self._phase]:
            await asyncio.sleep(self._poll_s)
            self._waited_s += self._poll_s
            self._receive_notifications()
        return self._phase.value.format(self._phase_timeouts[self._phase])

    def mark_ready(self) -> None:
        """Record that the child is running, even if it never sends a heartbeat."""
        if self._phase is Phase.STARTING:
            self._enter(Phase.UNWATCHED)

    def mark_stopping(self) -> None:
        """Record that the child was asked to stop, or is stopping on its own."""
        self._enter(Phase.STOPPING)

    def close(self) -> None:
        self._socket.close()

    def _enter(self, phase: Phase) -> None:
        if self._phase is not Phase.STOPPING:
            self._phase, self._waited_s = phase, 0.0

    def _receive_notifications(self) -> None:
        with contextlib.suppress(BlockingIOError):
            while True:
                state = self._socket.recv(_MAX_NOTIFICATION_BYTES)
                if state == b"WATCHDOG=1":
                    self._enter(Phase.RUNNING)
                elif state == b"STOPPING=1":
                    self.mark_stopping()


class Child:
    """A supervised program; ``on_ready`` is called each time it reports that it is ready."""

    def __init__(
        self,
        program: Program,
        timeouts: Timeouts,
        write_line: WriteLine,
        log: Callable[[str], None],
        on_ready: Callable[[], None],
    ) -> None:
        self.name = program.name
        self.was_ready = False  # whether it has ever been ready
        self._is_ready = False  # reset on every restart
        self.url: str | None = None  # public URL, parsed from the ready line
        self._argv = program.argv
        self._timeouts = timeouts
        self._write_line = write_line  # forwards the child's output
        self._log = log  # logs restarts and timeouts
        self._on_ready = on_ready
        self._process: asyncio.subprocess.Process | None = None

    async def supervise(self) -> int:
        """Keep the child running until cancelled, or return the exit code of a failed start.

        A start has failed if the program exits with an error code without ever having been ready.
        Its output explains the error, and a retry would not help. A node that was replaced by a
        newer instance is not restarted either.
        """
        backoff = Backoff(self._timeouts)
        while True:
            started = time.monotonic()
            with contextlib.closing(Watchdog(self._timeouts)) as watchdog:
                code = await self._run_once(watchdog)
            if code == EXIT_REPLACED or (code > 0 and not self.was_ready):
                return code
            await self.wait_for_restart(code, backoff.next_delay(time.monotonic() - started))

    async def wait_for_restart(self, code: int, delay_s: float) -> None:
        self._log(f"{self.name} {describe_exit(code)}; restarting in {delay_s:g} s")
        await asyncio.sleep(delay_s)

    def kill(self) -> None:
        if self._process is not None:
            with contextlib.suppress(ProcessLookupError):
                self._process.kill()

    def send_sighup(self) -> None:
        """Make the child reload its certificate, unless the child is still starting."""
        if self._process is not None and self._is_ready:
            with contextlib.suppress(ProcessLookupError):
                self._process.send_signal(signal.SIGHUP)

    async def _run_once(self, watchdog: Watchdog) -> int:
        self._is_ready = False
        self._process = process = await asyncio.create_subprocess_exec(
            *self._argv,
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
            start_new_session=True,
            env=watchdog.environment,
        )
        assert process.stdout is not None  # noqa: S101 - stdout is a pipe
        reader = asyncio.create_task(self._forward_output(process.stdout, watchdog))
        watcher = asyncio.create_task(self._kill_on_timeout(watchdog))
        try:
            return await process.wait()
        except asyncio.CancelledError:
            watchdog.mark_stopping()
            with contextlib.suppress(ProcessLookupError):
                process.terminate()
            await process.wait()
            raise
        finally:
            watcher.cancel()
            await asyncio.wait({reader}, timeout=_OUTPUT_DRAIN_TIMEOUT_S)
            reader.cancel()
            self._process = None

    async def _kill_on_timeout(self, watchdog: Watchdog) -> None:
        reason = await watchdog.wait_for_timeout()
        self._log(f"{self.name} {reason}: killed")
        self.kill()

    async def _forward_output(self, output: asyncio.StreamReader, watchdog: Watchdog) -> None:
        partial_line = b""
        while chunk := await output.read(_MAX_LINE_BYTES):
            *lines, partial_line = (partial_line + chunk).split(b"\n")
            for line in lines:
                self._on_line(line, watchdog)
            if len(partial_line) >= _MAX_LINE_BYTES:
                self._on_line(partial_line, watchdog)
                partial_line = b""
        if partial_line:
            self._on_line(partial_line, watchdog)

    def _on_line(self, line: bytes, watchdog: Watchdog) -> None:
        text = line.decode(errors="replace").rstrip()
        self._write_line(self.name, text)
        _, prefix, addresses = text.partition(f"{self.name} ready: ")
        if prefix and text.startswith(prefix):
            address = addresses.partition(" ")[0]
            self.url = address if address.startswith("http") else None
            self.was_ready = self._is_ready = True
            watchdog.mark_ready()
            self._on_ready()


def describe_exit(code: int) -> str:
    return (
        f"exited with code {code}" if code >= 0 else f"was killed by {signal.Signals(-code).name}"
    )
