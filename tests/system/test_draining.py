"""Graceful shutdown: a stopping node's clients move to other nodes."""

import asyncio
from pathlib import Path

import pytest

from tests.support.client import DESK, Event, OriginalClient, V1Client, answer
from tests.support.cluster_processes import ClusterProcesses

pytestmark = pytest.mark.cluster


class Mover(V1Client):
    """Handles DRAIN as a page does."""

    def __init__(self, user: str) -> None:
        super().__init__(user)
        self.moved: asyncio.Task[V1Client] | None = None

    def on_event(self, event: Event) -> None:
        """Record the event; reconnect on DRAIN."""
        super().on_event(event)
        if event["key"] == 10:
            self.moved = asyncio.get_running_loop().create_task(self._move(event["data"]))

    async def _move(self, drain: Event) -> V1Client:
        await asyncio.sleep(drain["afterMs"] / 1000)
        await self.close()
        return await V1Client(self.user).start(drain["url"])


async def test_clients_move_to_a_live_node_unnoticed_by_desks(tmp_path: Path) -> None:
    """Pages follow DRAIN; original clients are disconnected and reconnect on their own."""
    with ClusterProcesses(tmp_path, nodes=2) as cluster:
        first, second = cluster.urls
        desk = await V1Client(DESK).start(first)
        movers = [await Mover(f"u{number}").start(second) for number in range(20)]
        original = await OriginalClient("old", second).start_at(
            second.replace("http", "ws") + "/websocket/chat/old"
        )
        for mover in movers:
            await mover.wait_for(0)
        await asyncio.gather(*(mover.say("going", client_id="c1") for mover in movers))
        for mover in movers:
            await mover.wait_for(5)
        stopping = asyncio.ensure_future(asyncio.to_thread(cluster.stop, "n2"))
        for mover in movers:
            await mover.wait_for(10)
            assert mover.of(10)[0]["data"]["url"] == first
        await original.ended()
        assert original.close_code == 4000
        moved = []
        for mover in movers:
            assert mover.moved is not None
            moved.append(await mover.moved)
        await stopping
        await desk.wait_for(3, 20)
        online = await answer(f"{first}/api/online")
        assert {f"u{number}" for number in range(20)} <= set(online["data"])
        assert online["unknown"] == []
        address = await answer(f"{first}/chatMsg/getWebSocketAddress/u1")
        assert address["data"].startswith(first.replace("http", "ws")), "nobody is sent to n2"
        assert desk.of(2) == []
        for client in [*moved, desk]:
            await client.close()
