"""Helpers for background and periodic asyncio tasks."""

import asyncio
import contextlib
import itertools
import logging
import math
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from typing import Any

from zmqchat.errors import NodeStopping, StartError, StoreUnavailable

log = logging.getLogger(__name__)

BATCH_SIZE = 100
BATCH_PAUSE_S = 0.02
RESTART_AFTER_S = 60.0  # after an unexpected error in a supervised task
OUTAGE_QUIET_S = 600.0  # tasks that fail within this time after a warning share that warning
GRID_S = 0.5  # timers expire on this grid, because waking the process costs more than most polls
WIDE_GRIDS_S = (5.0, 1.0)  # for multiples of these, so that the same polls always meet
_GRID_ORIGIN = round(time.monotonic(), 3)  # differs between nodes, so that they don't query in step
_TIMER_ERROR_S = 0.002  # uvloop counts whole milliseconds


async def wait_shared[Result](future: asyncio.Future[Result]) -> Result:
    """Wait for a future that outlives a cancelled caller.

    `asyncio.shield` would log an error if it fails after that, such as an expected outage.
    """
    if not future.done():
        await asyncio.wait([future])
    return future.result()


def is_cancelled() -> bool:
    """Whether the current task itself is being cancelled, as opposed to a task that it awaits."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


def retrieve_exception(future: asyncio.Future[Any]) -> None:
    """Mark a future's exception as retrieved.

    Use as a done callback for futures that may never be awaited.
    """
    if not future.cancelled():
        future.exception()


class Tasks:
    """A group of fire-and-forget tasks. A failure is logged, and ``on_failure`` is called.

    Tasks spawned after `cancel` are cancelled, too.
    """

    def __init__(self, on_failure: Callable[[], None] = lambda: None) -> None:
        self._on_failure = on_failure
        self._running: set[asyncio.Task[None]] = set()
        self._is_cancelled = False

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.get_running_loop().create_task(work)
        self._running.add(task)
        task.add_done_callback(self._on_done)
        if self._is_cancelled:
            task.cancel()
        return task

    async def finish(self, within_s: float = 1.0) -> None:
        """Give running tasks, such as audit log writes, time to finish, then cancel the rest."""
        if self._running:
            await asyncio.wait(self._running, timeout=within_s)
        await self.cancel()

    async def cancel(self) -> None:
        self._is_cancelled = True
        for task in self._running:
            task.cancel()
        await asyncio.gather(*self._running, return_exceptions=True)

    def _on_done(self, task: asyncio.Task[None]) -> None:
        self._running.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            log.error("background task failed", exc_info=error)
            self._on_failure()


class Batcher[T, Result]:
    """Runs ``work`` for one batch at a time. Items that arrive meanwhile form the next batch.

    Each batch first waits ``gather_s()`` seconds for more items.
    """

    def __init__(
        self,
        work: Callable[[set[T]], Awaitable[Result]],
        gather_s: Callable[[], float] = lambda: 0,
    ) -> None:
        self._work = work
        self._gather_s = gather_s
        self._items: set[T] = set()
        self._next_batch: asyncio.Task[Result] | None = None
        self._current_batch: asyncio.Task[Result] | None = None

    async def submit(self, item: T) -> Result:
        """Add an item to the next batch, and return the result of that batch.

        Raises `NodeStopping` if `stop` ends the batch.
        """
        self._items.add(item)
        if self._next_batch is None:
            self._next_batch = asyncio.create_task(self._run_after(self._current_batch))
            # If all callers are cancelled, nothing else retrieves the task's exception.
            self._next_batch.add_done_callback(retrieve_exception)
        try:
            return await wait_shared(self._next_batch)
        except asyncio.CancelledError:
            if is_cancelled():
                raise
            raise NodeStopping from None

    async def _run_after(self, previous: asyncio.Task[Result] | None) -> Result:
        if previous is not None and not previous.done():
            await asyncio.wait([previous])
        if pause_s := self._gather_s():
            await asyncio.sleep(pause_s)
        items, self._items = self._items, set()
        self._current_batch, self._next_batch = self._next_batch, None
        return await self._work(items)

    async def stop(self) -> None:
        tasks = [task for task in (self._current_batch, self._next_batch) if task is not None]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def run_in_batches[T](values: Iterable[T], work: Callable[[T], object]) -> None:
    """Call ``work`` for each value, pausing between batches to let other tasks run."""
    remaining = iter(list(values))
    while batch := list(itertools.islice(remaining, BATCH_SIZE)):
        for value in batch:
            work(value)
        await asyncio.sleep(BATCH_PAUSE_S)


def align_to_grid(now: float, delay_s: float, grid_s: float = GRID_S) -> float:
    """Shorten a delay, by at most half, so that it ends together with other timers.

    ``now`` is the event loop's time. A delay below ``grid_s`` is returned unchanged.
    """
    if not grid_s <= delay_s < math.inf:
        return delay_s
    excess_s = (now + delay_s - _GRID_ORIGIN + _TIMER_ERROR_S) % grid_s - _TIMER_ERROR_S
    return max(delay_s - excess_s, delay_s / 2)


class SharedTimers:
    """Sets the events of one grid point in one callback, so that their tasks can share a query."""

    def __init__(self) -> None:
        self._timers: dict[float, tuple[asyncio.TimerHandle, list[asyncio.Event]]] = {}

    def start(self, event: asyncio.Event, delay_s: float) -> Callable[[], None]:
        """Set ``event`` after at most ``delay_s``. Return a function, to be called in any case."""
        loop = asyncio.get_running_loop()
        now = loop.time()
        grid_s = next((one for one in WIDE_GRIDS_S if delay_s % one == 0), GRID_S)
        delay_s = align_to_grid(now, delay_s, grid_s)
        key = round(now + delay_s - _GRID_ORIGIN, 3)
        if key not in self._timers:
            self._timers[key] = loop.call_later(delay_s, self._expire, key), []
        timer, events = entry = self._timers[key]
        events.append(event)

        def cancel() -> None:
            events.remove(event)
            if not events and self._timers.get(key) is entry:
                timer.cancel()
                del self._timers[key]

        return cancel

    def _expire(self, key: float) -> None:
        for event in self._timers.pop(key)[1]:
            event.set()


class OutageLog:
    """Logs a database outage once for all tasks that share this object."""

    def __init__(self) -> None:
        self._warned_at = -math.inf

    def failed(self, name: str, error: StoreUnavailable) -> None:
        # The time limit keeps a task that fails alone from hiding a later outage.
        is_new = time.monotonic() - self._warned_at > OUTAGE_QUIET_S
        if is_new:
            self._warned_at = time.monotonic()
        (log.warning if is_new else log.debug)("cannot %s, will retry: %s", name, error)

    def recovered(self, name: str) -> None:
        (log.info if self._warned_at > -math.inf else log.debug)("can %s again", name)
        self._warned_at = -math.inf


class PeriodicTask:
    """Calls ``work`` periodically, and immediately after `run_soon`.

    ``interval_s`` returns the longest delay before each run; see `align_to_grid`. Runs are at least
    ``min_s`` apart, even after `run_soon`. ``name`` is a verb phrase such as "reload the
    settings". It appears in the log if the task is the first to notice a database outage.

    While ``is_needed`` returns False, the task neither runs nor has a timer. It is asked again
    after `run_soon` and `resume`.
    """

    def __init__(
        self,
        name: str,
        work: Callable[[], Awaitable[object]],
        interval_s: Callable[[], float],
        *,
        min_s: float = 0.1,
        is_needed: Callable[[], bool] = lambda: True,
    ) -> None:
        self.name = name
        self._work = work
        self.interval_s = interval_s
        self._min_s = min_s
        self.is_needed = is_needed
        self.has_timer = True
        self._wake = asyncio.Event()
        self._one_run = asyncio.Lock()
        self._is_waiting = False
        self._cancel_timer: Callable[[], None] | None = None
        self.is_failing = False  # whether the database was unavailable during the last run
        self.last_success_began = -math.inf  # by `time.monotonic`
        self.outage_log = OutageLog()
        self.timers = SharedTimers()

    def run_soon(self) -> None:
        self._wake.set()

    def resume(self) -> None:
        """Set the timer if the task is needed, and is waiting without one."""
        if self._is_waiting and self._cancel_timer is None and self.has_timer and self.is_needed():
            self._cancel_timer = self.timers.start(self._wake, self.interval_s())

    async def run_once(self) -> None:
        async with self._one_run:
            if self.is_needed():
                began = time.monotonic()
                await self._work()
                self.last_success_began = began

    def paused(self) -> contextlib.AbstractAsyncContextManager[None]:
        """Wait for the current run, and start no other one until the block ends."""
        return self._one_run

    async def supervise(self, report: Callable[[str, Exception | None], None]) -> None:
        """Like `run`, but survive unexpected errors, and report the outcome of each run."""
        while True:
            try:
                await self.run(lambda: report(self.name, None))
            except StartError as error:  # no bug: its text says what the operator must fix
                log.warning("cannot %s, will retry in %d s: %s", self.name, RESTART_AFTER_S, error)
                report(self.name, error)
            except Exception as error:
                log.exception("cannot %s, will retry in %d s", self.name, RESTART_AFTER_S)
                report(self.name, error)
            await asyncio.sleep(RESTART_AFTER_S)
            self.run_soon()

    async def run(self, on_success: Callable[[], None] = lambda: None) -> None:
        min_s = 0.0  # the first run need not wait
        while True:
            await self._wait_until_due(min_s)
            min_s = self._min_s
            try:
                await self.run_once()
            except StoreUnavailable as error:
                if not self.is_failing:
                    self.outage_log.failed(self.name, error)
                self.is_failing = True
            else:
                if self.is_failing:
                    self.outage_log.recovered(self.name)
                self.is_failing = False
                on_success()

    async def _wait_until_due(self, min_s: float) -> None:
        loop = asyncio.get_running_loop()
        started = loop.time()
        if self._wake.is_set():
            await asyncio.sleep(min_s)
        else:
            self._is_waiting = True
            try:
                self.resume()
                await self._wake.wait()
            finally:
                if self._cancel_timer is not None:
                    self._cancel_timer()
                self._is_waiting, self._cancel_timer = False, None
            if (remaining_s := started + min_s - loop.time()) > 0:
                await asyncio.sleep(remaining_s)
        self._wake.clear()
