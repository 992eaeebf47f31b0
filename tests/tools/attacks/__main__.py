"""The command line of ``scripts/attacks``."""

from __future__ import annotations

import asyncio
import multiprocessing
import tempfile
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import click

from tests.support.processes import ClusterProcesses
from tests.tools.attacks.asks import ASKS, Ask
from tests.tools.attacks.measure import Felt, cost, felt, flood, furnished, watched_node
from tests.tools.attacks.watched import LoopTimes


@click.command()
@click.option("--only", default="", help="What has this in its name.")
@click.option("--seconds", type=click.FloatRange(0), default=3.0, help="Of each flood; 0 for none.")
@click.option("--lines", type=click.IntRange(1), default=8, help="Connections of a flood.")
def main(only: str, seconds: float, lines: int) -> None:
    """Send a node the dearest requests there are, and measure who feels it.

    "loop ms" is how long one keeps the event loop busy, "longest" how long without a break. Then
    one address repeats it, as fast as it is answered: p50 and p99 are those of other customers'
    messages until their ACK.
    """
    chosen = [(number, ask) for number, ask in enumerate(ASKS) if only in f"{ask.who} {ask.what}"]
    with (
        tempfile.TemporaryDirectory(prefix="zmqchat-attacks-") as name,
        watched_node(Path(name)) as (cluster, times),
        ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool,
    ):
        asyncio.run(_measure(cluster, times, chosen, pool, lines, seconds))


async def _measure(
    cluster: ClusterProcesses,
    times: LoopTimes,
    chosen: list[tuple[int, Ask]],
    pool: ProcessPoolExecutor,
    lines: int,
    seconds: float,
) -> None:
    (url,) = cluster.urls
    node = cluster.processes["n1"]
    world = await furnished(cluster)
    loop = asyncio.get_running_loop()
    heads = ("loop ms", "longest", "times", "busy", "p50 ms", "p99 ms", "MiB")
    print(" " * 40 + "".join(f"{head:>9}" for head in heads))
    if seconds:
        print(f"{'nobody':58}{_shown(await felt(url, node, asyncio.sleep(seconds, 0), times))}")
    for number, ask in chosen:
        spent = await cost(world, ask, times)
        line = f"{ask.who + ': ' + ask.what:40}{spent.total_ms:9.1f}{spent.longest_ms:9.1f}"
        if seconds:
            work = loop.run_in_executor(pool, flood, world, number, lines, seconds)
            seen = await felt(url, node, work, times)
            line += _shown(seen)
        print(line, flush=True)


def _shown(felt: Felt) -> str:
    return (
        f"{felt.asked:9}{felt.busy:9.0%}{felt.p50_ms:9.1f}{felt.p99_ms:9.1f}{felt.grown_mib:9.0f}"
    )


if __name__ == "__main__":
    main()
