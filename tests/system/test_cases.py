"""Case changes reach agents on other nodes, but never customers."""

import re
from pathlib import Path
from typing import Any

import pytest

from tests.support.accounts import (
    PASSWORD,
    Person,
    address_for,
    ask,
    connected,
    data_of,
    error_of,
    sign_in,
    visitor,
)
from tests.support.client import OriginalClient, V1Client, until
from tests.support.cluster_processes import ClusterProcesses
from zmqchat.features.installed import ROUTES
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

pytestmark = pytest.mark.cluster

SECRET = "the customer is difficult"


async def act(url: str, agent: Person, user: str, **wanted: Any) -> Any:
    """Have an agent act on a customer's case; return the response."""
    headers = {"X-XSRF-Token": agent.xsrf}
    return await ask(f"{url}/api/conversations/{user}/case", agent, wanted, **headers)


def newest(agent: V1Client) -> dict[str, Any]:
    """The last case update that an agent received."""
    case: dict[str, Any] = max(
        (event["data"]["case"] for event in agent.of(Key.CASE)), key=lambda case: case["version"]
    )
    return case


async def test_assignment_reaches_colleagues_on_every_node(tmp_path: Path) -> None:
    """No customer-facing interface reveals the assignment or notes."""
    auth = {"mode": "accounts"}
    with ClusterProcesses(tmp_path, nodes=2, auth=auth, sessions={"agent": "many"}) as cluster:
        first, second = cluster.urls
        with open_database(f"sqlite:///{cluster.database}") as transactions:
            for name in ("anna", "ben"):
                accounts.add_user(transactions, name, role=Role.AGENT, password=PASSWORD)
        anna, ben = [await sign_in(url, name) for url, name in ((first, "anna"), (second, "ben"))]
        customer = await visitor(first, "Zoe")
        user = customer.user
        desks = [await connected(url, who) for url, who in ((first, anna), (second, ben))]
        zoe = await connected(second, customer)
        await zoe.say("help")
        for desk in desks:
            await desk.wait_for(Key.CASE)
            assert newest(desk)["waitingSince"] is not None
        taken = data_of(await act(first, anna, user, act="take"))
        await until(
            "Ben to know", lambda: newest(desks[1]) == taken["case"], lambda: desks[1].events
        )
        assert error_of(await act(second, ben, user, act="take")) == (409, "taken")
        note = {"msg": SECRET, "clientId": "c1"}
        entries = f"{second}/api/conversations/{user}/entries"
        data_of(await ask(entries, ben, note, **{"X-XSRF-Token": ben.xsrf}))
        assert [entry["kind"] for entry in data_of(await ask(entries, ben))] == ["take", "note"]
        await until(
            "Anna to know", lambda: newest(desks[0])["entries"] == 2, lambda: desks[0].events
        )

        await zoe.resume(user, 0)
        await zoe.wait_for(Key.RESUME)
        original = OriginalClient(user, first, prefix="")
        await original.open(await address_for(first, customer))
        for path in (route.pattern for route in ROUTES):
            address = re.sub(r"\(\?:.*?\)\?", "", path).replace("([^/]+)", user)
            for query in ("", f"?q={SECRET.rsplit(maxsplit=1)[-1]}"):
                answer = await ask(f"{first}{address}{query}", customer)
                assert SECRET.encode() not in answer.body, path
        for path in (f"/api/conversations/{user}/entries", "/api/team", "/api/replies"):
            assert error_of(await ask(f"{first}{path}", customer)) == (403, "forbidden")
        told = {event["key"] for event in zoe.events} | set(original.ignored)
        assert not told & {Key.CASE, Key.TEAM}
        for client in (*desks, zoe, original):
            await client.close()
