"""The catalogue of faults.

A fault breaks something, waits, and repairs it. It returns a description of its target, or raises
`Taken` if another fault has claimed that target.
"""

import asyncio
import contextlib
from collections.abc import Iterable

from tests.support.databases import Server
from tests.tools.faults.cut_off import CUT_OFF_FAULTS
from tests.tools.faults.held_locks import LOCK_FAULTS
from tests.tools.faults.links import Way
from tests.tools.faults.scene import DATABASE, MESH, Fault, Scene, cut, frozen
from tests.tools.faults.silent_host import SILENT_HOST, silent_host
from tests.tools.faults.site import INWARD, OUTWARD, Site

PADDING = "and more " * 4000  # 36 kB, to use up the free pages of the database quickly
POLL_S = 0.005
WITNESS_POLLS = 400  # how long to wait for a stored but unpublished message


# Nodes and forwarders.


async def kill_node(scene: Scene) -> str:
    return await _kill(scene, scene.some_node())


async def kill_forwarder(scene: Scene) -> str:
    return await _kill(scene, scene.some_forwarder())


async def _kill(scene: Scene, claimed: contextlib.AbstractContextManager[str]) -> str:
    with claimed as name:
        scene.site.cluster.kill(name)
        await scene.pause(0.5, 3.0)
        await scene.site.revive(name)
        return name


async def freeze_node(scene: Scene) -> str:
    """Suspend and resume a node; its peers may declare it down meanwhile."""
    return await _freeze(scene, scene.some_node(), 8.0)


async def freeze_forwarder(scene: Scene) -> str:
    """Suspend and resume a forwarder, which delays its queued frames."""
    return await _freeze(scene, scene.some_forwarder(), 5.0)


async def _freeze(
    scene: Scene, claimed: contextlib.AbstractContextManager[str], max_s: float
) -> str:
    with claimed as name, frozen(lambda number: scene.site.cluster.send(name, number)):
        await scene.pause(0.5, max_s)
        return name


async def silent_death(scene: Scene) -> str:
    """Kill a node between commit and publish, by muting it until it acknowledges a message."""
    with scene.some_node() as name:
        with cut(scene.site.links([name], ends=[OUTWARD])):
            await _acknowledged_by(scene, name)
            scene.site.cluster.kill(name)
        await scene.pause(0.5, 2.0)
        await scene.site.revive(name)
        return name


async def _acknowledged_by(scene: Scene, name: str) -> None:
    """Wait briefly for a node to acknowledge a message."""
    before = len(scene.history.acks)
    here = {one.user for one in scene.customers if one.node == name}
    for _ in range(WITNESS_POLLS):
        if any(ack.conversation in here for ack in scene.history.acks[before:]):
            return
        await asyncio.sleep(POLL_S)


# Mesh links and client connections.


async def cut_link(scene: Scene) -> str:
    """Cut a node off from one of the two forwarders."""
    with scene.some_node() as name:
        forwarder = scene.rng.choice(scene.site.cluster.forwarders)
        with cut(scene.site.links([name], [forwarder])):
            await scene.pause(0.5, 4.0)
        return f"{name}-{forwarder}"


async def isolate_node(scene: Scene) -> str:
    """Cut a node from every forwarder."""
    with scene.some_node() as name, cut(scene.site.links([name])):
        await scene.pause(0.5, 5.0)
        return name


async def deafen_node(scene: Scene) -> str:
    """Stall either the incoming or the outgoing frames of a node."""
    with scene.some_node() as name:
        end = scene.rng.choice([INWARD, OUTWARD])
        with cut(scene.site.links([name], ends=[end]), scene.rng.choice(list(Way))):
            await scene.pause(0.5, 5.0)
        return f"{name} {end}"


async def black_hole(scene: Scene) -> str:
    """Stall a node's links in both directions without closing them."""
    with scene.some_node() as name, cut(scene.site.links([name]), Way.BOTH):
        await scene.pause(0.5, 5.0)
        return name


async def pull_wire(scene: Scene) -> str:
    """Drop all packets to and from a node, including client traffic."""
    with scene.some_node() as name, scene.site.wires[name].pulled():
        await scene.pause(0.5, 8.0)
        return name


async def no_mesh(scene: Scene) -> str:
    """Cut every node from every forwarder: only the database is left."""
    with scene.claim(MESH), cut(scene.site.links()):
        await scene.pause(1.0, 5.0)
        return "all links"


async def burst(scene: Scene) -> str:
    """Overflow the queues while a node receives nothing."""
    with scene.some_node() as name, cut(scene.site.links([name], ends=[INWARD]), Way.BOTH):
        await asyncio.gather(*(one.burst(scene.burst) for one in scene.customers))
        await scene.pause(1.0, 3.0)
        return f"{name}, {scene.burst * len(scene.customers)} messages"


async def drop_pages(scene: Scene) -> str:
    """Disconnect all customers on a node at once."""
    connected = [one for one in scene.customers if one.node]
    name = scene.rng.choice(connected).node if connected else ""
    there = [one for one in connected if one.node == name]
    for one in there:
        await one.drop()
    return f"{len(there)} of {name}"


