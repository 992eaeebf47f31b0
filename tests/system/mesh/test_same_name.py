"""Two instances of one node, as when a machine was copied: the older one stops, nothing is lost."""

import asyncio
import signal
from contextlib import ExitStack
from pathlib import Path

import pytest
import yaml

from tests.support.client import DESK, V1Client
from tests.support.cluster_processes import ClusterProcesses
from tests.support.commands import run_command
from tests.support.freezing import freeze
from tests.support.processes import ZMQCHAT, Process
from zmqchat.process import EXIT_REPLACED

pytestmark = pytest.mark.cluster


def _second(cluster: ClusterProcesses) -> Process:
    """Start a second n1 on another port."""
    argv = (*ZMQCHAT, "node", "--name", "n1", "--config", str(cluster.config_file))
    return Process(cluster.folder / "second.log", argv)


async def test_the_older_instance_stops_and_loses_nothing(tmp_path: Path) -> None:
    """Its exit code keeps a supervisor from starting it again; `status` reports it for a while."""
    with ClusterProcesses(tmp_path) as cluster, ExitStack() as stack:
        old = await V1Client("u1").start(cluster.url_of["n1"])
        await old.wait_for(0)
        for number in range(3):
            await old.say(f"old {number}")
        second = stack.enter_context(_second(cluster))
        url = (await asyncio.to_thread(second.expect, r"n1 ready: (http://\S+) mesh .+"))[1]
        new = await V1Client("u2").start(url)
        await new.wait_for(0)
        for number in range(3):
            await new.say(f"new {number}")
        assert await asyncio.to_thread(cluster.processes["n1"].wait) == EXIT_REPLACED
        desk = await V1Client(DESK).start(cluster.url_of["n2"])
        await new.say("after")
        await desk.wait_for(3, 1)
        for client in (old, new, desk):
            await client.close()
        log = cluster.log("n1")
        assert "another instance of node n1 was started at 127.0.0.1:" in log
        assert "Traceback" not in log
        assert "n1 was started twice: another instance was running at 127.0.0.1:" in run_command(
            cluster, "status", check=False
        )
        assert "give every node a unique name" in run_command(cluster, "doctor", check=False)

        # If a supervisor restarts it anyway, the newer instance survives.
        config = yaml.safe_load(cluster.config_file.read_text())
        config["nodes"][0]["http"] = cluster.url_of["n1"].removeprefix("http://")
        file = tmp_path / "again.yaml"
        file.write_text(yaml.safe_dump(config))
        argv = (*ZMQCHAT, "node", "--name", "n1", "--config", str(file))
        with Process(tmp_path / "refused.log", argv) as refused:
            assert refused.wait() == EXIT_REPLACED
            assert refused.output.endswith("; stop that one first\n")
        assert second.stop() == 0
        with Process(tmp_path / "again.log", argv) as again:
            again.expect(r"n1 ready: .*")
            assert "was started twice" not in run_command(cluster, "status", check=False)


def test_an_instance_that_was_frozen_stops_when_it_wakes_up(tmp_path: Path) -> None:
    """Its replacement keeps running."""
    with ClusterProcesses(tmp_path) as cluster:
        freeze(cluster.processes["n1"])
        with _second(cluster) as second:
            second.expect(r"n1 ready: (http://\S+) mesh .+")
            cluster.send("n1", signal.SIGCONT)
            assert cluster.processes["n1"].wait() == EXIT_REPLACED
            assert second.returncode is None
