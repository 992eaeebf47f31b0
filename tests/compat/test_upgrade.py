"""Nodes of the last release and of this version work together during a rolling upgrade."""

import asyncio
import contextlib
import itertools
import re
import subprocess
from functools import partial
from pathlib import Path

import pytest

from tests.compat.intended import METRICS
from tests.support.accounts import (
    ask,
    bearer,
    connected,
    data_of,
    sign_in,
    visitor,
)
from tests.support.client import DESK, V1Client, fetch, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import ROOT, ZMQCHAT, wait_until
from tests.support.releases import by_release, run
from tests.system.conversations import read, write
from tests.tools.restarts.rolling import Crowd
from tests.tools.restarts.scenario import SETTINGS
from tests.web.world import add_people
from zmqchat.client import Client, Name
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CUSTOMERS = 6
WRITERS = ("u000", "u001")  # two of them


async def talk(customer: str, customer_at: str, desk_at: str) -> None:
    """Let a customer at one node and the desk at another see and answer each other."""
    desk = await V1Client(DESK).start(desk_at)
    await desk.wait_for(Key.WELCOME)
    visitor = await V1Client(customer).start(customer_at)
    await _told(desk, Key.OPEN, customer)
    await visitor.say("hello")
    await _told(desk, Key.MESSAGE, "hello")
    await desk.say("hi", customer)
    await _told(visitor, Key.MESSAGE, "hi")
    await visitor.close()
    await _told(desk, Key.CLOSE, customer)
    await desk.close()


async def _told(client: V1Client, key: Key, what: str) -> None:
    await until(
        f"{client.user} receives {what!r}",
        lambda: any(what in str(event) for event in client.of(key)),
        lambda: client.events,
    )


async def test_upgrade_is_invisible_to_users(tmp_path, unmigrated_db, last_release) -> None:
    """Messages arrive once and in order, and no user appears offline while changing nodes."""
    upgraded: set[str] = set()

    async def restart(crowd: Crowd, name: str) -> None:
        upgraded.add(name)
        await crowd.restart(name)

    own_argv = by_release(last_release, upgraded)
    settings = SETTINGS | {"database": unmigrated_db.url}
    with ClusterProcesses(tmp_path, own_argv=own_argv, keep_ports=True, **settings) as cluster:
        over = asyncio.Event()
        counts = dict.fromkeys(WRITERS, 0)
        crowd = Crowd(cluster, CUSTOMERS)
        await crowd.start()
        async with contextlib.AsyncExitStack() as stack, asyncio.TaskGroup() as group:

            async def client_of(user: str) -> Client:
                patient = Client.connect(cluster.urls, Name(user), retries=100)
                return await stack.enter_async_context(patient)

            desk = await client_of(DESK)
            events = (one async for one in desk if getattr(one, "conversation", "") in WRITERS)
            reading = group.create_task(read(events, counts))
            writing = {
                user: group.create_task(write(await client_of(user), over)) for user in WRITERS
            }
            await restart(crowd, "n1")
            new, old = cluster.urls
            assert [(await fetch(f"{url}/readyz")).code for url in (new, old)] == [200, 200]
            metrics = [(await fetch(f"{url}/metrics")).body.decode() for url in (new, old)]
            names = [set(re.findall(r"^# TYPE (\w+)", text, re.MULTILINE)) for text in metrics]
            assert names[1] - names[0] == METRICS  # dashboards use them
            await asyncio.gather(talk("talker1", new, old), talk("talker2", old, new))
            await restart(crowd, "n1")  # its clients move to the old node
            await asyncio.to_thread(cluster.await_all_joined)
            await talk("talker3", new, old)
            for word in ("is down", "ignoring frames"):
                assert word not in cluster.log("n1") + cluster.log("n2")
            await restart(crowd, "n2")
            over.set()
            written = {user: await task for user, task in writing.items()}
            await until("all is read", lambda: counts == written, lambda: (counts, written))
            reading.cancel()
        assert crowd.rolled.mistakes == []
        await crowd.stop()


async def test_people_stay_signed_in(tmp_path: Path, last_release: Path) -> None:
    """Credentials issued to a browser or a bot by either version are valid on the other."""
    own_argv = by_release(last_release, {"n2"})
    auth = {"mode": "accounts"}
    with ClusterProcesses(tmp_path, own_argv=own_argv, auth=auth) as cluster:
        add_people(f"sqlite:///{cluster.database}")
        command = ("-m", "zmqchat", "token", "create", "faq")
        token = run(last_release, *command, "--config", str(cluster.config_file))
        faq = bearer("faq", token.strip())
        for given, asked in itertools.permutations(cluster.urls):
            for person in (await visitor(given), await sign_in(given, "anna"), faq):
                me = data_of(await ask(f"{asked}/api/me", person))
                assert me["user"] == person.user
            clients = [await connected(asked, await visitor(given)) for _ in range(4)]
            for client in clients:  # for either node
                await client.close()


def test_status_and_doctor_report_only_the_version(tmp_path: Path, last_release: Path) -> None:
    """The releases may hash the same configuration differently."""
    outputs: list[str] = []
    own_argv = by_release(last_release, {"n2"})
    with ClusterProcesses(tmp_path, own_argv=own_argv, mesh={"keys": ["5e" * 32]}) as cluster:

        def names_version(source: Path, command: str) -> bool:
            """On a busy machine, a node may not respond in time."""
            argv = (*ZMQCHAT, command, f"--config={cluster.config_file}")
            done = subprocess.run(argv, cwd=source, capture_output=True, text=True)
            outputs.append(output := done.stdout + done.stderr)
            assert not re.search("different configuration|configured differently", output)
            return "is running a different version" in output

        for source, command in itertools.product((last_release, ROOT), ("status", "doctor")):
            wait_until(partial(names_version, source, command), "the version", state=outputs.pop)
