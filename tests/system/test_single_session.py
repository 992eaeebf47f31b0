"""An agent has one session in the whole cluster, a customer as many as they like."""

import asyncio
import contextlib
from pathlib import Path

import pytest

from tests.support.client import DESK, OriginalClient, V1Client, answer, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.freezing import freeze
from tests.system.meshes import MESHES

pytestmark = pytest.mark.cluster

ELSEWHERE = 4501
ROUNDS = 10


async def _open(user: str, url: str, *subprotocols: str) -> V1Client:
    client = V1Client(user)
    address = url.replace("http", "ws", 1) + f"/websocket/mq/chat/{user}"
    await client.open(address, "zmqchat.v1", *subprotocols)
    return client


async def _come_back(client: V1Client, url: str) -> V1Client:
    """Reconnect to another node as the same page."""
    (welcome,) = await client.wait_for(0)
    return await _open(client.user, url, f"c.{welcome['data']['continue']}")


async def _replaced(client: V1Client, node: str) -> None:
    """Wait until a client gets one replacement notice and a terminal close."""
    await client.ended()
    assert client.close_code == ELSEWHERE
    assert client.events[-1]["key"] == 4
    assert [event["data"]["node"] for event in client.of(4)] == [node]


async def _one_left(pair: list[V1Client]) -> tuple[V1Client, V1Client]:
    """Wait until one of two sessions is closed; return the survivor and the closed one."""
    await until(
        "one is closed",
        lambda: any(client.close_code for client in pair),
        lambda: [client.events for client in pair],
    )
    stays, left = sorted(pair, key=lambda client: client.close_code or 0)
    assert stays.close_code is None
    return stays, left


async def _works(desk: V1Client) -> None:
    """Send a message as the desk, and wait until it comes back."""
    before = len(desk.of(3))
    await desk.say(f"message {before}", to="u1")
    await desk.wait_for(3, before + 1)


@pytest.mark.parametrize(("topology", "forwarders"), MESHES)
async def test_one_of_two_simultaneous_logins_survives(
    tmp_path: Path, topology: str, forwarders: int
) -> None:
    """Two pages repeatedly connect to two nodes at once; exactly one is replaced."""
    with ClusterProcesses(tmp_path, nodes=2, topology=topology, forwarders=forwarders) as cluster:
        urls = cluster.urls
        last = await V1Client(DESK).start(urls[0])
        for _ in range(ROUNDS):
            pair = await asyncio.gather(*(V1Client(DESK).start(url) for url in urls))
            await last.ended()
            assert [event["key"] for event in last.events if event["key"] == 4] == [4]
            last, left = await _one_left(pair)
            await _replaced(left, f"n{pair.index(last) + 1}")
            await _works(last)
        await asyncio.sleep(1.2)  # the last login has been rebroadcast by then
        await _works(last)
        assert last.of(4) == []
        await last.close()


async def test_replaced_original_client_is_notified_and_closed(tmp_path: Path) -> None:
    """It does not understand key 4 but is closed anyway; the newer session continues."""
    with ClusterProcesses(tmp_path, nodes=2) as cluster:
        first, second = cluster.urls
        desk = await OriginalClient(DESK, first).start()
        other = await V1Client(DESK).start(second)
        await desk.ended()
        assert (desk.ignored, desk.close_code) == ([4], ELSEWHERE)
        await _works(other)
        await other.close()


async def test_a_page_that_reconnects_takes_nothing_over(tmp_path: Path) -> None:
    """Its old session closes with 1000 and no key 4, on the same node and on another."""
    with ClusterProcesses(tmp_path, nodes=2) as cluster:
        first, second = cluster.urls
        page = await V1Client(DESK).start(first)
        for url in (second, second, first):
            again = await _come_back(page, url)
            await page.ended()
            assert (page.close_code, page.of(4)) == (1000, [])
            page = again
        await _works(page)
        other = await V1Client(DESK).start(second)
        await _replaced(page, "n2")
        late = await _come_back(page, first)
        await _replaced(late, "n2")
        assert late.of(0) == []
        await _works(other)
        await other.close()


async def test_stale_session_cannot_write(tmp_path: Path) -> None:
    """Even with the mesh down, the older session's write fails and it is then notified.

    A node also checks the logins whenever its peers change. If that closes the session before it
    can write, the test tries again.
    """
    with ClusterProcesses(tmp_path, nodes=2, topology="forwarder", forwarders=1) as cluster:
        first, second = cluster.urls
        freeze(cluster.processes["f1"])
        for attempt in range(1, ROUNDS + 1):
            ghost = await V1Client(DESK).start(first)
            await _works(ghost)
            desk = await V1Client(DESK).start(second)
            await _works(desk)
            with contextlib.suppress(ConnectionResetError):
                await ghost.say("boo", to="u1", client_id="boo")
            await _replaced(ghost, "n2")
            await desk.close()
            history = await answer(f"{second}/chatMsg/getHistoryChat/u1")
            texts = [message["msg"] for message in history["data"]]
            assert "boo" not in texts
            assert len(texts) == 2 * attempt
            if ghost.of(6):
                break
        (error,) = ghost.of(6)
        assert (error["data"]["code"], error["data"]["clientId"]) == ("superseded", "boo")


async def test_users_allowed_many_sessions_keep_all(tmp_path: Path) -> None:
    """Customers by default, and the desk if so configured."""
    with ClusterProcesses(tmp_path, nodes=2, sessions={"agent": "many"}) as cluster:
        urls = cluster.urls
        clients = [await V1Client(user).start(url) for user in ("u1", DESK) for url in urls]
        await clients[0].say("hello")
        for client in clients:
            await client.wait_for(3)
            assert len(client.of(0)) == 1
            assert client.of(4) == []
            await client.close()
