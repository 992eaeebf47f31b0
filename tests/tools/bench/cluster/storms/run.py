"""Runs the storms, with the builds in turn."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections import Counter
from collections.abc import AsyncIterator, Callable, Sequence
from pathlib import Path
from typing import NamedTuple

from tests.tools.bench.builds import Build
from tests.tools.bench.cluster.installation import Shape
from tests.tools.bench.cluster.storms.figures import Record, summarize
from tests.tools.bench.cluster.storms.servers import HEALTH_INTERVAL_S, StormNodes
from tests.tools.bench.cluster.storms.stage import StormStage
from tests.tools.bench.load import Figures

# They share a stage, in this order: only a reload spreads the clients over both nodes.
FAILOVERS = ("kill", "restart", "reload")
_MESSAGES_PER_CHAT_S = 0.5
_LEAD_S = 3  # of ordinary load, in which the proxy also finds a restarted node
_POLL_S = 0.5


class StormPlan(NamedTuple):
    """Set by the command line."""

    desks: int = 100
    widgets: int = 400
    storm_teams: int = 4
    storm_chats: int = 8
    storm_seconds: float = 20
    surge_seconds: float = 45
    surge_factor: float = 3
    heal_seconds: float = 60


class Storms(contextlib.AsyncExitStack):
    """Keeps a stage for each build, either for the surge or for the failovers."""

    def __init__(
        self, plan: StormPlan, folder: Path, log: Callable[[str], None], *, is_surge: bool
    ) -> None:
        super().__init__()
        self._plan = plan
        self._folder = folder
        self._log = log
        self._is_surge = is_surge
        self._stages: dict[Build, StormStage] = {}
        self._capacity = 0.0  # of the first build, so that all get the same load
        self._chats = min(plan.storm_chats, plan.desks)
        teams = min(plan.storm_teams, plan.desks)
        self._shape = Shape(2, self._chats, teams, untouched=plan.desks - self._chats)
        if is_surge:  # the other half of the agents have customers who await an answer
            self._chats = max(1, self._chats // 2)
            self._shape = Shape(nodes=1, agents=2 * self._chats)
        self._calm = {
            "messages": self._chats * _MESSAGES_PER_CHAT_S,
            "guests": 0.5,
            "views": max(0.5, 0.03 * self._shape.desks),
        }

    async def start(self, builds: Sequence[Build]) -> None:
        async with asyncio.TaskGroup() as group:
            for build in builds:
                group.create_task(self._start(build))

    async def measure(self, name: str, build: Build) -> Figures:
        if build not in self._stages:
            await self._start(build)
        stage = self._stages[build]
        if self._is_surge:
            await self._measure_capacity(stage)
        await stage.nodes.start_missing()
        await stage.set_rates(**self._calm)
        await asyncio.sleep(_LEAD_S)
        self._log(f"measuring {build.label(name)}")
        figures = await self._observe(name, stage)
        await stage.set_rates()
        if stage.proxy and (errors := stage.proxy.take_errors()):
            self._log(f"Caddy's errors: {dict(errors)}")
        is_damaged = figures["unfinished"] or figures["reassigned"]
        if is_damaged or await self._await_finished(stage, time.monotonic()):
            await self._stages.pop(build).aclose()  # it would distort the following turns
        return figures

    async def _start(self, build: Build) -> None:
        self._log(f"starting {build.name or 'this checkout'}: {self._shape}")
        stage = StormStage(build, self._shape, 0 if self._is_surge else self._plan.widgets)
        self._stages[build] = await self.enter_async_context(stage)
        await stage.start(self._folder)
        agents = [f"agent{number}" for number in range(self._shape.agents)]
        await stage.timed("setRoles", agents[: self._chats], agents[self._chats :])
        await asyncio.sleep(_LEAD_S)  # idle desks postpone their renders during the setup
        await stage.call_all("settle")

    async def _measure_capacity(self, stage: StormStage) -> None:
        await stage.visitors("measureCapacity", 1)  # warms up
        capacity = await stage.visitors("measureCapacity", self._plan.surge_seconds / 10)
        self._log(f"{stage.build.name or 'this checkout'} serves {capacity:.0f} views per second")
        self._capacity = self._capacity or capacity

    async def _observe(self, name: str, stage: StormStage) -> Figures:
        window_s = self._plan.surge_seconds if self._is_surge else self._plan.storm_seconds
        victim = await stage.nodes.find_busiest() if name in ("kill", "restart") else ""
        survivors = [node for node in stage.nodes.nodes if node != victim]
        processes = [stage.nodes.processes[node] for node in survivors]
        reassigned, cpu_s = stage.count_reassigned(), sum(one.cpu_s() for one in processes)
        await stage.call_all("reset")
        async with _check_readiness(stage.nodes, survivors) as checks:
            start = time.monotonic()
            await asyncio.gather(self._cause(name, stage, victim), asyncio.sleep(window_s))
            unfinished = await self._await_finished(stage, start + window_s)
            records, end = await stage.call_all("listRecords"), time.monotonic()
        return summarize(records, start, window_s, end) | {
            "failed_checks": sum(not check.result() for check in checks),
            "reassigned": stage.count_reassigned() - reassigned,
            "unfinished": len(unfinished),
            "seconds": end - start,
            "survivor_cpu_s": sum(one.cpu_s() for one in processes) - cpu_s,
        }

    async def _cause(self, name: str, stage: StormStage, victim: str) -> None:
        if name == "kill":
            stage.nodes.kill(victim)
        elif name == "restart":
            await asyncio.to_thread(stage.nodes.stop, victim)
            await stage.nodes.start_missing()
        elif name == "reload":
            assert stage.proxy is not None
            await stage.proxy.reload()
        else:
            views = self._plan.surge_factor * self._capacity
            await stage.set_rates(**self._calm | {"views": views, "guests": 1, "answers": 0.4})
            await asyncio.sleep(self._plan.surge_seconds)
            await stage.set_rates(**self._calm)

    async def _await_finished(self, stage: StormStage, arrived_by: float) -> list[Record]:
        """Return the records that are unfinished at the time limit."""
        deadline = time.monotonic() + self._plan.heal_seconds
        while unfinished := await stage.call_all("listUnfinished", arrived_by):
            if time.monotonic() > deadline:
                kinds = Counter(one["kind"] for one in unfinished)
                self._log(f"not healed: {dict(kinds)}, such as {unfinished[-1]}")
                break
            await asyncio.sleep(_POLL_S)
        return unfinished


@contextlib.asynccontextmanager
async def _check_readiness(
    nodes: StormNodes, names: Sequence[str]
) -> AsyncIterator[list[asyncio.Task[bool]]]:
    checks: list[asyncio.Task[bool]] = []

    async def repeat() -> None:
        while True:
            checks.extend(group.create_task(nodes.is_ready(name)) for name in names)
            await asyncio.sleep(HEALTH_INTERVAL_S)

    async with asyncio.TaskGroup() as group:
        repeating = group.create_task(repeat())
        yield checks
        repeating.cancel()
