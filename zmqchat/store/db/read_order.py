"""Decides the order of a node's reads, so that the chat never waits behind lists.

The chat's reads enter the thread pool at once. Each other urgency has a few slots in the pool, and
its remaining reads wait outside. No urgency can take another's slots, so none starves.
"""

import asyncio
import bisect
import contextlib
import enum
import itertools
import time
from collections.abc import AsyncIterator, Iterator
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

# A page abandons a request after 12 s. If one has waited this long for its first read, it would
# probably be abandoned halfway. A client that waits even longer is patient, and gets its turn.
LATE_FROM_S = 8
LATE_UNTIL_S = 14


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
        self.since = time.monotonic()
        self.admitted_as: Urgency | None = None  # the urgency of its last read
        self.has_written = False
        self._error: type[Exception] | None = None

    @property
    def is_late(self) -> bool:
        age_s = time.monotonic() - self.since
        return self.urgency is Urgency.LIST and LATE_FROM_S < age_s < LATE_UNTIL_S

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
        await slots.acquire(requester)
        requester.admitted_as = requester.urgency
        try:
            requester.raise_if_dropped()
            yield
        finally:
            slots.release()


class _WaitingRead(NamedTuple):
    """A read that needs a slot."""

    is_first: bool  # of its requester
    requester: Requester
    granted: asyncio.Future[None]


class _Slots:
    """A semaphore that serves the oldest requester first.

    A request needs several reads. If each joined the end of the queue, all requests of a burst
    would finish together, after their clients' timeouts. While the oldest is late, the newest goes
    first; otherwise a long queue would spend all its time on requests that never finish.
    """

    def __init__(self, count: int) -> None:
        self.waiting: list[_WaitingRead] = []  # begun requests, then the others; oldest first
        self._free = count

    async def acquire(self, requester: Requester) -> None:
        if self._free:
            self._free -= 1
            return
        granted = asyncio.get_running_loop().create_future()
        read = _WaitingRead(requester.admitted_as is not requester.urgency, requester, granted)
        bisect.insort(self.waiting, read, key=lambda one: (one.is_first, one.requester.number))
        try:
            await granted
        except asyncio.CancelledError:
            if not granted.cancelled():  # the slot arrived together with the cancellation
                self.release()
            raise

    def release(self) -> None:
        while self.waiting:
            oldest = self.waiting[0]
            index = -1 if oldest.is_first and oldest.requester.is_late else 0
            granted = self.waiting.pop(index).granted
            if not granted.cancelled():
                granted.set_result(None)
                return
        self._free += 1
