"""Compares two nodes with suggestions to two without, on copies of one database."""

import asyncio
import contextlib
import random
import shutil
import sqlite3
import statistics
import time
from pathlib import Path

import uvloop

from tests.support.client import PATIENCE_S
from tests.support.cluster_processes import ClusterProcesses
from tests.tools.bench import relay
from tests.tools.bench.builds import CHECKOUT
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.filled import fill
from tests.tools.bench.load import Figures
from tests.tools.bench.scenarios import WINDOWED
from tests.tools.bench.servers import BenchError, Servers
from tests.tools.bench.settings import Settings
from tests.tools.suggestions.desk import RestDesk
from tests.tools.suggestions.quality import GYM, read_set
from zmqchat.config.sections.data import Masking
from zmqchat.features.replies import queries
from zmqchat.features.suggestions.examples import REVISION
from zmqchat.features.suggestions.model.files import DIMENSIONS, MODEL_ID
from zmqchat.store.db.transactions import open_database

COPIES = 5  # of each reply
_SMALL_BYTES = bytes((value % 71 - 35) % 256 for value in range(256))  # about a unit vector


def measure(folder: Path, model_dir: Path, examples: int, rounds: int, seconds: float) -> None:
    _fill(folder / "filled.db", examples)
    runs: dict[bool, list[Figures]] = {False: [], True: []}
    for number in range(rounds):
        for enabled in (True, False) if number % 2 else (False, True):
            runs[enabled].append(_run(folder, model_dir, seconds, enabled=enabled))
    print(f"{examples:,} examples; median (lowest to highest) of {rounds} rounds")
    for name in runs[True][0]:
        off, on = ([run[name] for run in runs[enabled]] for enabled in runs)
        before, after = statistics.median(off), statistics.median(on)
        change = f"{after / before - 1:+.1%}" if "messages" in name else f"{after - before:+.0f}"
        print(f"{name:22} off {_spread(off):28} on {_spread(on):28} {change}")


def _spread(values: list[float]) -> str:
    return f"{statistics.median(values):,.0f} ({min(values):,.0f} to {max(values):,.0f})"


def _fill(path: Path, examples: int) -> None:
    """Store random vectors, which cost as much as real ones."""
    fill(path, examples, examples // 2)
    with open_database(f"sqlite:///{path}", masking=Masking()) as transactions:
        for name, text in read_set(GYM)[0].items():
            for copy in range(COPIES):
                queries.save(transactions, f"{name} {copy}", {"en": text})
        keys = ["", *(reply.key for reply in queries.read(transactions.database))]
    with contextlib.closing(sqlite3.connect(path)) as database, database:
        database.create_function("any_reply", 0, lambda: random.choice(keys))
        database.create_function(
            "any_vector", 0, lambda: random.randbytes(DIMENSIONS).translate(_SMALL_BYTES)
        )
        database.execute(
            "INSERT INTO reply_example"
            " (conversation_id, message_id, version, reply, at, revision, model, vector)"
            " SELECT conversation_id, id, 0, any_reply(), create_time,"
            " ROW_NUMBER() OVER (ORDER BY id), ?, any_vector() FROM message",
            (MODEL_ID,),
        )
        database.execute("INSERT INTO setting (key, value) VALUES (?, ?)", (REVISION, examples))


def _run(folder: Path, model_dir: Path, seconds: float, *, enabled: bool) -> Figures:
    (own := folder / "run").mkdir()
    cluster = ClusterProcesses(
        own,
        own_argv=lambda _, argv: CHECKOUT.command(argv[1:]),
        suggestions={"enabled": enabled, "model_dir": str(model_dir)},
    )
    shutil.copy(folder / "filled.db", cluster.database)
    with cluster:
        figures = uvloop.run(_load(cluster, seconds, enabled=enabled))
    shutil.rmtree(own)
    return figures


async def _load(cluster: ClusterProcesses, seconds: float, *, enabled: bool) -> Figures:
    desks, node = [RestDesk(url) for url in cluster.urls], cluster.processes["n1"]
    if enabled:
        await asyncio.gather(*map(_await_model, desks))
    customers = [await desks[0].receive(one.text) for one in read_set(GYM)[1] if one.reply]
    times_ms, cpu_s = [], node.cpu_s()
    for customer in customers:
        started = time.perf_counter()
        await desks[0].suggested(customer)
        times_ms.append(1000 * (time.perf_counter() - started))
    figures = {
        "suggestion_ms": statistics.median(times_ms),
        "suggestion_p95_ms": statistics.quantiles(times_ms, n=20)[-1],
        "suggestion_cpu_ms": 1000 * (node.cpu_s() - cpu_s) / len(customers),
        "memory_mb": node.rss_kib() * 1024 / 1e6,
    }
    entrances = {name: Entrance(url) for name, url in cluster.url_of.items()}
    settings = Settings(seconds=seconds, warm_up=round(2000 * seconds))
    flow = await relay.keep_in_flight(Servers(cluster.processes, entrances), WINDOWED, settings)
    return figures | {name: flow[name] for name in ("messages_per_s", "messages_per_cpu_s")}


async def _await_model(desk: RestDesk) -> None:
    """Only the model matches Chinese to English. The last reply is prepared last."""
    customer, deadline = await desk.receive("第一次训练免费吗"), time.monotonic() + PATIENCE_S
    while not any(name.startswith("trial") for name in await desk.suggested(customer)):
        if time.monotonic() > deadline:
            raise BenchError("the model did not become ready")
        await asyncio.sleep(0.2)
