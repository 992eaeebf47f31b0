"""Summarises and prints benchmark runs: medians, and ratios between scenarios."""

import os
import platform
import statistics
import sys
import time
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

from tests.tools.bench.builds import CHECKOUT, PEERS, Build
from tests.tools.bench.load import Figures

Run = dict[str, Figures]  # by scenario

# These must be zero, or the measurement is invalid.
FAULTS = (
    "lost",
    "doubled",
    "out_of_order",
    "unacknowledged",
    "undelivered",
    "unindexed",
    "not_posted",
    "errors",
    "disconnects",
    "old_cases",
)
# The figure by which builds are compared, by scenario.
_COMPARED = {
    **dict.fromkeys(("windowed", "wide", "steady", "webhook", "https"), "messages_per_cpu_s"),
    "idle": "cpu_percent",
}
_FSYNCS = 50


class Ratio(NamedTuple):
    """A figure of one scenario divided by the same figure of another, in the same run."""

    scenario: str
    figure: str
    yardstick: str

    @property
    def name(self) -> str:
        return f"{self.figure}_to_{self.yardstick}"


RATIOS = (
    Ratio("assist", "p50_ms", "assist_without"),
    Ratio("assist", "p99_ms", "assist_without"),
    Ratio("assist_light", "p50_ms", "assist_light_without"),
    Ratio("assist_light", "p99_ms", "assist_light_without"),
    Ratio("visits_accounts", "cpu_ms_per_connect", "visits_open"),
    Ratio("connects", "cpu_ms_per_connect", "bare_connects"),
    Ratio("connects", "cpu_ms_per_connect_there", "bare_connects"),
    Ratio("connects", "kib_per_connection", "bare_connects"),
)


class Spread(NamedTuple):
    """A figure over all runs."""

    median: float
    least: float
    most: float


Summary = dict[str, dict[str, Spread]]  # by scenario and figure


def add_ratios(run: Run, builds: Sequence[Build] = (CHECKOUT,)) -> None:
    """Add the ratios for which this run has both scenarios."""
    yardsticks = ["echo", *(build.name for build in (*PEERS, *builds) if build.name)]
    between_builds = [
        Ratio(build.label(scenario), figure, f"{yardstick}_{scenario}")
        for build in builds
        for scenario, figure in _COMPARED.items()
        for yardstick in yardsticks
        if yardstick != build.name
    ]
    for ratio in (*between_builds, *RATIOS):
        ours = run.get(ratio.scenario, {}).get(ratio.figure)
        theirs = run.get(ratio.yardstick, {}).get(ratio.figure)
        if ours is not None and theirs:
            run[ratio.scenario][ratio.name] = ours / theirs


def summary(runs: Sequence[Run]) -> Summary:
    """Median, minimum and maximum of every figure. All runs must have the same scenarios."""
    return {
        scenario: {figure: _spread([run[scenario][figure] for run in runs]) for figure in figures}
        for scenario, figures in runs[0].items()
    }


def faults(result: Summary) -> list[str]:
    """One line for each kind of fault that happened in any run."""
    return [
        f"{scenario}: {figure} {spread.least:g} to {spread.most:g}, expected 0"
        for scenario, figures in result.items()
        for figure, spread in figures.items()
        if figure in FAULTS and (spread.least, spread.most) != (0, 0)
    ]


def table(result: Summary) -> Iterable[str]:
    for scenario, figures in result.items():
        yield f"{scenario:<50}{'median':>12}{'least':>12}{'most':>12}"
        for figure, spread in figures.items():
            if figure not in FAULTS:
                cells = "".join(f"{_number(value):>12}" for value in spread)
                yield f"  {_words(figure):<48}{cells}"
        counts = [f"{_words(name)} {figures[name].most:g}" for name in FAULTS if name in figures]
        if counts:
            yield f"  {', '.join(counts)}"
        yield ""


def machine(folder: Path) -> dict[str, str | int | float]:
    """Describe the hardware and software."""
    return {
        "cpu": _cpu_model(),
        "cores": len(os.sched_getaffinity(0)),
        "system": f"{platform.system()} {platform.release()}",
        "python": sys.version.split()[0],
        "load_before": round(os.getloadavg()[0], 2),  # background load
        "fsync_ms": _fsync_ms(folder),
    }


def _spread(values: Sequence[float]) -> Spread:
    return Spread(statistics.median(values), min(values), max(values))


def _number(value: float) -> str:
    if value == int(value) or value >= 1000:
        return f"{value:,.0f}"
    return f"{value:,.1f}" if value >= 100 else f"{value:,.2f}"


def _words(figure: str) -> str:
    return figure.replace("_", " ")


def _cpu_model() -> str:
    for line in Path("/proc/cpuinfo").read_text().splitlines():
        name, _, value = line.partition(":")
        if name.strip() == "model name":
            return value.strip()
    return platform.machine()


def _fsync_ms(folder: Path) -> float:
    """The median time of writing one database page through to the disk, in milliseconds."""
    times = []
    with (folder / "fsync").open("wb", buffering=0) as file:
        for _ in range(_FSYNCS):
            file.write(bytes(4096))
            start = time.perf_counter()
            os.fsync(file.fileno())
            times.append(time.perf_counter() - start)
    return round(1000 * statistics.median(times), 3)
