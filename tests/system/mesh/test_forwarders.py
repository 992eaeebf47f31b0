"""Forwarder outages: one of two, and the only one.

``scripts/restarts`` measures the delays; the limits here are several times larger.
"""

import asyncio
from pathlib import Path

import pytest

from tests.support.cluster_processes import ClusterProcesses
from tests.tools.restarts.forwarder import all_connected, take_away
from tests.tools.restarts.scenario import SETTINGS, Scene

pytestmark = [pytest.mark.cluster, pytest.mark.long]

AWAY_S = 7.0  # longer than the node timeout and the users' linger time


async def test_losing_one_of_two_forwarders_changes_nothing(tmp_path: Path) -> None:
    """Whichever one is down, messages arrive and desks see only real departures."""
    with ClusterProcesses(
        tmp_path, nodes=2, topology="forwarder", forwarders=2, **SETTINGS
    ) as cluster:
        scene = await Scene(cluster).start()
        writer = await scene.enters("writer", "n2")
        for name in cluster.forwarders:
            leaver = f"left without {name}"
            await scene.enters(leaver, "n2")
            await scene.agrees()
            seen = {node: len(desk.list.changes) for node, desk in scene.desks.items()}
            cluster.kill(name)
            await scene.leaves(leaver)
            await writer.say(f"without {name}")
            await scene.all_told(leaver, "closed")
            for node, desk in scene.desks.items():
                changes = [change for _, change in desk.list.changes[seen[node] :]]
                assert [change["closed"] for change in changes if change["closed"]] == [[leaver]]
                assert not any(change["unknown"] for change in changes)
                await desk.wait_for(3, cluster.forwarders.index(name) + 1)
            cluster.launch(name)
            await asyncio.to_thread(cluster.await_ready, name)
            await all_connected(cluster, name)
        await scene.close()


async def test_remote_users_are_unknown_while_the_only_forwarder_is_down(tmp_path: Path) -> None:
    """No user is wrongly reported offline, and presence recovers soon after it returns."""
    with ClusterProcesses(
        tmp_path, nodes=2, topology="forwarder", forwarders=1, **SETTINGS
    ) as cluster:
        scene = await Scene(cluster).start()
        found = await take_away(scene, AWAY_S)
        assert found.unknown_s < 10.0
        assert found.whole_s < 15.0
        assert found.left_s < 15.0
        assert found.wrong == set()
        await scene.close()
