"""Presence while forwarders are killed and restarted.

While the only forwarder is down, the nodes are isolated, and users connect, leave and change nodes.
When it returns, every desk must learn of each change.
"""

import asyncio
from pathlib import Path
from typing import NamedTuple

from tests.support.client import until
from tests.support.cluster_processes import ClusterProcesses
from tests.tools.restarts.scenario import Desk, Scene

FORWARDER = "f1"
HERE, THERE = "n1", "n2"
CONNECTIONS = 4  # of a node to a forwarder: control and chat, each way
ESTABLISHED = "01"


class Absence(NamedTuple):
    """Seconds until the last desk was notified, and the users wrongly reported as offline."""

    unknown_s: float  # from the kill until the other node's users are unknown
    whole_s: float  # from the restart until all connected users are online
    left_s: float  # from the restart until the users who left are offline
    wrong: set[str]


async def take_away(scene: Scene, seconds: float) -> Absence:
    """Kill the only forwarder of two nodes, and restart it after the given time."""
    loop, cluster = asyncio.get_running_loop(), scene.cluster
    for user in ("there", "leaves", "moves"):
        await scene.enters(user, THERE)
    await scene.agrees()
    gone_at = loop.time()
    cluster.kill(FORWARDER)
    here, there = scene.desks[HERE], scene.desks[THERE]
    await scene.every_desk("the others unknown", lambda desk: _unknown(desk, desk is here))
    unknown_s = loop.time() - gone_at
    await scene.leaves("leaves")
    await scene.leaves("moves")
    await scene.enters("moves", HERE)
    await scene.enters("comes", THERE)
    await asyncio.sleep(seconds - (loop.time() - gone_at))
    assert _unknown(here, True), here.list.shown
    assert _unknown(there, False), there.list.shown
    listed = await scene.listed()
    assert listed == {name: _as_listed(desk) for name, desk in scene.desks.items()}
    assert not any(event["closed"] for desk in (here, there) for _, event in desk.list.changes)
    cluster.launch(FORWARDER)
    await asyncio.to_thread(cluster.await_ready, FORWARDER)
    back_at = loop.time()
    await scene.every_desk("whole", lambda desk: _online(desk) >= set(scene.online))
    whole_s = loop.time() - back_at
    await scene.all_told("leaves", "closed")
    left_s = loop.time() - back_at
    await scene.agrees()
    return Absence(unknown_s, whole_s, left_s, scene.closed_wrongly())


async def restart(scene: Scene, name: str, victim: str) -> float:
    """Kill one of several forwarders, then a node, and start both again.

    Returns what `Scene.kill` does.
    """
    scene.cluster.kill(name)
    hidden_s = await scene.kill(victim)
    scene.cluster.launch(name)
    await asyncio.to_thread(scene.cluster.await_ready, name)
    await all_connected(scene.cluster, name)
    return hidden_s


async def all_connected(cluster: ClusterProcesses, name: str) -> None:
    """Wait until every node is connected to a forwarder."""
    await until(
        f"all nodes at {name}",
        lambda: _connections(cluster, name) == CONNECTIONS * len(cluster.nodes),
        lambda: _connections(cluster, name),
    )


def _connections(cluster: ClusterProcesses, name: str) -> int:
    """Count a forwarder's open connections. Linux only."""
    ports = {int(endpoint.rsplit(":", 1)[1]) for endpoint in cluster.endpoints(name)}
    rows = [row.split() for row in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(
        int(local.rsplit(":", 1)[1], 16) in ports
        for _, local, _, state, *_ in rows
        if state == ESTABLISHED
    )


def _unknown(desk: Desk, here: bool) -> bool:
    """Whether a desk shows exactly the users of the other node as unknown."""
    remote = ("there",) if here else ("stays",)
    return all(desk.list.shown.get(user) == "unknown" for user in remote)


def _online(desk: Desk) -> set[str]:
    return {user for user, shown in desk.list.shown.items() if shown == "online"}


def _as_listed(desk: Desk) -> tuple[list[str], list[str]]:
    """The REST response that matches a desk's list."""
    shown = sorted(desk.list.shown)
    return shown, [user for user in shown if desk.list.shown[user] == "unknown"]
