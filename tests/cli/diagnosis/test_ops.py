"""`zmqchat status`, `conns`, `kick` and `drain`, on a real cluster with faults."""

import asyncio
import json
import re
import signal
import sqlite3
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.request import urlopen

import pytest
import yaml

from tests.cli.runner import Run
from tests.support.client import V1Client
from tests.support.cluster_processes import ClusterProcesses, Config
from tests.support.freezing import freeze
from tests.support.processes import ZMQCHAT, wait_until
from zmqchat.cli.common import ERROR, SUCCESS
from zmqchat.config import SECRET_VARIABLE
from zmqchat.errors import CloseCode

pytestmark = pytest.mark.cluster

OLD_VERSION = (
    "import zmqchat; zmqchat.__version__ = '0.0.1'\nfrom zmqchat.cli.main import main; main()"
)
BUSY_S = 1.5


def with_other_limits(name: str, config: Config) -> Config:
    """Give n3 a higher message size limit than the others."""
    if name == "n3":
        config["limits"] = {**config["limits"], "message_bytes": 1000}
    return config


def with_old_version(name: str, argv: Sequence[str]) -> Sequence[str]:
    """Make n2 report an older version."""
    return (ZMQCHAT[0], "-c", OLD_VERSION, *argv[len(ZMQCHAT) :]) if name == "n2" else argv


def troubles(run: Run) -> set[tuple[str, str]]:
    """Return the problems in the JSON status."""
    found = json.loads(run("status", "--json").out)
    return {(one["kind"], one["subject"]) for one in found["troubles"]}


def test_status_lists_problems_first(tmp_path: Path, run: Run) -> None:
    with ClusterProcesses(
        tmp_path,
        nodes=4,
        topology="forwarder",
        forwarders=2,
        own_config=with_other_limits,
        own_argv=with_old_version,
    ) as cluster:
        odd = {("version", "n2"), ("config", "n3")}
        slow = {("busy", name) for name in cluster.nodes}  # simulates an overloaded machine
        slow |= {(kind, name) for kind in ("commits", "deliveries") for name in cluster.nodes}
        assert troubles(run) - slow == odd
        cluster.kill("f2")
        freeze(cluster.processes["n1"])
        time.sleep(BUSY_S)  # like an event loop that is blocked this long
        cluster.send("n1", signal.SIGCONT)
        freeze(cluster.processes["n4"])
        wanted = odd | {("busy", "n1"), ("silent", "n4"), ("forwarder", "f2")}
        seen: list[set[tuple[str, str]]] = []

        def all_seen() -> bool:
            seen[:] = [troubles(run)]
            return seen[0] >= wanted

        wait_until(all_seen, "all that is wrong", state=lambda: seen)
        answer = run("status")
        assert answer.code == ERROR
        lines = answer.out.splitlines()
        first = [line for line in lines if line.startswith("! ")]
        headings = [line for line in lines if not line.startswith("  ")]
        assert headings[: len(first)] == first
        assert lines[1].startswith("  for customers: they move to another node")
        assert lines[2].endswith("nodes.yaml: `zmqchat node --name n4`")
        assert first[0].startswith("! n4 is not responding: timed out after")
        text = "\n".join(first)
        assert "forwarder f2 is not connected to n1, n2, n3" in text
        assert "n3 is configured differently from the other nodes: limits" in text
        assert "n2 is running a different version from the other nodes: 0.0.1" in text
        assert re.search("^ n4 +SILENT *$", answer.out, re.MULTILINE)
        drained = run("drain", "n4")
        assert drained.code == ERROR
        assert "would then stop as soon as it responds" in drained.err[-1]
        cluster.kill("n4")


