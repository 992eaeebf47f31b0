"""Two nodes with ``visibility: teams``, and an account for every role."""

import asyncio
import contextlib

import msgspec

from tests.chat.two_nodes import MANY, two_nodes
from tests.store.stores import change_rules
from tests.support.cases import author_of
from tests.support.client import DESK, identity_of, until
from zmqchat.config import ReadLog, Routing, TeamConfig
from zmqchat.protocol.cases import Route
from zmqchat.protocol.client_events import (
    Role,
    Send,
)
from zmqchat.store.accounts import accounts, bots, teams
from zmqchat.store.cases.case_events import Give
from zmqchat.store.writer.routing import Router

CONFIG = msgspec.structs.replace(
    MANY,
    teams=[TeamConfig(name, name) for name in ("sales", "support", "empty")],
    routing=Routing(visibility="teams", ask_customer=True),
    read_log=ReadLog(enabled=True),
)
STAFF = {"seller", "lead", "supporter", "teamless", "admin", "auditor", "bot"}
ADMIN = identity_of("admin", agent=True)


def add_staff(transactions):
    for name in STAFF - {"bot"}:
        role = Role.ADMIN if name == "admin" else Role.AGENT
        accounts.add_user(transactions, name, role=role, password=None, auditor=name == "auditor")
    bots.renew(transactions, "bot", None)
    teams.set_member(transactions, "sales", "seller")
    teams.set_member(transactions, "sales", "lead", lead=True)
    teams.set_member(transactions, "support", "supporter")


def received(client, key):
    return [event.get("data", event) for event in client.events if event["key"] == key]


async def receive(client, key, count=1):
    await until(key.name, lambda: len(received(client, key)) >= count, lambda: client.events)
    return received(client, key)


class NodePair:
    """Two nodes with an account for each role; customers write on the first node."""

    def __init__(self, first, second, network):
        self.first, self.second, self.network = first, second, network
        self.nodes = (first, second)

    async def change(self, function, *args, **kwargs):
        await self.first.store.write(function, *args, **kwargs)
        for node in self.nodes:
            await node.settings.reload()

    async def agent(self, name, node=None, **options):
        account = await self.first.store.read(accounts.find, name)
        options["password_version"] = account.password_version if account else 0
        client = await (node or self.second).enter(name, agent=True, **options)
        await self.settle()
        return client

    async def customer(self, name, team):
        client = await self.first.enter(name)
        self.first.on_event(client.session, Send("hello", name, DESK, route=Route(team=team)))
        await client.shows(["hello"])
        await self.settle()
        return client

    async def go_online(self, name):
        for node in self.nodes:  # these nodes do not exchange presence
            await node.publish_session((await node.enter(name)).session)
            node.cluster.flush_online()

    async def give(self, conversation, team=None, to=None, seen=None):
        await self.first.cases.act(ADMIN, conversation, Give(author_of(ADMIN), to, team, seen))

    async def settle(self):
        """Wait until all published events have been checked and delivered."""
        parts = [part for node in self.nodes for part in (node.filter, node.presence.restricted)]
        await asyncio.sleep(0)
        await until("idle", lambda: not any(part.is_busy for part in parts), lambda: parts)
        await asyncio.sleep(0)


@contextlib.asynccontextmanager
async def open_shop(directory):
    async with two_nodes(directory, CONFIG) as parts:
        shop = NodePair(*parts)
        await shop.change(add_staff)
        change_rules(shop.first.store, router=Router(CONFIG.teams, CONFIG.routing))
        yield shop
