"""An event loop that jumps to its next timer whenever nothing else can happen."""

import asyncio
import selectors

START_S = 1000.0  # like `time.monotonic`, the loop's time does not start at 0
START_MS = 1_900_000_000_000
MAX_JUMPS = 10_000  # pings would let a test that waits in vain run forever


class _JumpingSelector(selectors.DefaultSelector):
    elapsed_s = 0.0
    _jumps = 0

    def select(self, timeout=None):
        events = super().select(0)
        if not events and timeout != 0:
            self._jumps += 1
            assert timeout is not None, "the test waits for something that cannot happen"
            assert self._jumps != MAX_JUMPS, "the test seems to wait forever"
            self.elapsed_s += max(timeout, 1e-6)
        return events


class SimulatedLoop(asyncio.SelectorEventLoop):
    """Only for tests without threads or TCP, whose results could arrive after the jump."""

    def __init__(self) -> None:
        self._clock = _JumpingSelector()
        super().__init__(self._clock)

    def time(self) -> float:
        return START_S + self._clock.elapsed_s


def elapsed_s() -> float:
    """Return the simulated time since the start of the test, to the millisecond."""
    return round(asyncio.get_running_loop().time() - START_S, 3)


def now_ms() -> int:
    return START_MS + round(elapsed_s() * 1000)


class SimulatedTime:
    """Replaces the module `time`."""

    @staticmethod
    def monotonic() -> float:
        return asyncio.get_running_loop().time()

    @staticmethod
    def time_ns() -> int:
        return now_ms() * 1_000_000