async def test_conns_kick_and_drain(tmp_path: Path, run: Run) -> None:
    with ClusterProcesses(tmp_path, nodes=2) as cluster:
        ann = [await V1Client("ann").start(url) for url in cluster.urls]
        ben = await V1Client("ben").start(cluster.urls[0])
        for client in (*ann, ben):
            await client.wait_for(0)
        rows = json.loads((await asyncio.to_thread(run, "conns", "--json")).out)
        assert sorted((one["user"], one["node"]) for one in rows) == [
            ("ann", "n1"),
            ("ann", "n2"),
            ("ben", "n1"),
        ]
        kicked = await asyncio.to_thread(run, "kick", "ann")
        assert (kicked.code, kicked.out) == (SUCCESS, "closed 2 sessions for ann\n")
        for client in ann:
            await client.ended()
            assert client.close_code == CloseCode.KICKED
        again = await V1Client("ann").start(cluster.urls[1])
        await again.wait_for(0)
        assert (await asyncio.to_thread(run, "drain", "n1")).code == SUCCESS
        (event,) = await ben.wait_for(10)
        assert event["data"]["node"] == "n2"
        await ben.close()
        assert await asyncio.to_thread(cluster.processes["n1"].wait) == 0
        unknown = await asyncio.to_thread(run, "drain", "n1")
        assert unknown.err == ["zmqchat: node 'n1' is not running; running nodes: n2"]
        (typo,) = (await asyncio.to_thread(run, "drain", "n9")).err
        assert typo.startswith("zmqchat: node 'n9' is neither configured nor running")
        status = await asyncio.to_thread(run, "status")
        assert status.code == ERROR
        assert "! n1 is not running" in status.out.splitlines()
        await again.close()
        assert await asyncio.to_thread(cluster.processes["n2"].stop) == 0
        assert (await asyncio.to_thread(run, "conns")).err == ["no node is running"]


async def test_configured_nodes_are_queried_without_database(
    tmp_path: Path, run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    secret = "5e" * 32

    def with_secret(_: str, argv: Sequence[str]) -> Sequence[str]:
        return ("env", f"{SECRET_VARIABLE}={secret}", *argv)

    with ClusterProcesses(tmp_path, nodes=1, own_argv=with_secret) as cluster:
        config = yaml.safe_load(cluster.config_file.read_text())
        config["nodes"][0]["http"] = cluster.urls[0].removeprefix("http://")
        config["database"] = "sqlite:///missing.db"
        cluster.config_file.write_text(yaml.safe_dump(config))
        answer = await asyncio.to_thread(run, "status")
        assert answer.code == ERROR
        assert "does not exist yet" in answer.out.splitlines()[0]
        assert re.search(r"^ n1 +up +\S+ +\? ", answer.out, re.MULTILINE)
        ann = await V1Client("ann").start(cluster.urls[0])
        await ann.wait_for(0)
        refused = await asyncio.to_thread(run, "kick", "ann")
        assert refused.code == ERROR
        assert f"only if {SECRET_VARIABLE} is set" in refused.err[0]
        monkeypatch.setenv(SECRET_VARIABLE, secret)
        sessions = await asyncio.to_thread(run, "conns", "--json")
        assert [one["user"] for one in json.loads(sessions.out)] == ["ann"]
        assert "does not exist yet; falling back to the configured nodes" in sessions.err[0]
        kicked = await asyncio.to_thread(run, "kick", "ann")
        assert (kicked.code, kicked.out) == (SUCCESS, "closed 1 session for ann\n")
        await ann.ended()
        assert (await asyncio.to_thread(run, "drain", "n1")).code == SUCCESS
        assert cluster.processes["n1"].wait() == 0


def test_locked_database_is_reported_and_writes_resume(tmp_path: Path, run: Run) -> None:
    hello = json.dumps({"sender": "u1", "msg": "hello"}).encode()
    with ClusterProcesses(tmp_path, nodes=1) as cluster, ThreadPoolExecutor(1) as customer:
        holder = sqlite3.connect(cluster.database, isolation_level=None)
        holder.execute("BEGIN IMMEDIATE")
        sent = customer.submit(lambda: urlopen(f"{cluster.urls[0]}/api/messages", hello).read())
        wait_until(
            lambda: ("database", "n1") in troubles(run),
            "trouble with the database",
            state=lambda: run("status").out,
        )
        first = run("status").out.splitlines()[0]
        assert first.endswith("writes are failing, retrying: database is locked")
        holder.execute("ROLLBACK")
        holder.close()
        assert json.loads(sent.result())["data"]["message"]["seq"] == 1
