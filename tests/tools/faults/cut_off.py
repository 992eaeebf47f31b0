"""Faults that cut a node off from the database until other nodes serve its customers."""

import asyncio
import functools

from tests.tools.faults.links import Way
from tests.tools.faults.scene import DATABASE, MESH, Fault, Scene, cut
from zmqchat.timeouts import scaled

SERVED_WITHIN_S = scaled(30.0)  # 15 s, and as much for a fault on the node that they move to
POLL_S = 0.1


async def cut_off(way: Way | None, scene: Scene) -> str:
    """Each of the node's customers sends a message, which must be stored during the cut."""
    site, now = scene.site, asyncio.get_running_loop().time
    in_use = sorted({one.node for one in scene.customers if one.node})
    with (
        scene.claim(DATABASE),
        scene.claim(MESH),
        scene.some_forwarder(),
        site.claim(scene.rng, in_use) as name,
        site.claim(scene.rng, site.cluster.nodes),  # stays healthy
        cut([site.database_links[name]], way),
    ):
        began = now()
        waiting = {one: one.say_next() for one in scene.customers if one.node == name}
        count = len(waiting)
        while waiting and now() < began + SERVED_WITHIN_S:
            await asyncio.sleep(POLL_S)
            waiting = {one: text for one, text in waiting.items() if text in one.unsent}
        scene.history.refused += [(one.user, f"stranded on {name}") for one in waiting]
        return f"{name}, {count} customers"


CUT_OFF_FAULTS: dict[str, Fault] = {
    "cut-off-refused": functools.partial(cut_off, None),
    "cut-off-silent": functools.partial(cut_off, Way.BOTH),
}
