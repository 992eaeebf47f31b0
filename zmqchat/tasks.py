"""Background tasks of a node."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import logging
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from typing import Any, TypeVar

from zmqchat.errors import StoreUnavailable

log = logging.getLogger(__name__)

BATCH_SIZE = 100
BATCH_PAUSE_S = 0.02

T = TypeVar("T")


def is_cancelled() -> bool:
    """Whether a `CancelledError` is for the current task, not for the one that it awaits."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


def retrieve_exception(future: asyncio.Future[Any]) -> None:
    """Mark the exception of a future as retrieved, as a callback if nothing may await it."""
    if not future.cancelled():
        future.exception()


class Tasks:
    """Tasks that are not awaited. A failure is logged immediately, and ``failed`` is called.

    Tasks spawned after `cancel` are cancelled, too.
    """

    def __init__(self, failed: Callable[[], None] = lambda: None) -> None:
        self._failed = failed
        self._running: set[asyncio.Task[None]] = set()
        self._cancelled = False

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.get_running_loop().create_task(work)
        self._running.add(task)
        task.add_done_callback(self._on_done)
        if self._cancelled:
            task.cancel()
        return task

    async def finish(self, within_s: float = 1.0) -> None:
        """Wait for running tasks, such as writes to the audit log, then cancel the rest."""
        if self._running:
            await asyncio.wait(self._running, timeout=within_s)
        await self.cancel()

    async def cancel(self) -> None:
        self._cancelled = True
        for task in self._running:
            task.cancel()
        await asyncio.gather(*self._running, return_exceptions=True)

    def _on_done(self, task: asyncio.Task[None]) -> None:
        self._running.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            log.error("background task failed", exc_info=error)
            self._failed()


async def in_batches(values: Iterable[T], work: Callable[[T], object]) -> None:
    """Call ``work`` for thousands of values, in batches that let other tasks run in between."""
    remaining = iter(list(values))
    while batch := list(itertools.islice(remaining, BATCH_SIZE)):
        for value in batch:
            work(value)
        await asyncio.sleep(BATCH_PAUSE_S)


class Repeating:
    """Runs work periodically, and immediately after `soon`.

    ``every_s`` returns the interval before each run; ``min_s`` is the shortest one. A failure of
    the database is logged once as ``cannot {what}``, and so is its recovery.
    """

    def __init__(
        self,
        what: str,
        work: Callable[[], Awaitable[object]],
        every_s: Callable[[], float],
        *,
        min_s: float = 0.1,
    ) -> None:
        self._what = what
        self._work = work
        self._every_s = every_s
        self._min_s = min_s
        self._wake = asyncio.Event()
        self.failing = False  # the database was unavailable in the last run

    def soon(self) -> None:
        self._wake.set()

    async def run(self) -> None:
        while True:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(self._every_s()):
                    await self._wake.wait()
            self._wake.clear()
            try:
                await self._work()
            except StoreUnavailable as error:
                if not self.failing:
                    log.warning("cannot %s, will retry: %s", self._what, error)
                self.failing = True
            else:
                if self.failing:
                    log.info("can %s again", self._what)
                self.failing = False
            await asyncio.sleep(self._min_s)
