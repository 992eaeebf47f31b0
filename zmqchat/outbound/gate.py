"""Limits the connections to one receiver, and probes it with one item at a time while it fails."""

import asyncio
import contextlib
import enum
import itertools
import random
import time
from collections.abc import AsyncIterator, Hashable

FIRST_PAUSE_S = 1.0  # after a failure of the receiver; doubles with each further one
PAUSE_STEP_S = 0.25  # added for each item that fails, since the item may be the cause
MAX_PAUSE_S = 60.0
MAX_ITEM_PAUSE_S = 1.0  # the items behind it may be fine
MAX_HOLD_S = 600.0
MAX_FAILED_ITEMS = 10_000


class Priority(enum.IntEnum):
    """The order in which waiting items pass."""

    INTERACTIVE = 0  # a person is waiting, so it also passes during a pause
    ALERT = 1
    NORMAL = 2
    RETRY = 3
    NOTICE = 4  # mail to many


class Gate:
    """A circuit breaker for at most ``limit`` concurrent attempts.

    After a failure, items pass one by one, with a growing pause. The first success lets the others
    follow. An item that keeps failing while others succeed does not hold them up. Nor does a large
    item, whose result may take minutes.
    """

    def __init__(self, limit: int) -> None:
        self.recoveries = 0  # changes when items that have failed should be retried at once
        self._limit = limit
        self._active = 0
        self._large = 0  # of the active items
        self._pause_s = 0.0  # 0 while the receiver works
        self._paused_until = 0.0  # time.monotonic()
        self._held_until = 0.0  # likewise
        self._failed_items: dict[Hashable, None] = {}  # oldest first
        self._waiting: set[tuple[Priority, int]] = set()
        self._numbers = itertools.count()
        self._changed = asyncio.Event()

    @contextlib.asynccontextmanager
    async def enter(
        self, priority: Priority = Priority.NORMAL, *, is_large: bool = False
    ) -> AsyncIterator[None]:
        """Wait until an attempt is allowed. Report its result before leaving the block."""
        is_held = self._held_until > time.monotonic()
        if self._waiting or self._pause_s or is_held or self._active >= self._limit:
            await self._wait_for_turn(priority)
        self._active += 1
        self._large += is_large
        try:
            yield
        finally:
            self._active -= 1
            self._large -= is_large
            self._wake()

    async def _wait_for_turn(self, priority: Priority) -> None:
        ticket = (priority, next(self._numbers))
        self._waiting.add(ticket)
        try:
            while (delay_s := self._delay_s(ticket)) != 0:
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(delay_s):
                        await self._changed.wait()
        finally:
            self._waiting.remove(ticket)
            self._wake()

    def _delay_s(self, ticket: tuple[Priority, int]) -> float | None:
        """Return how long an item must wait, or None if that depends on other items."""
        is_probe = self._pause_s > 0 and ticket[0] is not Priority.INTERACTIVE
        is_full = self._active >= self._limit or (is_probe and self._active > self._large)
        if is_full or ticket != min(self._waiting):
            return None
        until = max(self._held_until, self._paused_until if is_probe else 0)
        return 0 if ticket[0] is Priority.INTERACTIVE else max(0.0, until - time.monotonic())

    def _wake(self) -> None:
        if self._waiting:
            self._changed.set()
            self._changed.clear()

    def recover(self) -> None:
        """End the probing, after a success or a change of the receiver's settings."""
        if self._pause_s:
            self._pause_s = self._paused_until = 0.0
            self.recoveries += 1
            self._wake()

    def receiver_failed(self) -> None:
        """Report a failure that would have hit any item, such as a refused login."""
        self._pause(max(FIRST_PAUSE_S, 2 * self._pause_s))

    def hold(self, seconds: float) -> None:
        """Pause as long as the receiver has asked, even if a concurrent attempt succeeds."""
        self._held_until = max(self._held_until, time.monotonic() + min(seconds, MAX_HOLD_S))

    def item_failed(self, item: Hashable) -> None:
        """Report a failure that either the item or the receiver may have caused."""
        if item in self._failed_items:
            self._pause(min(self._pause_s, MAX_ITEM_PAUSE_S))
            return
        if len(self._failed_items) >= MAX_FAILED_ITEMS:
            del self._failed_items[next(iter(self._failed_items))]
        self._failed_items[item] = None
        self._pause(min(self._pause_s + PAUSE_STEP_S, MAX_ITEM_PAUSE_S))

    def _pause(self, pause_s: float) -> None:
        now = time.monotonic()
        if now >= self._paused_until:  # concurrent attempts count as one
            self._pause_s = min(pause_s, MAX_PAUSE_S)
            self._paused_until = now + self._pause_s * random.uniform(0.5, 1)  # noqa: S311 - jitter
