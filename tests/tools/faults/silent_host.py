"""A host that is switched off for over a minute, and how soon presence is right after its return.

The database delivers messages without the mesh, so only presence shows that the mesh is back.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Sequence

from tests.support.client import V1Client, answer
from tests.tools.faults.scene import Scene
from zmqchat.protocol.client_events import Key

SILENT_HOST = "silent-host"
# Linux repeats an ignored connection attempt after about 65 s, and then waits for as long again.
SILENT_S = (70.0, 75.0)
PRESENCE_WITHIN_S = 10.0  # 5 s, and as much for a busy machine
GIVE_UP_S = 80.0
POLL_S = 0.1


async def silent_host(scene: Scene) -> str:
    """Switch off the host of all forwarders. No other fault may be active, as it would be timed."""
    site, forwarders = scene.site, scene.site.cluster.forwarders
    async with contextlib.AsyncExitStack() as clients:

        async def connect(prefix: str) -> list[V1Client]:
            return [
                await clients.enter_async_context(_connected(f"{prefix}-{node}", url))
                for node, url in site.urls().items()
            ]

        leaving = await connect("leaving")
        with contextlib.ExitStack() as links:
            for link in site.links():
                links.enter_context(link.silenced())
            site.cluster.kill(*forwarders)
            await asyncio.gather(*(one.close() for one in leaving))
            await scene.pause(*SILENT_S)
            arrived = await connect("arrived")
            await asyncio.gather(*map(site.revive, forwarders))
        scene.history.presence_after_s = await _time_presence(scene, arrived)
    return ", ".join(forwarders)


@contextlib.asynccontextmanager
async def _connected(user: str, url: str) -> AsyncIterator[V1Client]:
    client = await V1Client(user).start(url)
    try:
        await client.wait_for(Key.WELCOME)
        yield client
    finally:
        await client.close()


async def _time_presence(scene: Scene, arrived: Sequence[V1Client]) -> float:
    """Seconds until each node lists exactly the connected customers, and says the desk is here."""
    now = asyncio.get_running_loop().time
    began = now()
    online = {one.user for one in scene.customers} | {one.user for one in arrived}
    while now() < began + GIVE_UP_S:
        lists = [await _list_online(url) for url in scene.site.urls().values()]
        if all(one == online for one in lists) and all(map(_sees_desk, arrived)):
            break
        await asyncio.sleep(POLL_S)
    return now() - began


async def _list_online(url: str) -> set[str]:
    """The customers whom a node lists; none while it has doubts about one."""
    names: set[str] = set()
    query = ""
    while not (page := await answer(f"{url}/api/online{query}"))["unknown"]:
        names.update(page["data"])
        if not page["hasMore"]:
            return names
        query = f"?after={page['data'][-1]}"
    return set()


def _sees_desk(customer: V1Client) -> bool:
    if changes := customer.of(Key.DESK):
        return bool(changes[-1]["data"]["here"])
    return bool(customer.of(Key.WELCOME)[0]["data"]["deskHere"])
