"""The command line of ``scripts/attacks``."""

import asyncio
import contextlib
import multiprocessing
import tempfile
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import click

from tests.support.cluster_processes import ClusterProcesses
from tests.support.databases import MariaServer
from tests.tools.attacks.catalogue import ATTACKS, Attack
from tests.tools.attacks.measure import Impact, cost, flood, impact, populate, watched_node
from tests.tools.attacks.watched import LoopTimes


@click.command()
@click.option("--only", default="", help="Filter attacks by name.")
@click.option(
    "--seconds", type=click.FloatRange(0), default=3.0, help="Flood duration; 0 for none."
)
@click.option("--lines", type=click.IntRange(1), default=8, help="Connections per flood.")
@click.option("--mariadb", is_flag=True, help="Use a private MariaDB server instead of SQLite.")
def main(only: str, seconds: float, lines: int, mariadb: bool) -> None:
    """Send the most expensive requests to a local node, and measure their impact.

    "loop ms" is the event loop time per request, "longest" its longest uninterrupted part. One
    address then repeats the request as fast as possible: p50 and p99 are the ACK latencies of other
    customers' messages.
    """
    chosen = [
        (number, attack)
        for number, attack in enumerate(ATTACKS)
        if only in f"{attack.who} {attack.what}"
    ]
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="zmqchat-attacks-")))
        database = stack.enter_context(MariaServer(folder / "mariadb")).fresh() if mariadb else ""
        cluster, times = stack.enter_context(watched_node(folder, database))
        pool = stack.enter_context(ProcessPoolExecutor(1, multiprocessing.get_context("spawn")))
        asyncio.run(_measure(cluster, database, times, chosen, pool, lines, seconds))


async def _measure(
    cluster: ClusterProcesses,
    database: str,
    times: LoopTimes,
    chosen: list[tuple[int, Attack]],
    pool: ProcessPoolExecutor,
    lines: int,
    seconds: float,
) -> None:
    (url,) = cluster.urls
    node = cluster.processes["n1"]
    target = await populate(cluster, database)
    loop = asyncio.get_running_loop()
    heads = ("loop ms", "longest", "times", "busy", "p50 ms", "p99 ms", "MiB")
    print(" " * 40 + "".join(f"{head:>9}" for head in heads))
    if seconds:
        print(
            f"{'no attack':58}{_shown(await impact(url, node, asyncio.sleep(seconds, 0), times))}"
        )
    for number, attack in chosen:
        spent = await cost(target, attack, times)
        line = f"{attack.who + ': ' + attack.what:40}{spent.total_ms:9.1f}{spent.longest_ms:9.1f}"
        if seconds:
            work = loop.run_in_executor(pool, flood, target, number, lines, seconds)
            seen = await impact(url, node, work, times)
            line += _shown(seen)
        print(line, flush=True)


def _shown(seen: Impact) -> str:
    return (
        f"{seen.asked:9}{seen.busy:9.0%}{seen.p50_ms:9.1f}{seen.p99_ms:9.1f}{seen.grown_mib:9.0f}"
    )


if __name__ == "__main__":
    main()
