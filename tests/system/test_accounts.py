"""Signed-in users fail over between real nodes, using only the credentials their pages hold."""

import asyncio
import contextlib
import json
from pathlib import Path

import pytest

from tests.support.accounts import (
    PASSWORD,
    Person,
    address_for,
    ask,
    bearer,
    data_of,
)
from tests.support.client import V1Client
from tests.support.cluster_processes import ClusterProcesses
from zmqchat.client import Account, Client, Message, Visitor
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

pytestmark = pytest.mark.cluster

SIGN_IN_AGAIN = 4500
ROUNDS = 40
MAX_ATTEMPTS = 1000  # attempts


async def address_on(cluster: ClusterProcesses, name: str, person: Person) -> str:
    """Request addresses until one points to this node.

    The busiest node gets no new sessions, so other clients connect until it is not the busiest.
    """
    wanted = cluster.url_of[name].replace("http", "ws", 1)
    async with contextlib.AsyncExitStack() as others:
        while not (address := await address_for(cluster.urls[-1], person)).startswith(wanted):
            await others.enter_async_context(Client.connect(cluster.urls, Visitor("Bob")))
        return address


async def kill_during_writes(
    cluster: ClusterProcesses, victim: str, ann: Client, anna: Client
) -> list[Message]:
    """Kill a node during writes; return the messages acknowledged before and after."""

    async def write(client: Client, to: str | None) -> list[Message]:
        stored = []
        for number in range(ROUNDS):
            if client is ann and number == ROUNDS // 2:
                cluster.kill(victim)
            stored.append(await client.send(f"{victim} {number}", to=to))
        return stored

    both = await asyncio.gather(write(ann, None), write(anna, ann.welcome.user))
    return [message for stored in both for message in stored]


async def refused(address: str, user: str) -> bool:
    """Connect, and return whether the ticket was rejected."""
    client = V1Client(user)
    await client.open(address, "zmqchat.v1")
    await client.ended()
    return client.close_code == SIGN_IN_AGAIN and client.events == []


async def test_users_fail_over_when_nodes_are_killed(tmp_path: Path) -> None:
    """Agents use the renewal token, visitors their identity; no acknowledged message is lost.

    Tickets of a dead incarnation are invalid, both on other nodes and after the restart.
    """
    with ClusterProcesses(tmp_path, nodes=3, auth={"mode": "accounts"}) as cluster:
        with open_database(f"sqlite:///{cluster.database}") as transactions:
            accounts.add_user(transactions, "anna", role=Role.AGENT, password=PASSWORD)
        async with (
            Client.connect(cluster.urls, Visitor("Ann"), retries=MAX_ATTEMPTS) as ann,
            Client.connect(cluster.urls, Account("anna", PASSWORD), retries=MAX_ATTEMPTS) as anna,
        ):
            stored = []
            for client in (ann, anna):
                victim = client.welcome.node
                assert ann.token is not None
                assert anna.token is not None
                both = bearer(ann.welcome.user, ann.token), bearer("anna", anna.token)
                old = {one.user: await address_on(cluster, victim, one) for one in both}
                stored += await kill_during_writes(cluster, victim, ann, anna)
                cluster.start(victim)
                for user, address in old.items():
                    path = address.partition("/websocket")[2]
                    for url in cluster.urls:
                        elsewhere = url.replace("http", "ws", 1) + "/websocket" + path
                        assert await refused(elsewhere, user)
            rows = await history(cluster.urls[0], both[0])
            assert rows == {message.client_id: message.seq for message in stored}
            assert len(rows) == 4 * ROUNDS


async def history(url: str, person: Person) -> dict[str, int]:
    """Read the seqs of a conversation by client id; each must occur once."""
    response = await ask(f"{url}/chatMsg/getHistoryChat/{person.user}?limit=500", person)
    rows = {row["clientId"]: row["seq"] for row in data_of(response)}
    assert len(rows) == len(json.loads(response.body)["data"])
    return rows
