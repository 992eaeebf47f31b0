"""Freezes a process at a harmless moment; Linux only."""

import re
import signal
from pathlib import Path

from tests.support.processes import Process, thread_states, wait_until

# In WAL mode, a transaction locks some of the bytes 120 to 127 of SQLite's -shm file.
TRANSACTION_LOCK = re.compile(r"^lock:.* 12[0-7] 12[0-8]$", re.MULTILINE)


def freeze(process: Process) -> None:
    """Stop a process until SIGCONT, outside any SQLite transaction, and wait until it has stopped.

    A frozen writer would block all other writers, and a frozen reader would block checkpoints.
    """

    def states() -> set[str]:
        return set(thread_states(process.pid))

    def locks() -> list[str]:
        files = Path(f"/proc/{process.pid}/fdinfo").iterdir()
        return [lock for file in files for lock in TRANSACTION_LOCK.findall(file.read_text())]

    def attempt() -> bool:
        process.send(signal.SIGSTOP)
        wait_until(lambda: states() == {"T"}, "all threads to stop", state=states)
        if locks():
            process.send(signal.SIGCONT)
            return False
        return True

    wait_until(attempt, "a moment between transactions", state=lambda: process.output_tail)
