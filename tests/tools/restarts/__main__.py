"""The command line of ``scripts/restarts``."""

import asyncio
import itertools
import statistics
import tempfile
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click
from rich.console import Console
from rich.table import Table

from tests.support.balancers import BALANCERS, BalancedCluster, find_program
from tests.support.browser import chromium
from tests.support.browser.pages import Windows
from tests.support.cluster_processes import ClusterProcesses
from tests.tools.restarts.balancer import restart_and_kill
from tests.tools.restarts.forwarder import Absence, restart, take_away
from tests.tools.restarts.rolling import Crowd, Rolled
from tests.tools.restarts.scenario import SETTINGS, Scene
from tests.tools.restarts.storm import Storm, arriving, returning
from tests.tools.simulation.measure import Spread

TOPOLOGIES = (("direct", 0), ("forwarder", 2))
VICTIMS = ("n5", "n4", "n3")
FREEZES = 3
STORM_FIGURES = (
    "connected after, s",
    "attempts refused",
    "agent's messages before, ms",
    "meanwhile",
    "customers' messages before, ms",
    "meanwhile",
    "reported offline",
    "node memory before / peak, MiB",
)


@contextmanager
def _cluster(
    nodes: int, topology: str, forwarders: int, **settings: Any
) -> Iterator[ClusterProcesses]:
    with (
        tempfile.TemporaryDirectory() as folder,
        ClusterProcesses(
            Path(folder),
            nodes=nodes,
            topology=topology,
            forwarders=forwarders,
            **SETTINGS,
            **settings,
        ) as cluster,
    ):
        yield cluster


def _show(title: str, columns: Sequence[str], *rows: Sequence[str]) -> None:
    table = Table(title=title)
    for name in columns:
        table.add_column(name, justify="right")
    for row in rows:
        table.add_row(*row)
    Console().print(table)


def _median_and_most(seconds: Sequence[float]) -> str:
    return f"{statistics.median(seconds):.2f} / {max(seconds):.2f}" if seconds else ""


@click.group()
def main() -> None:
    """Stop, kill and freeze nodes and forwarders of a local cluster, and check presence.

    Exits with 1 if a desk received incorrect presence, or if a message or a page was lost.
    """


@main.command()
@click.option(
    "--kills", "count", default=20, show_default=True, type=click.IntRange(1), help="Per topology."
)
def kills(count: int) -> None:
    """Kill and freeze nodes of a five-node cluster, in both topologies.

    With two forwarders, the kills are repeated while one forwarder restarts.
    """

    async def kill_and_freeze(cluster: ClusterProcesses) -> tuple[list[str], int]:
        scene = await Scene(cluster).start()
        victims = itertools.cycle(VICTIMS)
        hidden_s = [await scene.kill(next(victims)) for _ in range(count)]
        forwarders = itertools.cycle(cluster.forwarders)
        half_s = [
            await restart(scene, next(forwarders), next(victims))
            for _ in range(count if cluster.forwarders else 0)
        ]
        await scene.agrees()
        frozen_s = [await scene.freeze(f"frozen{i}", next(victims)) for i in range(FREEZES)]
        await scene.agrees()
        wrong = len(scene.closed_wrongly())
        times = (hidden_s, half_s, scene.offline_after_s(), frozen_s)
        await scene.close()
        return [*map(_median_and_most, times), str(wrong)], wrong

    rows, wrong = [], 0
    for topology, forwarders in TOPOLOGIES:
        with _cluster(5, topology, forwarders) as cluster:
            row, more = asyncio.run(kill_and_freeze(cluster))
        rows.append([topology, *row])
        wrong += more
    columns = (
        "mesh",
        "killed: not online",
        "the same without a forwarder",
        "killed: offline",
        "frozen: not online",
        "wrong",
    )
    _show("Seconds until the last desk knows; median / max", columns, *rows)
    raise SystemExit(bool(wrong))


@main.command()
@click.option("--away", default=30.0, show_default=True, help="Seconds without the forwarder.")
def forwarder(away: float) -> None:
    """Kill the only forwarder of two nodes, and start it again."""

    async def absence(cluster: ClusterProcesses) -> Absence:
        scene = await Scene(cluster).start()
        found = await take_away(scene, away)
        await scene.close()
        return found

    with _cluster(2, "forwarder", 1) as cluster:
        *times, wrong = asyncio.run(absence(cluster))
    columns = ("others unknown", "back: all online", "back: who left offline", "wrong")
    row = [*(f"{seconds:.2f}" for seconds in times), str(len(wrong))]
    _show("The only forwarder: seconds until the last desk knows", columns, row)
    raise SystemExit(bool(wrong))


