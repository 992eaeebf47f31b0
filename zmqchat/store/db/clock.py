"""A node's estimate of the database's clock. Only this module detects that it was set back."""

import asyncio
import contextlib
import logging
import math
import threading
import time
from collections.abc import Callable

from zmqchat.store.db.dialects.base import Clock
from zmqchat.store.db.ids import lowest_id
from zmqchat.store.db.records import LOOK_BACK_MS

log = logging.getLogger(__name__)

TOLERANCE_MS = 2000  # the clock counts as set back only if it falls by more than this
MAX_CLOCK_SKEW_MS = 1000  # a clock difference above this is reported
MAX_UNDERESTIMATE_MS = 250  # limits how far a slow query can lower the estimate


def wall_ms() -> int:
    """Return this machine's time, for timestamps that another system compares with its clock."""
    return time.time_ns() // 1_000_000


def latest_plausible_ms(now_ms: int, lead_ms: int = 0) -> int:
    """Return the latest time that is not evidence of a wrong clock.

    ``lead_ms`` is how far the time may normally lie in the future, such as a retry's longest delay.
    """
    return now_ms + lead_ms + TOLERANCE_MS


def first_future_id(now_ms: int) -> int:
    """Return the lowest message id whose timestamp is later than `latest_plausible_ms`."""
    return lowest_id(latest_plausible_ms(now_ms))


def is_cursor_in_future(since_ms: int, now_ms: int) -> bool:
    """Whether a client's cursor is ahead of the clock, so a node cannot list what it missed."""
    return since_ms > now_ms + LOOK_BACK_MS


def _monotonic_ms() -> int:
    return time.monotonic_ns() // 1_000_000


def describe_skew(behind_ms: int) -> str:
    """Describe a clock's offset from the database's clock.

    >>> describe_skew(2500), describe_skew(-60_000)
    ("2.5 s behind the database's clock", "60.0 s ahead of the database's clock")
    """
    direction = "behind" if behind_ms > 0 else "ahead of"
    return f"{abs(behind_ms) / 1000:.1f} s {direction} the database's clock"


class StoreClock:
    """Estimates the database's time without a query. Any thread may use it.

    Every statement that reads the database's time updates the estimate; see `watch`. Between two
    readings, the estimate advances with the monotonic clock, so a step of this machine's clock does
    not affect it. SQLite needs no estimate: each call of `now_ms` reads the time from ``local``.
    """

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        local: Callable[[], int] | None = None,
        monotonic_ms: Callable[[], int] = _monotonic_ms,
    ) -> None:
        self.highest_ms = 0  # the highest reading of this run
        self.set_back_to_ms = 0  # the first reading after the clock was last set back
        self._loop = loop
        self._local = local
        self._monotonic_ms = monotonic_ms
        self._offset_ms = wall_ms() - monotonic_ms()  # the estimate minus the monotonic clock
        self._last_ms = 0  # the newest reading
        self._last_started_ms = -math.inf  # when its statement began, by the monotonic clock
        self._callbacks: list[Callable[[], object]] = []
        self._lock = threading.Lock()

    def now_ms(self) -> int:
        """Return the estimate. It falls when the database's clock is set back."""
        if self._local:
            return self._read(self._local)
        return self._monotonic_ms() + self._offset_ms

    @property
    def skew_ms(self) -> int:
        """How far this machine's clock is behind the database's."""
        return 0 if self._local else self.now_ms() - wall_ms()

    def on_set_back(self, callback: Callable[[], object]) -> None:
        """Call ``callback`` in the event loop whenever the database's clock is set back."""
        self._callbacks.append(callback)

    def watch(self, clock: Clock) -> Clock:
        """Return a clock that reads ``clock``, and updates this object with each reading."""
        return lambda cursor: self._read(lambda: clock(cursor))

    def _read(self, read_ms: Callable[[], int]) -> int:
        started_ms, previous_ms = self._monotonic_ms(), self._last_ms
        reading_ms = read_ms()
        with self._lock:
            self.highest_ms = max(self.highest_ms, reading_ms)
            if started_ms >= self._last_started_ms:  # or else a newer statement was faster
                self._estimate(reading_ms, started_ms)
                # Only a reading from before this statement is certain to be the older one.
                self._report_fall(min(previous_ms, self._last_ms), reading_ms)
                self._last_ms, self._last_started_ms = reading_ms, started_ms
        return reading_ms

    def _estimate(self, reading_ms: int, started_ms: int) -> None:
        # The database read its clock at an unknown point during the query, so a reading only bounds
        # the offset. Prefer a low estimate, because a timestamp that is too late makes clients miss
        # messages.
        min_ms, max_ms = reading_ms - self._monotonic_ms(), reading_ms - started_ms
        if self._offset_ms < min_ms:
            self._offset_ms = min_ms
        elif self._offset_ms > max_ms:
            self._offset_ms = max(min_ms, max_ms - MAX_UNDERESTIMATE_MS)

    def _report_fall(self, previous_ms: int, reading_ms: int) -> None:
        if (fall_ms := previous_ms - reading_ms) <= TOLERANCE_MS:
            return
        self.set_back_to_ms = reading_ms
        log.warning("the database's clock was set back by at least %.0f s", fall_ms / 1000)
        with contextlib.suppress(RuntimeError):  # the loop was closed before the store
            for callback in self._callbacks:
                self._loop.call_soon_threadsafe(callback)


class Pause:
    """A period in which a job does not repeat an action. It ends if the clock is set back.

    >>> pause = Pause()
    >>> pause.start(50_000, 1000)
    >>> [pause.is_active(now_ms) for now_ms in (48_000, 50_999, 51_000)]
    [True, True, False]
    >>> pause.start(50_000, 60_000)
    >>> [pause.is_active(now_ms) for now_ms in (90_000, 87_999, 90_000)]
    [True, False, False]
    """

    def __init__(self) -> None:
        self._period_ms = range(0)

    def start(self, now_ms: int, duration_ms: int) -> None:
        self._period_ms = range(now_ms - TOLERANCE_MS, now_ms + duration_ms)

    def end(self) -> None:
        self._period_ms = range(0)

    def is_active(self, now_ms: int) -> bool:
        period_ms = self._period_ms
        is_active = period_ms.start <= now_ms < period_ms.stop
        self._period_ms = range(now_ms - TOLERANCE_MS, period_ms.stop) if is_active else range(0)
        return is_active
