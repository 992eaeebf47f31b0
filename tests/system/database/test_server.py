"""A cluster on a database server that has temporary outages."""

import asyncio
import json
from collections.abc import Awaitable, Callable
from pathlib import Path
from urllib.parse import quote

import pytest

from tests.support.client import DESK, V1Client, answer, fetch, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.databases import Server
from tests.support.processes import PATIENCE_S
from tests.system.writers import Writer
from zmqchat.errors import CloseCode

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CUSTOMERS = ("u1", "u2", "u3", "u4")


async def _restart(server: Server) -> None:
    await asyncio.to_thread(server.stop)
    server.launch()  # in the main thread: the server dies with the thread that starts it


async def _crash(server: Server) -> None:
    server.kill()
    await asyncio.sleep(0.3)  # long enough for every client to notice
    server.launch()


async def test_database_outage_loses_no_messages(tmp_path: Path, server_type: type[Server]) -> None:
    """The server is restarted and killed under write load; nodes report it and recover."""
    with (
        server_type(tmp_path / "server") as server,
        ClusterProcesses(tmp_path, nodes=2, database=server.fresh()) as cluster,
    ):
        urls = cluster.urls
        desk = await V1Client(DESK).start(urls[0])
        clients = [
            await V1Client(user).start(urls[n % len(urls)]) for n, user in enumerate(CUSTOMERS)
        ]
        writers = [Writer(client) for client in clients]
        tasks = [asyncio.ensure_future(writer.write()) for writer in writers]
        for away in (_restart, _crash):
            await _await_progress(writers)
            await _noticed(urls, server, away)
        await _await_progress(writers)
        for writer in writers:
            writer.stopping = True
        await asyncio.gather(*tasks)
        for writer in writers:
            user = writer.client.user
            history = (await answer(f"{urls[1]}/chatMsg/getHistoryChat/{user}?limit=500"))["data"]
            assert {message["msg"]: message["seq"] for message in history} == writer.acknowledged
            assert [message["seq"] for message in history] == list(range(1, len(history) + 1))
        wanted = {text for writer in writers for text in writer.acknowledged}
        await until(
            "the desk to see everything",
            lambda: {event["data"]["msg"] for event in desk.of(3)} >= wanted,
            lambda: wanted - {event["data"]["msg"] for event in desk.of(3)},
        )
        seen = [(event["data"]["conversation"], event["data"]["seq"]) for event in desk.of(3)]
        assert len(set(seen)) == len(seen)
        for client in (desk, *clients):
            await client.close()


async def _await_progress(writers: list[Writer]) -> None:
    """Wait until every writer has had some more messages acknowledged."""
    before = [len(writer.acknowledged) for writer in writers]
    await until(
        "everybody goes on writing",
        lambda: all(len(w.acknowledged) > n + 5 for w, n in zip(writers, before, strict=True)),
        lambda: [len(writer.acknowledged) for writer in writers],
    )


async def _noticed(
    urls: list[str], server: Server, away: Callable[[Server], Awaitable[None]]
) -> None:
    """Take the server down; check that each node becomes unready and later recovers."""
    watching = [asyncio.ensure_future(_becomes(url, 503)) for url in urls]
    await asyncio.sleep(0)
    await away(server)
    bodies = await asyncio.gather(*watching)
    assert all("database" in json.loads(body)["msg"] for body in bodies)
    await asyncio.to_thread(server.await_ready)
    await asyncio.gather(*(_becomes(url, 200) for url in urls))


async def _becomes(url: str, code: int) -> bytes:
    async with asyncio.timeout(PATIENCE_S):
        while (response := await fetch(f"{url}/readyz")).code != code:  # noqa: ASYNC110
            await asyncio.sleep(0.02)
    return response.body


async def test_messages_outlive_the_nodes(tmp_path: Path, server: Server) -> None:
    """Names that differ in case or accent stay distinct, across nodes and after a restart."""
    names = ("Zoe", "zoe", "zoé")

    async def before(urls: list[str]) -> None:
        desk = await V1Client(DESK).start(urls[1])
        clients = [await V1Client(name).start(urls[0]) for name in names]
        for client in clients:
            await client.say(f"I am {client.user} 👋", client_id="c1")
            await client.wait_for(5)
        await desk.wait_for(3, len(names))
        await desk.say("hello", to="zoé")
        await clients[2].wait_for(3, 2)
        for client in (desk, *clients):
            await client.close()

    async def after(url: str) -> None:
        for name in names:
            history = (await answer(f"{url}/chatMsg/getHistoryChat/{quote(name)}"))["data"]
            expected = [f"I am {name} 👋"] + ["hello"] * (name == "zoé")
            assert [message["msg"] for message in history] == expected
        again = await V1Client("zoe").start(url)
        await again.say("I am zoe 👋", client_id="c1")
        (ack,) = await again.wait_for(5)
        assert ack["data"]["duplicate"] is True
        await again.close()

    with ClusterProcesses(tmp_path, nodes=2, database=server.fresh()) as cluster:
        await before(cluster.urls)
        cluster.stop("n1")
        cluster.start("n1")
        await after(cluster.url_of["n1"])


async def test_one_of_two_simultaneous_logins_survives(tmp_path: Path, server: Server) -> None:
    """The database decides which of the two logins is newer."""
    with ClusterProcesses(tmp_path, nodes=2, database=server.fresh()) as cluster:
        urls = cluster.urls
        last = None
        for turn in range(1, 4):
            pair = await asyncio.gather(*(V1Client(DESK).start(url) for url in urls))
            if last is not None:
                await last.ended()
            last = await _stays(pair)
            await last.say(f"turn {turn}", to="u1")
            await last.wait_for(3)
            assert last.of(4) == []
        assert last is not None
        await last.close()


async def _stays(pair: list[V1Client]) -> V1Client:
    """Wait until one of two sessions is replaced and closed; return the other."""
    await until(
        "one is closed",
        lambda: any(client.close_code for client in pair),
        lambda: [client.events for client in pair],
    )
    stays, left = sorted(pair, key=lambda client: client.close_code or 0)
    assert (stays.close_code, left.close_code) == (None, CloseCode.LOGGED_IN_ELSEWHERE)
    return stays
