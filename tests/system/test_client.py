"""Programs with `zmqchat.client` while the nodes of a cluster are restarted."""

import asyncio
import contextlib
import re
import signal
from pathlib import Path

import pytest

from tests.support.client import DESK, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.freezing import freeze
from tests.support.processes import PATIENCE_S
from tests.system.conversations import read, write
from zmqchat.client import Client, Name

pytestmark = pytest.mark.cluster

CUSTOMERS = [f"u{number}" for number in range(8)]


async def test_a_rolling_restart_is_not_noticed(tmp_path: Path) -> None:
    """Clients continue, even if a node stops before it has heard that the other is back."""
    with ClusterProcesses(tmp_path, nodes=2, keep_ports=True) as cluster:
        over = asyncio.Event()
        counts = dict.fromkeys(CUSTOMERS, 0)
        async with contextlib.AsyncExitStack() as stack, asyncio.TaskGroup() as group:

            async def connected(user: str) -> Client:
                patient = Client.connect(cluster.urls, Name(user), retries=100)
                return await stack.enter_async_context(patient)

            reading = group.create_task(read(await connected(DESK), counts))
            writing = {
                user: group.create_task(write(await connected(user), over)) for user in CUSTOMERS
            }
            for name in cluster.nodes:
                await asyncio.to_thread(cluster.stop, name)
                cluster.launch(name)
                await asyncio.to_thread(cluster.await_ready, name)
            over.set()
            written = {user: await task for user, task in writing.items()}
            await until("all is read", lambda: counts == written, lambda: (counts, written))
            reading.cancel()


async def test_a_draining_node_directs_a_client_to_an_unknown_node(tmp_path: Path) -> None:
    with ClusterProcesses(tmp_path, nodes=1) as cluster:
        async with Client.connect(cluster.urls, Name("u1"), timeout=PATIENCE_S) as client:
            cluster.launch("new")
            await asyncio.to_thread(cluster.await_ready, "new")
            offered = ()
            while cluster.url_of["new"] not in offered:
                async with Client.connect(cluster.urls, Name("u2")) as later:
                    offered = later.welcome.nodes
            await asyncio.to_thread(cluster.stop, "n1")
            assert (await client.send("hello")).seq == 1
            assert client.welcome.node == "new"


@pytest.mark.long
async def test_a_node_that_falls_silent_is_not_asked_again(tmp_path: Path) -> None:
    """Another node stores the messages, whether sent by WebSocket or by REST."""
    with ClusterProcesses(tmp_path, nodes=2) as cluster:
        async with (
            Client.connect(cluster.urls, Name("u1"), retries=3) as first,
            Client.connect(cluster.urls, Name("u2")) as second,
        ):
            silent = first.welcome.node
            freeze(cluster.processes[silent])
            assert (await first.send("now")).seq == 1
            assert first.welcome.node != silent
            cluster.send(silent, signal.SIGCONT)
            await asyncio.to_thread(cluster.await_all_joined)
            silent = second.welcome.node
            freeze(cluster.processes[silent])
            assert (await second.send("later", delay=3600)).due_at is not None
            cluster.send(silent, signal.SIGCONT)


def test_first_example_works_unchanged(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Runs against a cluster in accounts mode, like that of `scripts/run`."""
    text = (Path(__file__).parents[2] / "docs/developers/client.md").read_text(encoding="utf-8")
    example = text.partition("```python\n")[2].partition("```")[0]
    with ClusterProcesses(tmp_path, nodes=1, auth={"mode": "accounts"}) as cluster:
        exec(example.replace("http://127.0.0.1:8001", cluster.urls[0]), {})
    assert re.fullmatch(r"message 1 of v-[0-9a-f]{16} is stored\n", capsys.readouterr().out)
