"""The measurements. Each returns the figures of its runs, and raises if a result was wrong."""

import asyncio
import json
import statistics
import subprocess
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from tests.support.cluster_processes import ClusterProcesses
from tests.tools.bench.alternation import alternate
from tests.tools.bench.builds import CHECKOUT
from tests.tools.bench.cluster.scenarios import PEERS, ClusterBench
from tests.tools.bench.load import Figures
from tests.tools.bench.report import Run
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from tests.tools.growth import queries
from tests.tools.growth.stores import history_file
from tests.tools.performance.tables import FAILOVERS, PLAN
from tests.tools.restarts import scenario

RUNS = 3
SPEED_RUNS = 5  # the servers differ by little more than the noise
CONVERSATIONS = 200_000
SETTINGS = Settings(seconds=3)


class Folders(NamedTuple):
    """Where a part finds and puts its files."""

    stores: Path
    scratch: Path


def prepare(stores: Path) -> None:
    """Generate the large database, unless it exists."""
    history_file(stores, CONVERSATIONS)


def speed(folders: Folders) -> list[Run]:
    builds = [CHECKOUT, *PEERS]
    return alternate(("steady", "windowed"), builds, SETTINGS, folders.scratch, SPEED_RUNS)


def connections(folders: Folders) -> list[Run]:
    settings = SETTINGS._replace(messages=5000, warm_up=1000)
    return alternate(("connects",), [CHECKOUT], settings, folders.scratch, RUNS)


def large_files(folders: Folders) -> list[Run]:
    return alternate(("memory",), [CHECKOUT], SETTINGS, folders.scratch, RUNS)


def cluster(names: Sequence[str], folders: Folders) -> list[Run]:
    plan = PLAN._replace(only=names, runs=RUNS)
    bench = ClusterBench(plan, [CHECKOUT], folders.scratch)
    for name in plan.only:
        bench.run(name)
    return bench.runs


def failovers(folders: Folders) -> list[Run]:
    """The cluster benchmark only reports a storm that did not heal; here it is a fault."""
    runs = cluster(FAILOVERS, folders)
    for figures in (figures for run in runs for figures in run.values()):
        has_no_gap = not figures["disconnected_desks"]
        figures["errors"] = figures["unfinished"] + figures["script_errors"] + has_no_gap
    return runs


def searches(folders: Folders) -> list[Run]:
    store = history_file(folders.stores, CONVERSATIONS)
    return [{"sqlite": _time_queries(f"sqlite:///{store}")} for _ in range(RUNS)]


def _time_queries(url: str) -> Figures:
    timings = asyncio.run(queries.measure(url, runs=1, with_typing=False))
    times_ms = [timing.median_ms for timing in timings]
    return {
        "median_ms": statistics.median(times_ms),
        "slowest_ms": max(times_ms),
        "errors": sum(timing.count == queries.FAILED for timing in timings),
    }


def presence(folders: Folders) -> list[Run]:
    runs: list[Run] = [{} for _ in range(RUNS)]
    for number, run in enumerate(runs):
        for topology, forwarders in (("direct", 0), ("forwarder", 2)):
            (folder := folders.scratch / f"{topology}-{number}").mkdir()
            with ClusterProcesses(
                folder, nodes=3, topology=topology, forwarders=forwarders, **scenario.SETTINGS
            ) as processes:
                run[topology] = asyncio.run(_kill_and_freeze(processes))
    return runs


async def _kill_and_freeze(processes: ClusterProcesses) -> Figures:
    scene = await scenario.Scene(processes).start()
    figures = {"killed_s": await scene.kill("n3")}
    await scene.agrees()
    (figures["offline_s"],) = scene.offline_after_s()
    figures["frozen_s"] = await scene.freeze("frozen", "n2")
    await scene.agrees()
    figures["errors"] = len(scene.closed_wrongly())
    await scene.close()
    return figures


def faults(folders: Folders) -> list[Run]:
    return [{"faults": _inject(seed, folders.scratch)} for seed in range(1, RUNS + 1)]


def _inject(seed: int, folder: Path) -> Figures:
    file = folder / "faults.json"
    command = (sys.executable, "-m", "tests.tools.faults", f"--seed={seed}", f"--json={file}")
    if subprocess.run(command, stdout=sys.stderr).returncode:
        raise BenchError(f"scripts/faults --seed {seed} failed")
    found = json.loads(file.read_text())
    return {
        "count": sum(fault["count"] for fault in found["faults"].values()),
        "messages": found["sent"],
        "wrong": sum(found["lost"].values()) + found["doubled"] + found["out_of_order"],
    }


PARTS: dict[str, Callable[[Folders], list[Run]]] = {
    "installations": partial(cluster, ("installations",)),
    "teams": partial(cluster, ("teams",)),
    "distance": partial(cluster, ("distance",)),
    "further-loads": partial(cluster, ("messages", "views")),
    "failovers": failovers,
    "uptime": partial(cluster, ("ageing",)),
    "speed": speed,
    "connections": connections,
    "large-files": large_files,
    "searches": searches,
    "presence": presence,
    "faults": faults,
}
