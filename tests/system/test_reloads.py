"""Repeated page reloads are invisible to desks."""

import itertools
from pathlib import Path

import pytest

from tests.support.client import DESK, Connection, OriginalClient, V1Client, until
from tests.support.cluster_processes import ClusterProcesses

pytestmark = [pytest.mark.cluster, pytest.mark.long]

RELOADS = 200
OPEN, CLOSE = 1, 2


class OriginalDesk(OriginalClient):
    """The original page, recording the users reported as offline."""

    def __init__(self, url: str) -> None:
        super().__init__(DESK, url)
        self.closes: list[list[str]] = []

    def on_event(self, event: dict[str, object]) -> None:
        """Record which users remain."""
        super().on_event(event)
        if event["key"] == CLOSE:
            self.closes.append(self.online_list)


async def _reload(page: Connection, url: str) -> Connection:
    """Connect again as the browser does: its old connection ends, a new one begins."""
    await page.close()
    address = url.replace("http", "ws", 1) + f"/websocket/mq/chat/{page.user}"
    again = type(page)(page.user) if isinstance(page, V1Client) else OriginalClient(page.user, url)
    await again.open(address, *(["zmqchat.v1"] if isinstance(page, V1Client) else []))
    return again


async def _await_departure(desk: V1Client) -> list[str]:
    """Wait until a user is reported as offline, and return all such users."""

    def closed() -> list[str]:
        return [name for event in desk.of(CLOSE) for name in event["closed"]]

    await until("a departure", lambda: bool(closed()), lambda: desk.of(CLOSE))
    return closed()


async def test_two_hundred_reloads_cause_no_offline_notice(tmp_path: Path) -> None:
    """Both kinds of page move between nodes; only a real departure is reported."""
    with ClusterProcesses(tmp_path, nodes=3, sessions={"agent": "many"}) as cluster:
        urls = cluster.urls
        desks = [await V1Client(DESK).start(url) for url in urls]
        original = await OriginalDesk(urls[0]).start()
        leaver = await V1Client("leaver").start(urls[1])
        pages: list[Connection] = [
            await V1Client("v1").start(urls[0]),
            await OriginalClient("old", urls[0]).start(),
        ]
        nodes = itertools.cycle(urls)
        for number in range(RELOADS):
            pages[number % 2] = await _reload(pages[number % 2], next(nodes))
        await leaver.close()
        for desk in desks:
            assert await _await_departure(desk) == ["leaver"]
            # After a pause of the node, a departure is first reported as unknown.
            assert {name for event in desk.of(CLOSE) for name in event["unknown"]} <= {"leaver"}
            assert {name for event in desk.of(OPEN) for name in event["closed"]} == set()
            opened = [name for event in desk.of(OPEN) for name in event["opened"]]
            assert sorted(opened) == ["leaver", "old", "v1"]
        await until(
            "told of the leaver", lambda: bool(original.closes), lambda: original.online_list
        )
        assert [sorted(left) for left in original.closes] == [["old", "v1"]]
        for client in (*desks, original, *pages):
            await client.close()
