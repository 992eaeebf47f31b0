"""Presence is cluster-wide, not per node."""

import asyncio
from pathlib import Path

import pytest

from tests.support.client import DESK, OriginalClient, V1Client, answer, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import PATIENCE_S
from tests.system.meshes import MESHES

pytestmark = pytest.mark.cluster


async def _online(desk: OriginalClient, names: set[str]) -> None:
    await until(f"{names} online", lambda: set(desk.online_list) == names, lambda: desk.online_list)


async def _listed(url: str, names: list[str]) -> None:
    async with asyncio.timeout(PATIENCE_S):
        while (await answer(f"{url}/api/online"))["data"] != names:  # noqa: ASYNC110
            await asyncio.sleep(0.02)


async def _desk_at(url: str) -> OriginalClient:
    return await OriginalClient(DESK, url).start_at(
        url.replace("http", "ws") + f"/websocket/mq/chat/{DESK}"
    )


@pytest.mark.parametrize(("topology", "forwarders"), MESHES)
async def test_customers_of_every_node_come_and_go(
    tmp_path: Path, topology: str, forwarders: int
) -> None:
    """A desk that opens late sees all of them; those of a killed node disappear."""
    with ClusterProcesses(tmp_path, nodes=3, topology=topology, forwarders=forwarders) as cluster:
        first, second, third = cluster.urls
        u1 = await V1Client("u1").start(first)
        u2 = await V1Client("u2").start(second)
        both = [await V1Client("both").start(url) for url in (second, third)]
        desk = await _desk_at(first)
        await _online(desk, {"u1", "u2", "both"})
        for url in cluster.urls:
            await _listed(url, ["both", "u1", "u2"])
        await u1.close()
        await _online(desk, {"u2", "both"})
        cluster.kill("n2")
        await _online(desk, {"both"})
        await u2.ended()
        await both[0].ended()
        cluster.launch("n2")
        await asyncio.to_thread(cluster.await_ready, "n2")
        u3 = await V1Client("u3").start(cluster.url_of["n2"])
        await _online(desk, {"both", "u3"})
        for client in (both[1], u3, desk):
            await client.close()
