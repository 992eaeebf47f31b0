"""Bots on real nodes: the events they receive, how customers see them, and how they stop."""

from pathlib import Path

import pytest

from tests.support.accounts import (
    PASSWORD,
    ask,
    bearer,
    connected,
    data_of,
    error_of,
    sign_in,
    visitor,
)
from tests.support.client import DESK, until
from tests.support.cluster_processes import ClusterProcesses
from tests.system.conversations import await_availability
from tests.system.operating import banned, operate
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

pytestmark = pytest.mark.cluster


async def test_bot_works_without_counting_as_an_agent(tmp_path: Path) -> None:
    """On any node it receives all events, including a takeover by a human agent."""
    with ClusterProcesses(tmp_path, auth={"mode": "accounts"}) as cluster:
        first, second = cluster.urls
        with open_database(f"sqlite:///{cluster.database}") as transactions:
            accounts.add_user(transactions, "anna", role=Role.AGENT, password=PASSWORD)
        token = (await operate(cluster, "token", "create", "faq")).splitlines()[0]
        faq = bearer("faq", token)
        bot = await connected(second, faq)
        assert bot.of(Key.WELCOME)[0]["data"]["role"] == "bot"
        zoe = await connected(first, await visitor(first, "Zoe"))
        await zoe.say("Where is my order?")
        await bot.wait_for(Key.MESSAGE)
        await bot.say("On its way.", to=zoe.user)
        assert (await zoe.wait_for(Key.MESSAGE, 2))[1]["data"]["agent"] == "faq"

        def case() -> dict[str, object]:
            told = [event["data"]["case"] for event in bot.of(Key.CASE)]
            return dict(told[-1]) if told else {}

        await until(
            "nobody waits", lambda: case().get("waitingSince", "") is None, lambda: bot.events
        )
        assert case()["assignee"] is None
        yan = await connected(first, await visitor(first, "Yan"))
        assert yan.of(Key.WELCOME)[0]["data"]["deskHere"] is False
        assert zoe.of(Key.DESK) == []

        anna = await sign_in(first, "anna")
        desk = await connected(first, anna)
        await await_availability(zoe, here=True)
        await until(
            "agents know of the bot",
            lambda: desk.of(Key.TEAM)[-1]["data"]["here"] == ["anna", "faq"],
            lambda: desk.of(Key.TEAM),
        )
        expected = {
            "anna": ("agent", True),
            "faq": ("bot", True),
            DESK: ("admin", False),
        }
        team: dict[str, tuple[str, bool]] = {}
        while (
            team != expected
        ):  # the desk may be on the other node, which learns it slightly earlier
            rows = data_of(await ask(f"{first}/api/team", anna))
            team = {one["user"]: (one["role"], one["here"]) for one in rows}
        await desk.say("Let me look.", to=zoe.user)
        await until("the bot knows", lambda: case()["assignee"] == "anna", lambda: bot.events)
        await desk.close()
        await await_availability(zoe, here=False)

        refused = await ask(f"{first}/api/team", faq, {"away": True})
        assert error_of(refused) == (403, "forbidden")
        await operate(cluster, "token", "revoke", "faq")
        for url in cluster.urls:
            assert error_of(await ask(f"{url}/api/team", faq)) == (403, "disabled")
        await banned(bot)
        newer = bearer("faq", (await operate(cluster, "token", "create", "faq")).splitlines()[0])
        assert error_of(await ask(f"{first}/api/me", faq)) == (401, "unauthenticated")
        assert data_of(await ask(f"{second}/api/me", newer))["role"] == "bot"
        for customer in (zoe, yan):
            await customer.close()