# The database.


async def lock_database(scene: Scene) -> str:
    """Hold the write lock for a few seconds."""
    with scene.claim(DATABASE):
        await asyncio.to_thread(scene.site.database.lock, scene.rng.uniform(1.0, 4.0))
        return "held"


async def full_disk(scene: Scene) -> str:
    """Fill the database's disk for a few seconds, and write enough to exhaust any free pages."""
    with scene.claim(DATABASE):
        try:
            await asyncio.to_thread(scene.site.database.fill_disk)
            for one in scene.customers:
                one.say_next(PADDING)
            await scene.pause(1.0, 4.0)
        finally:
            scene.site.database.disk.clear()
        return "filled"


async def kill_database(scene: Scene) -> str:
    with scene.claim(DATABASE):
        scene.server.kill()
        await scene.pause(0.5, 3.0)
        scene.server.launch()
        await asyncio.to_thread(scene.server.await_ready)
        return "killed"


async def freeze_database(scene: Scene) -> str:
    with scene.claim(DATABASE), frozen(scene.server.send):
        await scene.pause(0.5, 6.0)
        return "frozen"


async def cut_database(scene: Scene) -> str:
    """Cut a node from the database; what it was committing may be stored or not."""
    with scene.some_node() as name, cut([scene.site.database_links[name]]):
        await scene.pause(0.5, 4.0)
        return name


async def hold_database(scene: Scene) -> str:
    """Stall the database's responses to a node."""
    with scene.some_node() as name, cut([scene.site.database_links[name]], Way.IN):
        await scene.pause(0.5, 5.0)
        return name


# Replicated databases. The next fault waits until all members have rejoined.


async def kill_primary(scene: Scene) -> str:
    """Kill the primary, which forces a failover."""
    with scene.claim(DATABASE):
        return await _kill_member(scene, await asyncio.to_thread(scene.databases.writer))


async def kill_secondary(scene: Scene) -> str:
    with scene.claim(DATABASE):
        writer = await asyncio.to_thread(scene.databases.writer)
        others = [member for member in scene.databases.members if member is not writer]
        return await _kill_member(scene, scene.rng.choice(others))


async def _kill_member(scene: Scene, member: Server) -> str:
    """Kill a member, and restart it after the delay in docs/operators/databases.md."""
    member.kill()
    await scene.pause(10.0, 15.0)
    member.launch()
    await asyncio.to_thread(member.await_ready)
    await asyncio.to_thread(scene.databases.await_all_joined)
    return str(member.port)


async def freeze_primary(scene: Scene) -> str:
    """Suspend the primary, for a time that may or may not cause a failover."""
    with scene.claim(DATABASE):
        writer = await asyncio.to_thread(scene.databases.writer)
        with frozen(writer.send):
            await scene.pause(1.0, 15.0)
        await asyncio.to_thread(scene.databases.await_all_joined)
        return str(writer.port)


async def kill_router(scene: Scene) -> str:
    """Kill the proxy in front of the primary."""
    with scene.claim(DATABASE):
        scene.databases.kill_proxy()
        await scene.pause(0.5, 3.0)
        scene.databases.start_proxy()
        await asyncio.to_thread(scene.databases.writer)
        return "killed"


SERVER_FAULTS: dict[str, Fault] = {
    "kill-database": kill_database,
    "freeze-database": freeze_database,
}
CLUSTER_FAULTS: dict[str, Fault] = {
    "kill-primary": kill_primary,
    "freeze-primary": freeze_primary,
    "kill-secondary": kill_secondary,
    "kill-router": kill_router,
}
LINK_FAULTS: dict[str, Fault] = {
    "cut-database": cut_database,
    "hold-database": hold_database,
}
FAULTS: dict[str, Fault] = {
    "kill-node": kill_node,
    "freeze-node": freeze_node,
    "silent-death": silent_death,
    "kill-forwarder": kill_forwarder,
    "freeze-forwarder": freeze_forwarder,
    "cut-link": cut_link,
    "isolate-node": isolate_node,
    "deafen-node": deafen_node,
    "black-hole": black_hole,
    "pull-wire": pull_wire,
    "no-mesh": no_mesh,
    SILENT_HOST: silent_host,
    "burst": burst,
    "drop-pages": drop_pages,
    "lock-database": lock_database,
    "full-disk": full_disk,
    **SERVER_FAULTS,
    **CLUSTER_FAULTS,
    **LINK_FAULTS,
    **CUT_OFF_FAULTS,
    **LOCK_FAULTS,
}


def possible(site: Site, names: Iterable[str]) -> list[str]:
    """Filter out the faults that this site does not support."""
    database = site.database
    missing = {
        *site.missing,
        *(SERVER_FAULTS | CUT_OFF_FAULTS | LOCK_FAULTS if database.server is None else ()),
        *(CLUSTER_FAULTS if database.cluster is None else ()),
        *(LINK_FAULTS if database.address is None else ()),
    }
    return [name for name in names if name not in missing]
