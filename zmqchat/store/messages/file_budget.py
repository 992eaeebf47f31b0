"""Limits the bytes of files that a node's jobs hold in memory together."""

import asyncio
import contextlib
from collections import deque
from collections.abc import AsyncIterator

MAX_HELD_BYTES = 32 * 2**20  # one e-mail of the largest size, and a few photos beside it
MAX_SMALL_BYTES = 2**20


def is_small(size: int) -> bool:
    return size <= MAX_SMALL_BYTES


class FileBudget:
    """Admits jobs that need whole files, in the order of their arrival.

    A small job never waits, and is not counted. A job above the limit runs alone.
    """

    def __init__(self, limit: int = MAX_HELD_BYTES) -> None:
        self.held = 0  # bytes
        self._limit = limit
        self._queue: deque[tuple[int, asyncio.Event]] = deque()

    @property
    def waiting(self) -> int:
        """The number of jobs that wait."""
        return len(self._queue)

    def has_room(self, size: int) -> bool:
        """Whether `reserve` would return without waiting."""
        return is_small(size) or (not self._queue and self._fits(size))

    @contextlib.asynccontextmanager
    async def reserve(self, size: int) -> AsyncIterator[None]:
        """Wait until files of ``size`` bytes may be read. Drop them before leaving the block.

        A job must reserve all its files at once: a nested reservation could wait forever.
        """
        if is_small(size):
            yield
            return
        admitted = asyncio.Event()
        self._queue.append((size, admitted))
        try:
            self._admit()
            await admitted.wait()
            yield
        finally:
            if admitted.is_set():
                self.held -= size
            else:
                self._queue.remove((size, admitted))
            self._admit()

    def _fits(self, size: int) -> bool:
        return not self.held or self.held + size <= self._limit

    def _admit(self) -> None:
        while self._queue and self._fits(self._queue[0][0]):
            size, admitted = self._queue.popleft()
            self.held += size
            admitted.set()
