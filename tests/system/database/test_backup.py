"""Backup and restore of a cluster under write load."""

import asyncio
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.support.client import V1Client, answer, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.databases import Server
from tests.support.processes import ZMQCHAT, Process
from tests.system.writers import Writer
from zmqchat.cli.common import ERROR, SUCCESS

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CUSTOMERS = ("u1", "u2", "u3", "u4")


@pytest.fixture(scope="session", params=["server", "sqlite"])
def make_settings(request: pytest.FixtureRequest) -> Callable[[], dict[str, Any]]:
    """A factory of cluster database settings, for each kind of database."""
    if request.param == "sqlite":
        return dict
    server: Server = request.getfixturevalue("server")
    return lambda: {"database": server.fresh()}


@pytest.fixture
def cluster(
    make_settings: Callable[[], dict[str, Any]], tmp_path: Path
) -> Iterator[ClusterProcesses]:
    """Start two nodes."""
    with ClusterProcesses(tmp_path, nodes=2, **make_settings()) as started:
        yield started


async def _run(cluster: ClusterProcesses, *args: str) -> tuple[int, str]:
    """Run a command with the cluster's configuration; return its exit code and its output."""
    log = cluster.folder / f"{args[0]}.log"
    config = () if args[0] == "verify" else ("--config", str(cluster.config_file))
    with Process(log, (*ZMQCHAT, *args, *config), cwd=cluster.folder) as process:
        code = await asyncio.to_thread(process.wait)
        return code, process.output


async def _epoch(url: str) -> str:
    client = await V1Client("somebody").start(url)
    (welcome,) = await client.wait_for(0)
    await client.close()
    return str(welcome["data"]["databaseEpoch"])


async def test_a_backup_under_load_misses_nothing_that_was_acknowledged(
    cluster: ClusterProcesses,
) -> None:
    """The restore is complete, replaces later data, and is rejected while nodes are running."""

    async def write_and_save() -> tuple[dict[str, dict[str, int]], str]:
        clients = [
            await V1Client(user).start(cluster.urls[n % 2]) for n, user in enumerate(CUSTOMERS)
        ]
        writers = [Writer(client) for client in clients]
        tasks = [asyncio.ensure_future(writer.write()) for writer in writers]
        await _await_progress(writers)
        before = {writer.client.user: dict(writer.acknowledged) for writer in writers}
        code, output = await _run(cluster, "backup", "chat.backup")
        assert code == SUCCESS, output
        await _await_progress(writers)
        for writer in writers:
            writer.stopping = True
        await asyncio.gather(*tasks)
        code, output = await _run(cluster, "verify", "chat.backup")
        assert (code, "; 4 conversations" in output) == (SUCCESS, True), output
        assert "OK: the backup is complete and intact" in output
        code, output = await _run(cluster, "restore", "chat.backup", "--yes")
        assert code == ERROR
        assert re.search(r"is in use.*; stop all nodes first", output), output
        epoch = await _epoch(cluster.urls[0])
        for client in clients:
            await client.close()
        return before, epoch

    async def compare(before: dict[str, dict[str, int]], epoch: str) -> None:
        assert await _epoch(cluster.urls[0]) != epoch
        for user, acknowledged in before.items():
            url = f"{cluster.urls[1]}/chatMsg/getHistoryChat/{user}?limit=500"
            history = {one["msg"]: one["seq"] for one in (await answer(url))["data"]}
            assert history.items() >= acknowledged.items()
            assert sorted(history.values()) == list(range(1, len(history) + 1))

    before, epoch = await write_and_save()
    cluster.stop(*cluster.nodes)
    code, output = await _run(cluster, "restore", "chat.backup", "--yes")
    assert code == SUCCESS, output
    cluster.start(*cluster.nodes)
    await compare(before, epoch)


async def _await_progress(writers: list[Writer]) -> None:
    """Wait until every writer has received more acknowledgements."""
    counts = [len(writer.acknowledged) for writer in writers]
    await until(
        "everybody to go on",
        lambda: all(len(w.acknowledged) >= n + 10 for w, n in zip(writers, counts, strict=True)),
        lambda: [len(writer.acknowledged) for writer in writers],
    )
