"""Disabling and erasing users who are connected to real nodes."""

import asyncio
import json
import signal
from pathlib import Path
from typing import Any

import pytest

from tests.support.client import DESK, V1Client, answer, fetch
from tests.support.cluster_processes import ClusterProcesses
from tests.support.freezing import freeze
from tests.system.operating import banned, operate

pytestmark = pytest.mark.cluster

SETTINGS: dict[str, Any] = {"sessions": {"agent": "many"}, "auth": {"mode": "open"}}


def dropped(client: V1Client) -> list[str | None]:
    """The conversations that a client was instructed to drop."""
    return [event["data"]["conversation"] for event in client.of(12)]


def texts(client: V1Client) -> list[str]:
    """The messages a client received."""
    return [event["data"]["msg"] for event in client.of(3)]


async def forgotten(url: str) -> None:
    """Check that a node has no data of the erased user, and all data of the other."""
    history = await fetch(f"{url}/chatMsg/getHistoryChat/u1")
    assert (history.code, json.loads(history.body)["error"]) == (410, "erased")
    listed = await answer(f"{url}/api/conversations")
    assert [row["conversation"] for row in listed["data"]] == ["u2"]
    assert (await answer(f"{url}/chatMsg/getUserList"))["data"] == ["u2"]


async def test_an_erased_person_is_gone_from_every_node_and_page(tmp_path: Path) -> None:
    """Including a node that was frozen and one that was down; other users keep chatting."""
    with ClusterProcesses(tmp_path, nodes=3, **SETTINGS) as cluster:
        first, second, third = cluster.urls
        person, tab = await V1Client("u1").start(first), await V1Client("u1").start(third)
        other = await V1Client("u2").start(first)
        desks = [await V1Client(DESK).start(url) for url in (second, third)]
        (welcome,) = await desks[0].wait_for(0)
        for client in (person, other):
            await client.say(f"I am {client.user}")
        for desk in desks:
            await desk.wait_for(3, 2)
        freeze(cluster.processes["n3"])
        assert "no data remains for u1" in await operate(cluster, "erase", "--user", "u1", "--yes")
        await banned(person)
        assert dropped(person) == ["u1"]
        await desks[0].wait_for(12)
        assert dropped(desks[0]) == ["u1"]
        assert desks[1].of(12) == []
        await other.say("I am still here")
        await desks[0].wait_for(3, 3)

        cluster.send("n3", signal.SIGCONT)
        await banned(tab)
        await desks[1].wait_for(12)
        await desks[1].wait_for(3, 3)
        assert (dropped(desks[1]), dropped(other)) == (["u1"], [])
        assert texts(desks[1])[-1] == "I am still here"

        await asyncio.to_thread(cluster.stop, "n1")
        cluster.start("n1")
        late = await V1Client(DESK).start(cluster.urls[0])
        await late.send({"key": 9, "data": {"since": welcome["data"]["time"]}})
        (resumed,) = await late.wait_for(9)
        assert (resumed["data"]["heads"], resumed["data"]["complete"]) == ([], False)
        for url in cluster.urls:
            await forgotten(url)
        back = await V1Client("u1").start(second)
        await banned(back)
        assert dropped(back) == ["u1"]
        await operate(cluster, "erase", "--user", "u1", "--verify")
        for client in (late, *desks):
            await client.close()


async def test_disabled_account_is_disconnected_from_every_node(tmp_path: Path) -> None:
    """All its sessions get a terminal close within seconds, and the audit log records where."""
    with ClusterProcesses(tmp_path, nodes=2, **SETTINGS) as cluster:
        await operate(cluster, "user", "add", "u1", "--role", "customer")
        tabs = [await V1Client("u1").start(url) for url in cluster.urls]
        other = await V1Client("u2").start(cluster.urls[0])
        await operate(cluster, "user", "disable", "u1")
        await asyncio.gather(*map(banned, tabs))
        await other.say("hello")
        await other.wait_for(3)
        await other.close()
        entries = json.loads(await operate(cluster, "audit", "--json", "--user", "u1"))
        closed = {entry["node"] for entry in entries if entry["action"] == "session_closed"}
        assert closed == {"n1", "n2"}
