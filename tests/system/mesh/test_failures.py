"""Killed and frozen nodes: desks get prompt, correct presence updates with no stale users.

``scripts/restarts kills`` measures the delays; the limits here are several times larger.
"""

import sys
from pathlib import Path

import pytest

from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import Process
from tests.system.meshes import MESHES
from tests.tools.restarts.scenario import SETTINGS, Scene

pytestmark = [pytest.mark.cluster, pytest.mark.long]

VICTIMS = ("n5", "n4", "n5")


@pytest.mark.parametrize(
    ("topology", "forwarders", "most_s"),
    [("direct", 0, 10.0), ("forwarder", 2, 30.0)],
)
async def test_users_of_a_killed_node_are_soon_not_online(
    tmp_path: Path, topology: str, forwarders: int, most_s: float
) -> None:
    """Users who moved to another node never appear offline, and a restart revives no sessions."""
    with ClusterProcesses(
        tmp_path, nodes=5, topology=topology, forwarders=forwarders, **SETTINGS
    ) as cluster:
        scene = await Scene(cluster).start()
        assert max([await scene.kill(victim) for victim in VICTIMS]) < most_s
        await scene.enters("newcomer", VICTIMS[-1])
        await scene.agrees()
        assert await scene.listed() == dict.fromkeys(scene.desks, (scene.online, []))
        assert not scene.closed_wrongly()
        await scene.close()


@pytest.mark.parametrize(("topology", "forwarders"), MESHES)
async def test_users_of_a_frozen_node_are_unknown_until_it_resumes(
    tmp_path: Path, topology: str, forwarders: int
) -> None:
    """Afterwards all nodes agree again, including the frozen one."""
    with ClusterProcesses(
        tmp_path, nodes=3, topology=topology, forwarders=forwarders, **SETTINGS
    ) as cluster:
        scene = await Scene(cluster).start()
        assert await scene.freeze("frozen", "n3") < 30.0
        await scene.agrees()
        assert await scene.listed() == dict.fromkeys(scene.desks, (scene.online, []))
        assert not scene.closed_wrongly()
        await scene.close()


def test_a_crowd_that_loses_its_node_comes_back_unnoticed(tmp_path: Path) -> None:
    """All clients reconnect before an agent sees any of them offline."""
    program = (sys.executable, "-m", "tests.tools.restarts", "storm", "--within=1")
    with Process(tmp_path / "log", [*program, "--arriving=100", "--returning=100"]) as storm:
        assert storm.wait() == 0, storm.output_tail
