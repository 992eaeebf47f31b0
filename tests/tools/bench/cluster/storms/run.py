"""Runs the storms, with the builds in turn."""

import asyncio
import contextlib
import itertools
import signal
import time
from collections import Counter
from collections.abc import AsyncIterator, Callable, Sequence
from pathlib import Path
from typing import NamedTuple

from tests.tools.bench.builds import Build
from tests.tools.bench.cluster.installation import Shape
from tests.tools.bench.cluster.storms.figures import (
    Record,
    count_cores,
    count_moves,
    subtract_calm,
    summarize,
)
from tests.tools.bench.cluster.storms.servers import HEALTH_INTERVAL_S, StormNodes
from tests.tools.bench.cluster.storms.stage import StormStage
from tests.tools.bench.load import Figures

# They share a stage, in this order: only the last three can spread the clients over both nodes.
FAILOVERS = ("kill", "fallback", "freeze", "restart", "reload", "pauses")
_MESSAGES_PER_CHAT_S = 0.5
_LEAD_S = 3  # of ordinary load, in which the proxy also finds a restarted node
_MIN_UPTIME_S = 12  # a node replays no gap that may have begun before its own start
_NOTICE_S = 11  # until every page has had a ping fail
_VERDICT_INTERVAL_S = 30  # a page of 0.11 follows at most one verdict in this time
_PAUSING_S = 30
_PAUSE_S = 3  # long enough for a verdict, and too short for a timeout
_BETWEEN_PAUSES_S = (1, 2, 3)
_AFTER_PAUSES_S = 20
_POLL_S = 0.5


