"""Lets a node finish all work for one request before the desk sends the next, and counts both."""

import asyncio
import re
import sys
import traceback
from collections import Counter
from typing import Any

from tests.support.client import until
from tests.support.processes import ROOT
from tests.tools.bench.cluster.simulated_desks import Desk
from zmqchat.running_node import RunningNode
from zmqchat.tasks import PeriodicTask

Counts = dict[str, Counter[str]]  # "requests" by route, and "statements" by cause and caller

STEP_MS = 1500  # of the desk's time; it saves a draft and ends the pause of its buttons
_PACKAGE = f"{ROOT}/zmqchat/"
_PLUMBING = tuple(f"{_PACKAGE}store/{path}" for path in ("db/prepared", "db/dialects/", "models/"))
# Tasks in these modules wait for input, for as long as their connection or process lives.
_WAITING = ("web/server/", "client/", "features/email/reading/worker.py")
_IDLE_ITERATIONS = 20  # of the event loop, for chains of callbacks
_BY_THE_CLOCK = ("index messages", "read events for")  # their work depends on the age of the rows


class Callers:
    """Records which function runs each statement."""

    def __init__(self) -> None:
        self.names: list[str] = []

    def add(self, sql: str) -> None:
        if sql.startswith("PRAGMA"):  # chance decides when a pool opens another connection
            return
        for frame, _ in traceback.walk_stack(sys._getframe()):
            code = frame.f_code
            is_ours = code.co_filename.startswith(_PACKAGE) and not code.co_name.startswith("<")
            if is_ours and not code.co_filename.startswith(_PLUMBING):
                self.names.append(f"{code.co_filename.removeprefix(_PACKAGE)} {code.co_name}")
                return
        self.names.append(sql)


class Turns:
    """Takes over the node's jobs: those that were woken run one after the other."""

    def __init__(self, node: RunningNode, desk: Desk, callers: Callers) -> None:
        self._node = node
        self._desk = desk
        self._callers = callers
        self._requests = Counter[str]()
        self._statements = Counter[str]()
        self._jobs: dict[str, PeriodicTask] = {}
        self._permanent_tasks = asyncio.all_tasks()
        self._desk_ms = 0

    async def start(self, cookie: str) -> None:
        for job in self._node.jobs.tasks:
            async with job._one_run:
                await self._node.jobs.remove(job)
            if not job.name.startswith(_BY_THE_CLOCK):
                self._jobs[job.name] = job
        starting = asyncio.create_task(self._desk("start", self._node.record.url, cookie))
        while not starting.done():
            await self.settle("start", duration_ms=0)
            await asyncio.wait([starting], timeout=0.05)
        await starting
        await self.settle("start")

    async def act(self, method: str, *arguments: object) -> None:
        await self._desk(method, *arguments)
        await self.settle("desk")

    async def run_job(self, name: str) -> None:
        self._jobs[name].run_soon()
        await self.settle(name)

    async def settle(self, cause: str, duration_ms: int = STEP_MS) -> None:
        """Count what ``cause`` has started, and all that follows from it."""
        await self._finish(cause)
        self._desk_ms += duration_ms
        while await self._desk("runUntil", self._desk_ms):
            sent = await self._desk("sendNext")
            route = re.sub(r"\bv-[\w-]+|[0-9a-f]{32}|(?<=/)\d+", "ID", sent.partition("?")[0])
            if not route.startswith("EVENT"):
                self._requests[route] += 1
            await self._finish(route)

    def take_counts(self) -> Counts:
        counts = {"requests": self._requests, "statements": self._statements}
        self._requests, self._statements = Counter(), Counter()
        return counts

    async def _finish(self, cause: str) -> None:
        await self._charge(cause)
        while job := next((one for one in self._jobs.values() if one._wake.is_set()), None):
            job._wake.clear()
            await job.run_once()
            await self._charge(job.name)

    async def _charge(self, cause: str) -> None:
        idle = 0
        while idle < _IDLE_ITERATIONS:
            idle = 0 if self._list_work() else idle + 1
            await until("an idle node", lambda: not self._list_work(), self._list_work)
            self._node.services.cluster.flush_online()  # a timer would do so at any later step
            await asyncio.sleep(0)
        self._statements.update(f"{cause}: {name}" for name in self._callers.names)
        self._callers.names.clear()

    def _list_work(self) -> list[object]:
        if self._node.services.store.counts.queue_length:
            return ["the writer"]
        return list(filter(_is_work, asyncio.all_tasks() - self._permanent_tasks))


def _is_work(task: asyncio.Task[Any]) -> bool:
    files = []
    step: Any = task.get_coro()
    while hasattr(step, "cr_code"):
        files.append(step.cr_code.co_filename)
        step = step.cr_await
    ours = [file.removeprefix(_PACKAGE) for file in files if file.startswith(_PACKAGE)]
    return bool(ours) and not ours[-1].startswith(_WAITING)
