"""Scheduled messages are delivered once and on time, even when a node is killed."""

import asyncio
import contextlib
import datetime
import sqlite3
import time
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from tests.support.accounts import ask, data_of
from tests.support.client import answer
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import wait_until

pytestmark = pytest.mark.cluster

CUSTOMERS = 10
CONCURRENCY = 25  # concurrent requests
MAX_DELAY_S = 60  # maximum delay on a busy machine


def stored(cluster: ClusterProcesses) -> int:
    """The number of stored messages."""
    with contextlib.closing(sqlite3.connect(cluster.database)) as connection:
        return int(connection.execute("SELECT COUNT(*) FROM message").fetchone()[0])


@pytest.mark.long
@pytest.mark.parametrize("count", [300, pytest.param(1000, marks=pytest.mark.large)])
async def test_one_per_millisecond_while_a_node_dies(tmp_path: Path, count: int) -> None:
    """None is early, duplicated or lost: other nodes take over from the dead one."""

    async def schedule(cluster: ClusterProcesses, due_ms: int) -> None:
        async def some(start: int) -> None:
            for number in range(start, count, CONCURRENCY):
                url = cluster.urls[number % 3]
                body = {"msg": f"m{number}", "receiver": f"u{number % CUSTOMERS}"}
                body |= {"clientId": f"c{number}"}
                due = {"deliverAt": due_ms + number}
                data_of(await ask(f"{url}/api/messages", body=body | due))

        await asyncio.gather(*map(some, range(CONCURRENCY)))

    async def delivered(url: str) -> dict[str, float]:
        """When each message was delivered, by its client id."""
        found: Counter[str] = Counter()
        times = {}
        for customer in range(CUSTOMERS):
            history = await answer(f"{url}/chatMsg/getHistoryChat/u{customer}?limit=500")
            for row in history["data"]:
                found[row["clientId"]] += 1
                moment = datetime.datetime.fromisoformat(row["createTime"])
                times[row["clientId"]] = moment.timestamp() * 1000
        assert set(found.values()) == {1}
        return times

    with ClusterProcesses(tmp_path, nodes=3) as cluster:
        due_ms = time.time_ns() // 1_000_000 + 10 * count
        await schedule(cluster, due_ms)
        await asyncio.sleep(due_ms / 1000 - time.time())
        wait_until(lambda: stored(cluster) >= 0.3 * count, "some", state=lambda: stored(cluster))
        cluster.kill("n1")
        wait_until(lambda: stored(cluster) == count, "all", state=lambda: stored(cluster))
        times = await delivered(cluster.urls[1])
        late_ms = [times[f"c{number}"] - due_ms - number for number in range(count)]
        assert min(late_ms) >= 0
        assert max(late_ms) < MAX_DELAY_S * 1000


async def test_a_transaction_whose_node_is_killed(tmp_path: Path) -> None:
    """Whether it dies before or during the release, another node delivers the message once."""

    async def hold(url: str, client_id: str) -> None:
        body = {"msg": client_id, "sender": "u1", "clientId": client_id, "holdMs": 600_000}
        assert data_of(await ask(url, body=body))["heldUntil"] is not None

    async def let_go(url: str, client_id: str) -> Any:
        body = {"act": "deliver", "sender": "u1"}
        return data_of(await ask(f"{url}/scheduled/{client_id}", body=body))

    with ClusterProcesses(tmp_path, nodes=3) as cluster:
        for number, pause_s in enumerate((None, 0, 0.002, 0.005, 0.02)):
            first, second, third = (f"{url}/api/messages" for url in cluster.urls)
            await hold(first, f"c{number}")
            asking = None
            if pause_s is not None:
                asking = asyncio.ensure_future(let_go(first, f"c{number}"))
                await asyncio.sleep(pause_s)
            cluster.kill("n1")
            if asking is not None:
                await asyncio.wait([asking])
                asking.exception()
            receipts = [await let_go(url, f"c{number}") for url in (second, third)]
            assert receipts[0]["message"] == receipts[1]["message"]
            assert receipts[1]["duplicate"]
            cluster.start("n1")
        history = await answer(f"{cluster.urls[1]}/chatMsg/getHistoryChat/u1")
        assert [row["msg"] for row in history["data"]] == ["c0", "c1", "c2", "c3", "c4"]
