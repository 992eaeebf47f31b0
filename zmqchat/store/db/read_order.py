"""Decides the order of a node's reads, so that the chat never waits behind lists.

The chat's reads enter the thread pool at once. Each other urgency has a few slots in the pool, and
its remaining reads wait outside. No urgency can take another's slots, so none starves.
"""

from __future__ import annotations

import asyncio
import contextlib
import enum
import heapq
import itertools
from collections.abc import AsyncIterator, Iterator
from typing import Any
from weakref import WeakKeyDictionary


class Urgency(enum.Enum):
    """The purpose of a read."""

    CHAT = enum.auto()  # connecting, resuming, sending, delivering, and the node's own work
    ACTION = enum.auto()  # a new chat, an opened conversation, a change
    LIST = enum.auto()  # lists, panels and programs' reads


_numbers = itertools.count()


class Requester:
    """The request or job for which a task reads."""

    def __init__(self, urgency: Urgency) -> None:
        self.urgency = urgency
        self.number = next(_numbers)
        self.has_written = False
        self._error: type[Exception] | None = None

    def drop_reads(self, error: type[Exception]) -> None:
        """Raise ``error`` in place of any read that needs a slot, unless a write has begun."""
        self._error = error

    def raise_if_dropped(self) -> None:
        if self._error is not None and not self.has_written:
            raise self._error


# Not a context variable: a task that a request starts may serve others, and must not inherit it.
_requesters = WeakKeyDictionary[object, Requester | None]()


def current_requester() -> Requester | None:
    return _requesters.get(asyncio.current_task())


def set_requester(requester: Requester | None, task: asyncio.Future[Any] | None = None) -> None:
    """Attribute the further reads of a task, by default this one. All others are the chat's."""
    _requesters[task or asyncio.current_task()] = requester


@contextlib.contextmanager
def reading_as(urgency: Urgency) -> Iterator[None]:
    """Set the urgency of shared reads. They are never dropped."""
    previous = current_requester()
    set_requester(Requester(urgency))
    try:
        yield
    finally:
        set_requester(previous)


class ReadOrder:
    """Admits reads to a pool of ``threads`` threads."""

    def __init__(self, threads: int) -> None:
        # Lists leave one thread free, however slow their queries are.
        self._slots = {Urgency.ACTION: _Slots(threads), Urgency.LIST: _Slots(threads - 1)}

    @contextlib.asynccontextmanager
    async def admit(self, requester: Requester) -> AsyncIterator[None]:
        """Hold a slot for a read that is not the chat's."""
        slots = self._slots[requester.urgency]
        await slots.acquire(requester.number)
        try:
            requester.raise_if_dropped()
            yield
        finally:
            slots.release()


class _Slots:
    """A semaphore that serves the oldest requester first.

    A request needs several reads. If each joined the end of the queue, all requests of a burst
    would finish together, after their clients' timeouts.
    """

    def __init__(self, count: int) -> None:
        self.waiting: list[tuple[int, int, asyncio.Future[None]]] = []  # a heap
        self._free = count

    async def acquire(self, requester_number: int) -> None:
        if self._free:
            self._free -= 1
            return
        granted = asyncio.get_running_loop().create_future()
        heapq.heappush(self.waiting, (requester_number, next(_numbers), granted))
        try:
            await granted
        except asyncio.CancelledError:
            if not granted.cancelled():  # the slot arrived together with the cancellation
                self.release()
            raise

    def release(self) -> None:
        while self.waiting:
            *_, granted = heapq.heappop(self.waiting)
            if not granted.cancelled():
                granted.set_result(None)
                return
        self._free += 1
