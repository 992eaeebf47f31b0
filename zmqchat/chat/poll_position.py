"""How far a poll of the database has got, and where its next read starts."""

import sys
import time
from typing import NamedTuple

from zmqchat.store.database import Store


def lower_position(position_ms: int, taken_at: float, now_ms: int) -> int:
    """Return a time that no change since ``taken_at``, by `time.monotonic`, is dated before.

    That is the position itself, unless the database's clock was set back. The rule also holds if
    the corrected clock has passed the position since.
    """
    return min(position_ms, now_ms - round((time.monotonic() - taken_at) * 1000))


class PollWindow(NamedTuple):
    """The period that one poll covers, by the database's clock."""

    since_ms: int
    now_ms: int
    began_at: float  # by `time.monotonic`


class PollPosition:
    """Each window starts ``look_back_ms`` before the last finished or skipped poll.

    A change is dated before its commit, so the look-back is how late a commit may be. Windows
    overlap, and the caller must recognize the changes that it has already handled.
    """

    def __init__(self, store: Store, look_back_ms: int) -> None:
        self.checked_ms: int | None = None  # None if the last poll was skipped
        self._checked_at = time.monotonic()
        self._store = store
        self._look_back_ms = look_back_ms
        # The lowest time since the last poll, if the clock was set back. It may have risen again.
        self._lowest_ms = sys.maxsize
        store.time.on_set_back(self._note_set_back)

    def _note_set_back(self) -> None:
        self._lowest_ms = min(self._lowest_ms, self._store.time.set_back_to_ms)

    def skip(self) -> None:
        """Move to the present without a query, since no session needs the changes so far."""
        self.checked_ms, self._checked_at = None, time.monotonic()
        self._lowest_ms = sys.maxsize

    async def begin(self, needed_since_ms: int | None = None) -> PollWindow:
        """Return the next window. ``needed_since_ms`` replaces the time of a skipped poll."""
        began_at = time.monotonic()
        now_ms = await self._store.time_ms()
        if self.checked_ms is not None:
            start_ms = lower_position(self.checked_ms, self._checked_at, now_ms)
        elif needed_since_ms is not None:
            start_ms = min(needed_since_ms, now_ms)
        else:
            start_ms = lower_position(now_ms, self._checked_at, now_ms)
        return PollWindow(min(start_ms, self._lowest_ms) - self._look_back_ms, now_ms, began_at)

    def finish(self, window: PollWindow) -> None:
        """Call this only after handling all changes of the window."""
        self.checked_ms, self._checked_at = window.now_ms, window.began_at
        if window.since_ms <= self._lowest_ms:
            self._lowest_ms = sys.maxsize
