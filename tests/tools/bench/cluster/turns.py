"""Lets running installations take turns under a load, and subtracts their idle cost."""

import asyncio
from collections import Counter
from collections.abc import Sequence

from tests.tools.bench.cluster.installation import Installation
from tests.tools.bench.cluster.people import People
from tests.tools.bench.load import Figures
from tests.tools.bench.relay import percentiles

COSTS = ("cpu_ms", "database_cpu_ms", "statements", "desk_requests", "desk_bytes")


class Load:
    """Work of one kind on one installation. Costs are reported per unit, such as a note."""

    def __init__(self, installation: Installation) -> None:
        self.installation = installation
        self.people = People(installation)

    async def warm_up(self) -> None:
        """Prepare the load, and cause the costs that occur only once."""

    async def run(self) -> int:
        """Return the number of units."""
        raise NotImplementedError

    async def finish(self) -> None:
        """Wait for the work that nodes do later. It counts, but the next turn may begin."""
        await self.installation.await_index()

    async def close(self) -> None:
        """Disconnect the customers."""


async def take_turns(
    loads: Sequence[Load], runs: int, idle_s: float, *, together: bool = False
) -> list[list[Figures]]:
    """Return the figures of each run, by load.

    Loads that run ``together`` share the machine's changes of speed, which cancel out in a ratio.
    """
    alone = asyncio.Lock()  # first in, first out
    turn = asyncio.Barrier(len(loads)) if together else alone
    try:
        await asyncio.gather(*(_warm_up(load, alone) for load in loads))
        return await asyncio.gather(*(_measure(load, turn, runs, idle_s) for load in loads))
    finally:
        for load in loads:
            await load.close()


async def _warm_up(load: Load, turn: asyncio.Lock) -> None:
    async with turn:
        await load.warm_up()
    await load.finish()


async def _measure(
    load: Load, turn: asyncio.Lock | asyncio.Barrier, runs: int, idle_s: float
) -> list[Figures]:
    """The time spent waiting for a turn gives the idle cost."""
    read = load.installation.read_counters
    idle = Counter[str]()
    measured = []
    after = await read()
    for _ in range(runs):
        await asyncio.sleep(idle_s)
        load.people.latencies.clear()
        async with turn:
            before = await read()
            idle.update(_subtract(before, after))
            units = await load.run()
            busy = _subtract(await read(), before)
        await load.finish()
        after = await read()
        measured.append((_subtract(after, before), units, _describe_turn(load, busy)))
    nodes = load.installation.shape.nodes
    return [net_costs(used, dict(idle), units, nodes) | more for used, units, more in measured]


def net_costs(used: Figures, idle: Figures, units: int, nodes: int) -> Figures:
    """The cost per unit, less what an idle cluster uses in the same time."""
    per_s = {name: value / idle["seconds"] for name, value in idle.items()}
    net = {name: used[name] - per_s[name] * used["seconds"] for name in COSTS}
    return {
        "count": units,
        **{f"{name}_each": cost / units for name, cost in net.items()},
        "total_cpu_ms_each": (net["cpu_ms"] + net["database_cpu_ms"]) / units,
        "cpu_ms_each_per_node": net["cpu_ms"] / units / nodes,
        "untouched_requests_each": used["untouched_requests"] / units,  # with their polls
        "idle_cores": per_s["cpu_ms"] / 1000,
        "idle_database_cores": per_s["database_cpu_ms"] / 1000,
        "idle_generator_cores": per_s["generator_cpu_ms"] / 1000,
        "idle_statements_per_s": per_s["statements"],
    }


def _describe_turn(load: Load, busy: Figures) -> Figures:
    figures = {
        f"{name}_{percentile}": percentiles(seconds)[percentile]
        for name, seconds in sorted(load.people.latencies.items())
        for percentile in ("p50_ms", "max_ms")
    }
    return figures | {
        "seconds": busy["seconds"],
        "generator_cores": busy["generator_cpu_ms"] / 1000 / busy["seconds"],
        **load.installation.read_peaks(),
        # These are faults: an overloaded cluster looks cheap, since desks merge requests.
        "errors": busy["desk_failures"],
        "disconnects": busy["desk_connects"],
    }


def _subtract(after: Figures, before: Figures) -> Figures:
    return {name: value - before[name] for name, value in after.items()}
