"""Helpers for background and periodic asyncio tasks."""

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
    """Whether the current task itself is being cancelled, rather than a task it is awaiting."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


def retrieve_exception(future: asyncio.Future[Any]) -> None:
    """Mark an exception as retrieved; a done callback for futures that may never be awaited."""
    if not future.cancelled():
        future.exception()


class Tasks:
    """A group of fire-and-forget tasks. If one fails, it is logged and ``failed`` is called.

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
        """Give running tasks, such as audit log writes, time to finish, then cancel the rest."""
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
    """Call ``work`` for each value, pausing between batches to let other tasks run."""
    remaining = iter(list(values))
    while batch := list(itertools.islice(remaining, BATCH_SIZE)):
        for value in batch:
            work(value)
        await asyncio.sleep(BATCH_PAUSE_S)


class Repeating:
    """Runs work periodically, and immediately after `soon`.

    ``every_s`` returns the delay before each run, and ``min_s`` is the minimum delay. A database
    outage is logged once when it begins, as ``cannot {what}``, and once when it ends.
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