@main.command()
@click.option("--clients", default=500, show_default=True, type=click.IntRange(3))
def rolling(clients: int) -> None:
    """Restart three nodes in turn under client load, in both topologies."""

    async def roll(cluster: ClusterProcesses) -> Rolled:
        crowd = Crowd(cluster, clients)
        await crowd.start()
        found = await crowd.roll()
        await crowd.stop()
        return found

    rows, mistakes = [], []
    for topology, forwarders in TOPOLOGIES:
        with _cluster(3, topology, forwarders) as cluster:
            found = asyncio.run(roll(cluster))
        losses, wrong = str(len(found.outages_s)), str(len(found.mistakes))
        rows.append([topology, losses, _median_and_most(found.outages_s), wrong])
        mistakes += found.mistakes
    columns = ("mesh", "losses", "median / max", "presence errors")
    _show("Seconds from the loss of a socket to the next connection", columns, *rows)
    for mistake in mistakes:
        click.echo(mistake)
    raise SystemExit(bool(mistakes))


@main.command()
@click.option("--clients", default=500, show_default=True, type=click.IntRange(3))
@click.option("--proxy", default="caddy", show_default=True, type=click.Choice(BALANCERS))
def balancer(clients: int, proxy: str) -> None:
    """Restart, then kill, each of three nodes behind one address, while customers chat."""
    with tempfile.TemporaryDirectory() as folder, chromium() as browser:
        if (program := find_program(proxy)) is None or browser is None:
            raise click.ClickException(f"this needs {proxy} and Chromium; run scripts/test first")
        with BalancedCluster(Path(folder), program) as cluster:
            found = restart_and_kill(cluster, Windows(browser), clients, len(cluster.nodes))
    _show(
        f"{clients} customers behind {proxy}; every message arrived once and in order",
        ("", ""),
        ("messages", str(2 * len(found.answers_s))),
        ("seconds until the answer, median / max", _median_and_most(found.answers_s)),
        ("reconnections", str(found.connections - clients)),
        ("pages loaded", str(found.pages)),
        ("pages failed", str(len(found.page_failures))),
    )
    for failure in found.page_failures:
        click.echo(failure)
    raise SystemExit(bool(found.page_failures))


@main.command()
@click.option("--arriving", "arrive", default=5000, show_default=True, type=click.IntRange(1))
@click.option("--within", default=5.0, show_default=True, help="Arrival period in seconds.")
@click.option("--returning", "come_back", default=3000, show_default=True, type=click.IntRange(1))
def storm(arrive: int, within: float, come_back: int) -> None:
    """Measure connection storms: mass arrival at three nodes, and failover from a dead node.

    Limits are the defaults; each customer has a separate IP address.
    """
    storms: dict[str, Callable[[ClusterProcesses], Coroutine[Any, Any, Storm]]] = {
        f"{arrive} arrive within {within:g} s": lambda cluster: arriving(cluster, arrive, within),
        f"{come_back} lose their node": lambda cluster: returning(cluster, come_back),
    }
    found = []
    for begin in storms.values():
        with _cluster(3, "forwarder", 2, limits={}) as cluster:
            found.append(asyncio.run(begin(cluster)))
    figures = zip(STORM_FIGURES, *map(_figures, found), strict=True)
    _show("Storms; median / 99th percentile / max", ("", *storms), *figures)
    raise SystemExit(any(one.reported_offline for one in found))


def _figures(storm: Storm) -> list[str]:
    """The values for `STORM_FIGURES`."""
    quiet, busy = storm.quiet, storm.busy
    spreads = (quiet.agent_s, busy.agent_s, quiet.customer_s, busy.customer_s)
    return [
        " / ".join(f"{seconds:.2f}" for seconds in Spread.of(storm.arrival.waits_s())),
        str(storm.arrival.refused),
        *(" / ".join(f"{1000 * seconds:.0f}" for seconds in one) for one in spreads),
        str(storm.reported_offline),
        f"{quiet.peak_mib:.0f} / {busy.peak_mib:.0f}",
    ]


if __name__ == "__main__":
    main()
