"""Measures two nodes on SQLite after a tenth of the conversations, after all, and restarted."""

import asyncio
import contextlib
import json
import math
import re
import sqlite3
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from tests.support.accounts import Person, bearer
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import PATIENCE_S, ROOT, ZMQCHAT
from tests.support.template_database import copy_template
from tests.tools.bench.cluster.ageing import watched_node
from tests.tools.bench.cluster.ageing.traffic import PASSING_AGENT, STAYING_AGENT, Traffic
from tests.tools.bench.cluster.installation import UNINDEXED
from tests.tools.bench.entrances import Tickets
from tests.tools.bench.load import Figures
from tests.tools.bench.report import Run
from tests.tools.bench.servers import CLUSTER, BenchError
from zmqchat.chat.messages import feeds, recovery
from zmqchat.features.search import indexer
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.tokens import Tokens
from zmqchat.store.accounts import accounts
from zmqchat.store.db import nodes
from zmqchat.store.db.transactions import open_database

YOUNG, OLD, RESTARTED = "ageing_young", "ageing_old", "ageing_restarted"
_POLL_S = 0.25
_STALL_S = 30 + PATIENCE_S  # without progress; the index may be minutes behind


class AgeingPlan(NamedTuple):
    """``constants`` replace those of the nodes, by module."""

    age: int = 100_000  # conversations
    idle_seconds: float = 30.0
    constants: Mapping[str, Mapping[str, float]] = {feeds.__name__: {"FORGET_AFTER_S": 2.0}}


QUICK_AGEING = AgeingPlan(
    age=200,
    idle_seconds=0.5,
    constants={
        feeds.__name__: {"FORGET_AFTER_S": 0.2},
        recovery.__name__: {"RECHECK_S": 0.2, "LOOK_BACK_MS": 500},
        indexer.__name__: {"IDLE_MS": 100, "COLLECT_S": 0.1, "MAX_WAIT_S": 0.5},
    },
)


class Ageing:
    """One run, in an empty folder."""

    def __init__(self, plan: AgeingPlan, folder: Path, log: Callable[[str], None]) -> None:
        self._plan = plan
        self._log = log
        self._sample = plan.age // 20  # the conversations whose cost is measured
        self._cluster = ClusterProcesses(
            folder, own_argv=self._node_command, cluster=CLUSTER, auth={"mode": "accounts"}
        )
        self._url = f"sqlite:///{self._cluster.database}"
        copy_template(self._cluster.database)
        with open_database(self._url) as transactions:
            for name in (STAYING_AGENT, PASSING_AGENT):
                accounts.add_user(transactions, name, role=Role.AGENT, password=None)

    async def measure(self) -> Run:
        age = self._plan.age
        with self._cluster as cluster:
            self._traffic = Traffic(self._create_bot())
            async with self._traffic.connected(self._read_entrances()):
                young = await self._measure_at(age // 10)
                old = await self._measure_at(age)
            cluster.stop(*cluster.nodes)
            cluster.start(*cluster.nodes)
            cluster.await_all_joined()
            async with self._traffic.connected(self._read_entrances()):
                warm_up = age // 100
                restarted = await self._measure_at(age + warm_up + self._sample)
        return {YOUNG: young, OLD: old, RESTARTED: restarted}

    async def _measure_at(self, age: int) -> Figures:
        traffic, sample = self._traffic, self._sample
        self._log(f"ageing to {age:,} conversations")
        await traffic.talk(age - sample - traffic.conversations)
        before = await self._rest()
        await traffic.talk(sample)
        after = await self._rest()
        figures = {
            "conversations": traffic.conversations,
            "returns": traffic.returns,
            "cpu_ms_each": (after["cpu_ms"] - before["cpu_ms"]) / sample,
            "statements_each": (after["statements"] - before["statements"]) / sample,
            **await self._measure_idle(),
            **traffic.count_faults(),
        }
        self._log(json.dumps({name: round(value, 2) for name, value in figures.items()}))
        return figures

    async def _measure_idle(self) -> Figures:
        desk = self._traffic.desk
        await desk.catch_up()
        before, earlier = await self._read_counters(), desk.counts.copy()
        await asyncio.sleep(self._plan.idle_seconds)
        after, events = await self._read_counters(), desk.counts - earlier
        seconds = after["seconds"] - before["seconds"]
        memory_kib = max(one.rss_kib() for one in self._cluster.processes.values())
        return {
            "mb_per_node": memory_kib * 1024 / 1e6,
            "python_blocks": after["python_blocks"],
            "idle_statements_per_s": (after["statements"] - before["statements"]) / seconds,
            "idle_cpu_ms_per_s": (after["cpu_ms"] - before["cpu_ms"]) / seconds,
            "idle_events": events["events"],
            "old_cases": events["cases"],
        }

    async def _rest(self) -> Figures:
        """Wait until everything is indexed and forgotten; return the counters."""
        least = deadline = math.inf
        while True:
            unindexed, counters = self._count_unindexed(), await self._read_counters()
            if not (left := unindexed + counters["feeds"] + counters["sending_rows"]):
                self._traffic.allow_returns()
                return counters
            if left < least:
                least, deadline = left, time.monotonic() + _STALL_S
            if time.monotonic() > deadline:
                raise BenchError(f"the nodes do not come to rest: {unindexed=}, {counters}")
            await asyncio.sleep(_POLL_S)

    def _count_unindexed(self) -> int:
        with contextlib.closing(
            sqlite3.connect(self._cluster.database, timeout=PATIENCE_S)
        ) as link:
            return int(*link.execute(UNINDEXED).fetchone())

    async def _read_counters(self) -> Figures:
        """The sums over both nodes."""
        sums = {"seconds": time.monotonic()}
        for process in self._cluster.processes.values():
            number = len(re.findall("^counters ", process.output, re.MULTILINE)) + 1
            process.send(watched_node.SIGNAL)
            line = await asyncio.to_thread(process.expect, f"counters {number}: (.*}})")
            for name, value in json.loads(line[1]).items():
                sums[name] = sums.get(name, 0) + value
        return sums

    def _create_bot(self) -> Person:
        command = (*ZMQCHAT, "token", "create", "bot", f"--config={self._cluster.config_file}")
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True)
        return bearer("bot", done.stdout.strip())

    def _read_entrances(self) -> list[Tickets]:
        with open_database(self._url) as transactions:
            tokens = Tokens(nodes.cluster_secret(transactions), CLUSTER)
            return [Tickets(one, tokens) for one in nodes.list_registered(transactions.database)]

    def _node_command(self, _name: str, argv: Sequence[str]) -> Sequence[str]:
        constants = json.dumps(self._plan.constants)
        return (sys.executable, "-m", watched_node.__name__, constants, *argv[len(ZMQCHAT) :])
