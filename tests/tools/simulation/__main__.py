"""The command line of ``scripts/simulate``."""

import gc
import sys
import time
from pathlib import Path

import click
from rich.console import Console
from rich.table import Table

from tests.tools.simulation import plot
from tests.tools.simulation.measure import Case, Row, convergence_time, crash, make_world, quiet
from tests.tools.simulation.timeline import SimulationError
from tests.tools.simulation.world import World
from zmqchat.cluster.heartbeats import heartbeat_interval_s

MAX_DIRECT_NODES = 50  # nodes in a direct mesh; above that forwarders are the better choice
FAULTS_S = 30.0
MAX_FAULT_NODES = 100  # nodes, with faults at random: each is checked at every step

QUICK = [
    *(Case(nodes, 0.0, nodes <= MAX_DIRECT_NODES, 20.0) for nodes in (3, 10, 100)),
    *(Case(nodes, 0.0, direct=False, seconds=20.0) for nodes in (3, 10)),
    *(Case(nodes, 0.3, direct=False, seconds=60.0) for nodes in (3, 10, 100)),
    Case(10, 0.5, direct=False, seconds=60.0),
]
FULL = [
    *(Case(nodes, 0.0, direct=True, seconds=60.0) for nodes in (2, 3, 10, 50)),
    *(Case(nodes, 0.0, direct=False, seconds=60.0) for nodes in (3, 10, 100, 250, 1000)),
    *(Case(nodes, 0.3, direct=False, seconds=300.0) for nodes in (3, 10, 100, 1000)),
    *(Case(nodes, 0.5, direct=False, seconds=300.0) for nodes in (10, 100)),
]


def run(case: Case, seed: int) -> Row:
    """Simulate one case, each measurement in a fresh world."""
    flow = quiet(_world(case, seed), case.seconds)
    if case.loss:
        return Row(case, flow, None, None)
    found = crash(_world(case, seed))
    converged_s = (
        convergence_time(_world(case, seed), FAULTS_S) if case.nodes <= MAX_FAULT_NODES else None
    )
    return Row(case, flow, found, converged_s)


def _world(case: Case, seed: int) -> World:
    gc.unfreeze()
    gc.collect()
    return make_world(case.nodes, seed, direct=case.direct, loss=case.loss)


def show(rows: list[Row], console: Console) -> None:
    table = Table(title="Simulated gossip; seconds, p50 / p99 / max")
    for name in (
        "nodes",
        "T",
        "mesh",
        "loss",
        "watched",
        "false deaths",
        "join or leave visible",
        "crash: unknown",
        "crash: down",
        "converged after faults",
        "B/s per node",
    ):
        table.add_column(name, justify="right")
    for case, flow, found, converged_s in rows:
        table.add_row(
            str(case.nodes),
            f"{heartbeat_interval_s(case.nodes):g}",
            "direct" if case.direct else "forwarder",
            f"{case.loss:.0%}",
            f"{case.seconds:g} s",
            str(flow.false_deaths),
            _three(flow.visible),
            _three(found.unknown) if found else "",
            _three(found.down) if found else "",
            f"{converged_s:.2f}" if converged_s is not None else "",
            f"{flow.bytes_per_second:,.0f}",
        )
    console.print(table)


def _three(values: tuple[float, float, float]) -> str:
    return " / ".join(f"{value:.3g}" for value in values)


@click.command()
@click.option("--full", is_flag=True, help="Up to 1000 nodes and 300 s: takes about an hour.")
@click.option("--nodes", type=click.IntRange(2, 1000), help="Simulate only this cluster size.")
@click.option("--loss", type=click.FloatRange(0, 0.9), default=0.0, help="With --nodes. [0]")
@click.option("--seconds", type=click.FloatRange(1), default=20.0, help="With --nodes. [20]")
@click.option("--direct", is_flag=True, help="With --nodes: without forwarders.")
@click.option("--seed", type=int, default=1, show_default=True, help="Random seed.")
@click.option(
    "--plot", "plot_to", type=click.Path(path_type=Path), help="Save a plot to this file."
)
def main(
    *,
    full: bool,
    nodes: int | None,
    loss: float,
    seconds: float,
    direct: bool,
    seed: int,
    plot_to: Path | None,
) -> None:
    """Simulate clusters, and print the latency and accuracy of presence."""
    console = Console(width=160 if not sys.stdout.isatty() else None)
    cases = FULL if full else QUICK
    if nodes is not None:
        cases = [Case(nodes, loss, direct, seconds)]
    rows = []
    for case in cases:
        started = time.monotonic()
        try:
            rows.append(run(case, seed))
        except SimulationError as error:
            raise click.ClickException(str(error)) from None
        console.print(f"{case.nodes} nodes done in {time.monotonic() - started:.0f} s", style="dim")
    show(rows, console)
    if plot_to is not None:
        plot.draw(rows, plot_to)
        console.print(f"plot saved to {plot_to}")


if __name__ == "__main__":
    main()
