"""An operator changes the SQLite files under running nodes."""

import asyncio
import re
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

import pytest

from tests.client.reading import texts
from tests.support.client import DESK
from tests.support.cluster_processes import ClusterProcesses
from tests.support.commands import run_command
from tests.support.processes import PATIENCE_S, wait_until
from tests.support.template_database import copy_template
from zmqchat.client import Client, Name
from zmqchat.errors import REPLACED

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CHANGES = {
    "replace all": "for file in zmqchat.db*; do cp $file part; mv part $file; done",
    "replace the log": "cp zmqchat.db-wal part; mv part zmqchat.db-wal",
    "move the database": "mv zmqchat.db old.db",
    "delete the log": "rm zmqchat.db-wal",
    "delete all": "rm zmqchat.db*",
}


def change_files(cluster, change):
    subprocess.run(["sh", "-ec", CHANGES[change]], cwd=cluster.folder, check=True)


def read_files(cluster):
    return {file: file.read_bytes() for file in cluster.folder.glob("zmqchat.db*")}


def await_copy(cluster, name):
    """Only the log is read, so the node must notice the change by itself."""
    pattern = re.compile(r"the data was saved in (\S+);")
    wait_until(lambda: pattern.search(cluster.log(name)), "the rescue", state=lambda: name)
    return Path(pattern.search(cluster.log(name))[1])


@pytest.mark.parametrize("change", CHANGES)
async def test_manual_recovers_every_acknowledged_message(tmp_path, change):
    with ClusterProcesses(tmp_path, keep_ports=True) as cluster:
        # The usual retries have random delays, and can run out before the nodes have stopped.
        options = {"timeout": PATIENCE_S, "retries": 1000}
        async with Client.connect(cluster.urls[0], Name("ann"), **options) as ann:
            await ann.send("acknowledged")
            change_files(cluster, change)
            copies = [await_copy(cluster, name) for name in cluster.nodes]
            files = read_files(cluster)
            question = asyncio.ensure_future(ann.send("refused at first"))
            for url, copy in zip(cluster.urls, copies, strict=True):
                with pytest.raises(urllib.error.HTTPError) as caught:
                    await asyncio.to_thread(urllib.request.urlopen, f"{url}/readyz")
                with caught.value as response:
                    assert response.status == 503
                    assert re.search(f"{REPLACED}.*{copy.name}", response.read().decode())
            await asyncio.to_thread(cluster.stop, *cluster.nodes)
            assert read_files(cluster) == files
            assert not question.done()

            for file in files:
                file.unlink()
            assert "-wal" not in run_command(cluster, "restore", str(copies[0]), "--yes")
            cluster.start(*cluster.nodes)
            assert (await question).seq == 2
        async with Client.connect(cluster.urls[1], Name("ann"), timeout=PATIENCE_S) as ann:
            history = await ann.history("ann")
            assert [message.msg for message in history] == ["acknowledged", "refused at first"]


@pytest.mark.parametrize("change", ["replace all", "delete all", "another database"])
def test_commands_name_the_cause(tmp_path, change):
    with ClusterProcesses(tmp_path, nodes=1, keep_ports=True) as cluster:
        change_files(cluster, change if change in CHANGES else "delete all")
        copy = await_copy(cluster, "n1")
        if change == "another database":  # which does not list the node
            copy_template(cluster.database)
        for command in ("status", "doctor"):
            assert re.search(f"{REPLACED}.*{copy.name}", run_command(cluster, command, check=False))


def test_node_creates_no_database_beside_a_copy(tmp_path):
    with ClusterProcesses(tmp_path, nodes=1, keep_ports=True) as cluster:
        change_files(cluster, "delete all")
        copy = await_copy(cluster, "n1")
        cluster.stop("n1")
        refusal = run_command(cluster, "node", "--name", "n1", check=False)
        assert re.search(f"{copy.name}.*zmqchat restore.*move the copies", refusal)
        assert not cluster.database.exists()

        run_command(cluster, "restore", str(copy), "--yes")
        cluster.start("n1")
        reminder = f"{copy.name}.*delete the copies"
        assert re.search(f"WARNING.*{reminder}", cluster.log("n1"))
        assert re.search(reminder, run_command(cluster, "status", check=False))


async def test_ordinary_work_raises_no_alarm(tmp_path):
    with ClusterProcesses(tmp_path) as cluster:
        backup = str(tmp_path / "chat.backup")
        async with (
            Client.connect(cluster.urls[0], Name("ann"), timeout=PATIENCE_S) as ann,
            Client.connect(cluster.urls[0], Name(DESK), timeout=PATIENCE_S) as desk,
        ):
            cluster.stop("n2")
            run_command(cluster, "backup", backup)
            run_command(cluster, "db", "migrate")
            assert "in use" in run_command(cluster, "db", "compact", check=False)
            assert "in use" in run_command(cluster, "restore", backup, "--yes", check=False)
            cluster.start("n2")
            await ann.send("acknowledged")
            assert await texts(desk, 1) == ["acknowledged"]
        cluster.stop(*cluster.nodes)
        run_command(cluster, "db", "compact")
        run_command(cluster, "restore", backup, "--yes")
        cluster.start("n1")
    assert REPLACED not in cluster.log("n1") + cluster.log("n2")
    assert not list(tmp_path.glob("rescued-*"))
