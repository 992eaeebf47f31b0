"""Decides when events may wait, so that a busy node writes to each desk only once per tick.

Only the write is postponed. Events enter the outboxes as usual, so their order and limits hold.
"""

import asyncio
import time
from collections.abc import Callable

TICK_S = 0.25
# A node is busy once it has had `BURST_EVENTS` more than the quiet rate allows.
QUIET_EVENTS_PER_S = 10.0
BURST_EVENTS = 30.0


class TickBatcher:
    """Measures the rate of events, and runs the tick."""

    def __init__(self, now: Callable[[], float] = time.monotonic) -> None:
        self.is_busy = False  # as of the latest event
        self._now = now
        self._level = 0.0  # a leaky bucket of events
        self._counted_at = 0.0
        self._callbacks: list[Callable[[], None]] = []

    def count_event(self) -> None:
        now = self._now()
        self._level = min(self._level_at(now) + 1.0, BURST_EVENTS + QUIET_EVENTS_PER_S)
        self._counted_at = now
        self.is_busy = self._level > BURST_EVENTS

    def max_delay_s(self) -> float:
        """Return how long a read mark or a typing event may wait for a message right now."""
        return TICK_S if self._level_at(self._now()) > BURST_EVENTS else 0.0

    def _level_at(self, now: float) -> float:
        return max(0.0, self._level - (now - self._counted_at) * QUIET_EVENTS_PER_S)

    def call_at_tick(self, callback: Callable[[], None]) -> None:
        if not self._callbacks:
            asyncio.get_running_loop().call_later(TICK_S, self.tick)
        self._callbacks.append(callback)

    def tick(self) -> None:
        callbacks, self._callbacks = self._callbacks, []
        for callback in callbacks:
            callback()
