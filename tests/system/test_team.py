"""Agent availability as customers see it, while agents arrive, leave or take a break."""

from pathlib import Path

import pytest

from tests.support.accounts import (
    PASSWORD,
    Person,
    address_for,
    ask,
    connected_at,
    data_of,
    sign_in,
    visitor,
)
from tests.support.client import V1Client
from tests.support.cluster_processes import ClusterProcesses
from tests.system.conversations import await_availability
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

pytestmark = pytest.mark.cluster


async def at_node(url: str, person: Person) -> V1Client:
    """Connect a user to this particular node; an address may point to any."""
    wanted = url.replace("http", "ws", 1)
    while not (address := await address_for(url, person)).startswith(wanted):
        pass
    return await connected_at(address, person)


async def test_customers_receive_agent_availability(tmp_path: Path) -> None:
    """On every node, from the moment they connect."""
    with ClusterProcesses(tmp_path, auth={"mode": "accounts"}) as cluster:
        first, second = cluster.urls
        with open_database(f"sqlite:///{cluster.database}") as transactions:
            accounts.add_user(transactions, "anna", role=Role.AGENT, password=PASSWORD)
        zoe = await at_node(first, await visitor(first, "Zoe"))
        assert zoe.of(Key.WELCOME)[0]["data"]["deskHere"] is False
        anna = await sign_in(second, "anna")
        desk = await at_node(second, anna)
        await await_availability(zoe, here=True)
        await await_availability(await at_node(second, await visitor(second, "Yan")), here=True)
        for away in (True, False):
            headers = {"X-XSRF-Token": anna.xsrf}
            data_of(await ask(f"{second}/api/team", anna, {"away": away}, **headers))
            await await_availability(zoe, here=not away)
        await desk.close()
        await await_availability(zoe, here=False)
        await at_node(second, anna)
        await await_availability(zoe, here=True)
        cluster.kill("n2")
        await await_availability(zoe, here=False)
        await zoe.close()
