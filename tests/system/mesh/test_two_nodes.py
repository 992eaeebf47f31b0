"""A direct mesh of two nodes: no peer can confirm a death, but a closed port can.

Exact timing is tested in simulated time; here nothing may happen early, or very late.
"""

import asyncio
import signal
from pathlib import Path

import pytest

from tests.support.cluster_processes import ClusterProcesses
from tests.support.freezing import freeze
from tests.support.processes import wait_until
from tests.tools.restarts.scenario import SETTINGS, Desk, Scene
from zmqchat.cluster.online import LINGER_S

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MIN_DOWN_S = 5.0
REFUSED_S = 2.0
BEAT_S = 0.6  # maximum heartbeat interval
LATE_S = 15.0  # allowance for a busy machine


async def _down_after_s(cluster: ClusterProcesses, since: float) -> float:
    """Wait until n1 has no peer, and return how long that took."""
    await asyncio.to_thread(
        wait_until,
        lambda: cluster.peers_of("n1") == 0,
        "n2 down for n1",
        state=lambda: cluster.log("n1"),
    )
    return asyncio.get_running_loop().time() - since


def _reported_at(desk: Desk, user: str, name: str) -> float:
    at = desk.list.told(user, name)
    assert at is not None
    return at


async def test_a_killed_node_is_down_when_its_port_refuses(tmp_path: Path) -> None:
    """Its users are unknown, it is down after two seconds, and they are offline 5 s later."""
    with ClusterProcesses(tmp_path, nodes=2, **SETTINGS) as cluster:
        scene = await Scene(cluster).start()
        gone = await scene.enters("gone", "n2")
        await scene.agrees()
        lost, desk = scene.desks.pop("n2"), scene.desks["n1"]
        killed_at = asyncio.get_running_loop().time()
        cluster.kill("n2")
        down_s = await _down_after_s(cluster, killed_at)
        assert REFUSED_S <= down_s < REFUSED_S + LATE_S
        await scene.all_told("gone", "closed")
        assert _reported_at(desk, "gone", "unknown") - killed_at < LATE_S
        closed_s = _reported_at(desk, "gone", "closed") - killed_at
        assert REFUSED_S + LINGER_S <= closed_s < REFUSED_S + LINGER_S + LATE_S
        for client in (gone, lost):
            await client.ended()
        await scene.leaves("gone")
        await scene.agrees()
        await scene.close()


async def test_silent_peer_is_not_down_before_the_deadline(tmp_path: Path) -> None:
    """A frozen node's port stays open: it is soon unknown, but not down before 5 s."""
    with ClusterProcesses(tmp_path, nodes=2, **SETTINGS) as cluster:
        scene = await Scene(cluster).start()
        await scene.enters("frozen", "n2")
        await scene.agrees()
        held = scene.desks.pop("n2")
        frozen_at = asyncio.get_running_loop().time()
        freeze(cluster.processes["n2"])
        down_s = await _down_after_s(cluster, frozen_at)
        cluster.send("n2", signal.SIGCONT)
        assert MIN_DOWN_S - BEAT_S < down_s < MIN_DOWN_S + LATE_S
        assert _reported_at(scene.desks["n1"], "frozen", "unknown") - frozen_at < LATE_S
        scene.desks["n2"] = held
        await scene.agrees()
        assert not scene.closed_wrongly()
        await scene.close()
