"""With the client and warehouse.py of 0.10, a set-back loses no more than it did on 0.10."""

import contextlib
import os
import signal
import sqlite3
import sys
from pathlib import Path

import pytest

from tests.support.accounts import PASSWORD
from tests.support.client import until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import PATIENCE_S, ROOT, Process
from tests.support.releases import ADD_PEOPLE, V0_10, run, unpack
from tests.support.wrong_clock import HOUR_S
from zmqchat.client import Account, Client, Visitor

pytestmark = [pytest.mark.cluster, pytest.mark.long]

PHASES = ("fast", "corrected", "restarted", "reconnected")
TEXTS = {f"{phase}-{kind}" for phase in PHASES for kind in ("old", "new")}
READER = """
import asyncio, sys
from zmqchat.client import Account, Client, Message, Welcome

async def main():
    async with Client.connect(sys.argv[1], Account("anna", sys.argv[2]), timeout=120) as client:
        async for event in client:
            if isinstance(event, Message):
                print(event.msg, flush=True)
            elif isinstance(event, Welcome):
                while not client._reconnector._backfill._order._is_backfill_done:
                    await asyncio.sleep(0.02)
                print("ready", flush=True)

asyncio.run(main())
"""


async def write(url, phase):
    """Write in an old and in a new conversation."""
    for kind, login in (("old", Account("carl", PASSWORD)), ("new", Visitor("Ann"))):
        async with Client.connect(url, login, timeout=PATIENCE_S) as client:
            await client.send(f"{phase}-{kind}")


async def run_set_back(folder, source, released):
    """Run a node of ``source``; return what the released client and warehouse have received."""
    folder.mkdir()
    (lead := folder / "lead").touch()
    os.utime(lead, (0, 8 * HOUR_S))

    def own_argv(_, argv):
        script = str(Path(__file__).with_name("shifted_clock.py"))
        arguments = argv[argv.index("node") :]
        return ("env", f"--chdir={source}", sys.executable, script, str(lead), *arguments)

    settings = {"auth": {"mode": "accounts"}, "own_argv": own_argv, "keep_ports": True}
    with ClusterProcesses(folder, nodes=1, **settings) as cluster:
        (url,) = cluster.urls
        run(source, "-c", ADD_PEOPLE, f"sqlite:///{cluster.database}", PASSWORD)
        create = ("token", "create", "copy", "--scope", "read", "--config", cluster.config_file)
        token = run(source, "-m", "zmqchat", *map(str, create)).strip()
        env = {"ZMQCHAT_URL": url, "ZMQCHAT_TOKEN": token, "PYTHONPATH": str(released)}

        def sync():
            argv = [sys.executable, str(released / "docs/warehouse.py"), "sync"]
            with Process(folder / "sync.log", argv, env=env, cwd=folder) as process:
                assert process.wait() == 0, process.output

        async def wait_for(text, count=1):
            await until(text, lambda: reader.output.count(text) >= count, lambda: reader.output)

        argv = [sys.executable, "-c", READER, url, PASSWORD]
        with Process(folder / "reader.log", argv, env=env, cwd=released) as reader:
            await wait_for("ready")
            for phase in PHASES[:2]:
                await write(url, phase)
                await wait_for(f"{phase}-new")
                sync()
                os.utime(lead, (0, 0))
            reader.send(signal.SIGSTOP)
            try:
                cluster.stop("n1")
                cluster.start("n1")
                await write(url, "restarted")
                sync()
            finally:
                reader.send(signal.SIGCONT)
            await wait_for("ready", 2)
            await write(url, "reconnected")
            await wait_for("reconnected-new")
            sync()
    with contextlib.closing(sqlite3.connect(folder / "warehouse.db")) as database:
        copies = str(database.execute("SELECT transcript FROM conversation").fetchall())
    read = [line for line in reader.output.split() if line in TEXTS]
    assert len(read) == len(set(read))
    return set(read), {text for text in TEXTS if text in copies}


async def test_released_programs_lose_no_more_than_before(tmp_path):
    released = tmp_path / "released"
    unpack(V0_10, released)
    unpack(V0_10, released, "docs")
    old_read, old_copied = await run_set_back(tmp_path / "old", released, released)
    read, copied = await run_set_back(tmp_path / "new", ROOT, released)
    assert read >= old_read >= {"fast-old", "corrected-old", "restarted-old"}
    assert copied >= old_copied >= {"fast-new", "corrected-new"}
