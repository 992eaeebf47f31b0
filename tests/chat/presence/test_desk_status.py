"""Customers are promised an agent only if one is present, sees them, and their site is open."""

import contextlib
import datetime

import msgspec

from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK
from zmqchat.config import Config
from zmqchat.protocol.cases import Route
from zmqchat.protocol.client_events import Key, Role, Send
from zmqchat.protocol.customer_profile import Visit
from zmqchat.store.accounts import accounts, teams
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable

SITES = [{"name": "shop", "hours": {"mon": "9:00-17:00"}}, {"name": "outlet"}]
SETTINGS = {
    "nodes": [],
    "sessions": {"customer": "many"},
    "auth": {"sites": SITES},
    "routing": {"visibility": "teams"},
    "teams": [
        {"id": "retail", "name": "Retail", "sites": ["shop"]},
        {"id": "trade", "name": "Trade", "pages": ["/trade"]},
    ],
}


class StaffedNode:
    """A node on a Monday; Anna works in retail, and Ben in trade."""

    def __init__(self, node):
        self.node, self.hour = node, 10
        monday = datetime.datetime(2030, 1, 7, tzinfo=datetime.UTC).timestamp()
        node.desk_status._now_ms = lambda: round((monday + self.hour * 3600) * 1000)

    async def set_present(self, *agents):
        self.node.availability.set_connected_agents(agents)
        await self.node.availability._load_away_status()

    async def reports(self, client):
        """Return the DESK events that a customer has received after one more check."""
        await self.node.desk_status.refresh()
        client._take()
        return [event["data"]["here"] for event in client.events if event["key"] == Key.DESK]


@contextlib.asynccontextmanager
async def open_shop(folder):
    async with two_nodes(folder, msgspec.convert(SETTINGS, Config)) as (node, _, _):
        for name, team in (("anna", "retail"), ("ben", "trade")):
            await node.store.write(accounts.add_user, name, role=Role.AGENT, password=None)
            await node.store.write(teams.set_member, team, name)
        await node.settings.reload()
        yield StaffedNode(node)


async def test_only_an_agent_who_may_see_the_conversation_is_here(tmp_path):
    async with open_shop(tmp_path) as shop:
        node = shop.node
        await shop.set_present("ben")
        zoe, yan = await node.enter("shop:zoe"), await node.enter("outlet:yan")
        assert [node.desk_status.is_here(c.session) for c in (zoe, yan)] == [False, True]
        assert [node.desk_status.is_here_for_site(s["name"]) for s in SITES] == [False, True]
        await node.say(zoe, "hello")
        assert await shop.reports(zoe) == []

        def assign(transactions):
            ConversationTable.update(assignee="ben").execute(transactions.database)

        await node.store.write(assign)
        assert await shop.reports(zoe) == [True]
        await shop.set_present()
        assert await shop.reports(zoe) == [True, False]
        assert await shop.reports(yan) == [False]


async def test_no_agent_is_here_for_a_deleted_team(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.set_present("anna", "ben")
        zoe = await shop.node.enter("shop:zoe")
        await shop.node.say(zoe, "hello")
        move = ConversationTable.update(team="deleted")
        await shop.node.store.write(lambda transactions: move.execute(transactions.database))
        await shop.node.settings.reload()
        assert await shop.reports(zoe) == [False]


async def test_the_first_customer_of_a_new_node_finds_its_peers_agents(tmp_path):
    async with open_shop(tmp_path) as shop:
        shop.node.availability.set_connected_agents(["anna"])
        zoe = await shop.node.enter("shop:zoe")
        assert shop.node.desk_status.is_here(zoe.session)


async def test_team_is_predicted_from_the_page_until_the_first_message(tmp_path):
    async with open_shop(tmp_path) as shop:
        node = shop.node
        await shop.set_present("anna")
        yan = await node.enter("outlet:yan")
        visit = Visit(address="https://outlet.example/trade")
        await node.store.write(customer_profile.update, "outlet:yan", {"visit": visit})
        assert await shop.reports(yan) == [False]
        node.on_event(yan.session, Send("hi", "outlet:yan", DESK, route=Route(page="/")))
        await yan.shows(["hi"])
        assert await shop.reports(yan) == [False, True]


async def test_nobody_is_here_while_the_site_is_closed(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.set_present("anna", "ben")
        zoe, yan = await shop.node.enter("shop:zoe"), await shop.node.enter("outlet:yan")
        assert await shop.reports(zoe) == []
        shop.hour = 17
        assert await shop.reports(zoe) == [False]
        assert await shop.reports(yan) == []
        assert not shop.node.desk_status.is_here((await shop.node.enter("shop:new")).session)
