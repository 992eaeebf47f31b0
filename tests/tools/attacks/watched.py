"""``python -m zmqchat``, instrumented to record its event loop's busy time in a file.

The file is the first argument. It records CPU time, which hardly depends on the machine's load.
"""

import asyncio
import mmap
import sys
import time
from pathlib import Path


class LoopTimes:
    """An event loop's busy time in seconds: total, and longest uninterrupted."""

    def __init__(self, file: Path) -> None:
        if not file.exists():
            file.write_bytes(bytes(16))
        with file.open("r+b") as opened:
            self._seconds = memoryview(mmap.mmap(opened.fileno(), 16)).cast("d")

    def add(self, seconds: float) -> None:
        self._seconds[0] += seconds
        self._seconds[1] = max(self._seconds[1], seconds)

    def take(self) -> tuple[float, float]:
        """Return both times, and reset them."""
        total, longest = self._seconds
        self._seconds[0] = self._seconds[1] = 0.0
        return total, longest


def watch(times: LoopTimes) -> None:
    """Measure all callbacks of the event loop."""
    run = asyncio.Handle._run

    def timed(handle: asyncio.Handle) -> None:
        start = time.thread_time()
        run(handle)
        times.add(time.thread_time() - start)

    asyncio.Handle._run = timed  # type: ignore[method-assign, assignment]
    sys.modules["uvloop"] = None  # type: ignore[assignment]  # it bypasses asyncio.Handle


if __name__ == "__main__":
    watch(LoopTimes(Path(sys.argv[1])))
    from zmqchat.cli.main import main

    main(sys.argv[2:])
