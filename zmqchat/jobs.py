"""The registry of a node's background work. docs/reference/jobs.md lists its contents."""

import asyncio
from collections.abc import Awaitable, Callable

from zmqchat.tasks import OutageLog, PeriodicTask, SharedTimers, Tasks


class Jobs:
    """Starts and stops all periodic tasks of a node, and runs any job by its name.

    Without ``has_timers``, as in tests, a job runs only after an event has woken it, or by `run`.
    ``report`` gets the outcome of each run of a task that is not essential.
    """

    def __init__(
        self, report: Callable[[str, Exception | None], None], *, has_timers: bool = True
    ) -> None:
        self.failed = asyncio.Event()  # set when an essential task fails
        self.timed: dict[str, Callable[[], Awaitable[None]]] = {}  # runs a timed job to its end
        self.essential: set[PeriodicTask] = set()
        self._report = report
        self._has_timers = has_timers
        self._outage_log = OutageLog()
        self._timers = SharedTimers()
        self._group = Tasks(self.failed.set)
        self._loops: dict[PeriodicTask, asyncio.Task[None]] = {}

    @property
    def tasks(self) -> list[PeriodicTask]:
        return list(self._loops)

    def add(self, *tasks: PeriodicTask, is_essential: bool = False) -> None:
        """Start the tasks that are not running yet.

        After an unexpected error, an essential task sets `failed`; any other is restarted.
        """
        for task in tasks:
            if task not in self._loops:
                task.has_timer = self._has_timers
                task.outage_log = self._outage_log
                task.timers = self._timers
                loop = task.run() if is_essential else task.supervise(self._report)
                self._loops[task] = self._group.spawn(loop)
        if is_essential:
            self.essential.update(tasks)

    async def remove(self, task: PeriodicTask) -> None:
        loop = self._loops.pop(task, None)
        if loop is not None and loop.cancel():
            await asyncio.wait([loop])

    def resume_needed(self) -> None:
        """Set the timers of tasks that have become needed. Call this after a settings change."""
        for task in self._loops:
            task.resume()

    async def run(self, name: str) -> None:
        """Run a job now, after any run in progress, and raise its errors."""
        runs = [*self.timed.items(), *((task.name, task.run_once) for task in self._loops)]
        found = [run for other, run in runs if other == name]
        if not found:
            raise LookupError(f"unknown job {name!r}; expected one of {sorted(dict(runs))}")
        for run in found:
            await run()

    async def stop(self) -> None:
        await self._group.cancel()