class StormPlan(NamedTuple):
    """Set by the command line."""

    desks: int = 100
    widgets: int = 400
    shift: int = 2100
    storm_teams: int = 4
    storm_chats: int = 8
    storm_seconds: float = 20
    surge_seconds: float = 45
    surge_factor: float = 3
    heal_seconds: float = 120
    net_costs: bool = True  # they need a measurement of the calm load after each failover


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
        self._next_freeze_at: dict[Build, float] = {}
        self._last_pause_end = 0.0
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
        else:
            await self._work_shift(stage)
            ready_at = stage.nodes.last_start_at + _MIN_UPTIME_S
            if name == "freeze":
                ready_at = max(ready_at, self._next_freeze_at.get(build, 0))
            await asyncio.sleep(max(0, ready_at - _LEAD_S - time.monotonic()))
        await stage.set_rates(**self._calm)
        await asyncio.sleep(_LEAD_S)
        self._log(f"measuring {build.label(name)}")
        figures = await self._observe(name, stage)
        if self._plan.net_costs and not self._is_surge:
            figures |= subtract_calm(figures, await self._observe_calm(stage))
        await stage.set_rates()
        if stage.proxy and (errors := stage.proxy.take_errors()):
            self._log(f"Caddy's errors: {dict(errors)}")
        is_damaged = figures["unfinished"] or figures["reassigned"]
        if is_damaged or await self._await_finished(stage, time.monotonic()):
            await self._stages.pop(build).aclose()  # it would distort the following turns
        else:
            await stage.nodes.start_missing()
        return figures

    async def _start(self, build: Build) -> None:
        self._log(f"starting {build.name or 'this checkout'}: {self._shape}")
        stage = StormStage(build, self._shape, 0 if self._is_surge else self._plan.widgets)
        self._stages[build] = await self.enter_async_context(stage)
        await stage.start(self._folder)
        if not self._is_surge:
            stage.store_shift(self._plan.shift)
        agents = [f"agent{number}" for number in range(self._shape.agents)]
        await stage.timed("setRoles", agents[: self._chats], agents[self._chats :])
        await asyncio.sleep(_LEAD_S)  # idle desks postpone their renders during the setup
        await stage.call_all("settle")

    async def _work_shift(self, stage: StormStage) -> None:
        """This precedes each storm, since a reload makes a desk fresh again."""
        teams = {f"agent{number}": self._shape.team(number) for number in range(self._shape.desks)}
        counts = await stage.call_all("workShift", teams)
        assert min(counts) >= self._plan.shift, counts
        self._log(f"each desk has seen {min(counts)} done conversations")
        await asyncio.sleep(_LEAD_S)  # for the idle desks' renders

    async def _measure_capacity(self, stage: StormStage) -> None:
        await stage.visitors("measureCapacity", 1)  # warms up
        capacity = await stage.visitors("measureCapacity", self._plan.surge_seconds / 10)
        self._log(f"{stage.build.name or 'this checkout'} serves {capacity:.0f} views per second")
        self._capacity = self._capacity or capacity

    async def _observe(self, name: str, stage: StormStage) -> Figures:
        window_s = self._plan.surge_seconds if self._is_surge else self._plan.storm_seconds
        victim = "" if name in ("reload", "surge", "pauses") else await stage.nodes.find_busiest()
        survivors = [node for node in stage.nodes.nodes if node != victim]
        if name == "fallback":
            await stage.change_settings(survivors[0])
        reassigned = stage.count_reassigned()
        await stage.call_all("reset")
        before = stage.read_counters()
        async with _check_readiness(stage.nodes, survivors) as checks:
            start = time.monotonic()
            await asyncio.gather(self._cause(name, stage, victim), asyncio.sleep(window_s))
            unfinished = await self._await_finished(stage, start + window_s)
            records, end = await stage.call_all("listRecords"), time.monotonic()
            used = _read_used(stage, before)
        if name == "freeze":
            stage.nodes.kill(victim)
        calm_from = self._last_pause_end if name == "pauses" else start
        return summarize(records, start, window_s, end, is_silent=name == "freeze") | {
            **count_moves(records, calm_from),
            "failed_checks": sum(not check.result() for check in checks),
            "reassigned": stage.count_reassigned() - reassigned,
            "unfinished": len(unfinished),
            **used,
            **count_cores(used),
        }

    async def _observe_calm(self, stage: StormStage) -> Figures:
        """This follows the storm, so that the same nodes run and have the same clients."""
        running = [name for name, one in stage.nodes.processes.items() if one.returncode is None]
        async with _check_readiness(stage.nodes, running):
            before = stage.read_counters()
            await asyncio.sleep(self._plan.storm_seconds / 2)
            used = _read_used(stage, before)
            records = await stage.call_all("listRecords")
        kinds = Counter(one["kind"] for one in records if one["at"] >= before["seconds"])
        return used | {"desk_requests": kinds["desk_request"]}

    async def _cause(self, name: str, stage: StormStage, victim: str) -> None:
        if name in ("kill", "fallback"):
            stage.nodes.kill(victim)
        elif name == "freeze":
            stage.nodes.send(victim, signal.SIGSTOP)
            await asyncio.sleep(_NOTICE_S)
            self._next_freeze_at[stage.build] = time.monotonic() + _VERDICT_INTERVAL_S
        elif name == "pauses":
            await self._pause_in_turn(stage.nodes)
            await asyncio.sleep(_AFTER_PAUSES_S)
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

    async def _pause_in_turn(self, nodes: StormNodes) -> None:
        end = time.monotonic() + _PAUSING_S
        gaps_s = itertools.cycle(_BETWEEN_PAUSES_S)
        for name in itertools.cycle(nodes.nodes):
            nodes.send(name, signal.SIGSTOP)
            await asyncio.sleep(_PAUSE_S)
            nodes.send(name, signal.SIGCONT)
            self._last_pause_end = time.monotonic()
            if self._last_pause_end >= end:
                return
            await asyncio.sleep(next(gaps_s))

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


def _read_used(stage: StormStage, before: Figures) -> Figures:
    return {name: value - before[name] for name, value in stage.read_counters().items()}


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
