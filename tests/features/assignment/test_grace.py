"""How long a disconnected agent keeps a waiting chat, in simulated time."""

import asyncio
import contextlib
import time
from types import SimpleNamespace

import pytest
from tornado.websocket import websocket_connect

from tests.chat.two_nodes import Node
from tests.settings.admin import admin_node
from tests.store.jobs.repairs import repair_times
from tests.store.stores import draft, store_draft
from tests.support.accounts import address_for
from tests.support.client import until
from tests.support.memory_bus import MemoryNetwork
from tests.system.support_day import Agent
from zmqchat.config import Config, Routing, SessionRules, TeamConfig
from zmqchat.errors import CloseCode
from zmqchat.features.assignment import grace
from zmqchat.features.assignment.job import Assigner
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import NodeState
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store

ROWS = "SELECT * FROM setting WHERE `key` LIKE 'keeps_chats%'"


class Shop:
    """One node at a time, which inherits only the database from the one before."""

    def __init__(self, db):
        self.db, self.node, self.now_ms = db, None, int(time.time() * 1000)

    async def start(self, name="n1", reaction_s=600):
        if self.node:
            await self.node.end()
        store = Store.open(self.db.url, asyncio.get_running_loop(), clock=lambda: self.now_ms)
        record = await store.register(name, http="h:1", url="http://h:1", mesh="")
        bus = MemoryNetwork().bus(Codec("test", record.number, record.incarnation))
        routing = Routing(auto_assign=True, reaction_s=reaction_s)
        config = Config(nodes=[], sessions=SessionRules(agent="many"), routing=routing)
        node = self.node = Node(config, store, bus, record)
        await node.settings.reload()
        self.cluster = SimpleNamespace(state=NodeState.UP, is_cut_off=False)
        self.recorder = grace.GraceRecorder(
            node.settings, store, node.hub, node.availability, self.cluster
        )
        self.job = Assigner(node.settings, store, node.cases, node.availability, node.queue).job

    async def connect(self):
        self.desk = await self.node.enter("anna", agent=True)
        self.node.availability.set_connected_agents(["anna"])
        await self.node.availability.load_first_agents()

    def disconnect(self, is_frozen=False):
        self.desk.session.is_frozen = is_frozen
        self.desk.leave()
        self.node.availability.set_connected_agents([])

    async def assignee_after(self, seconds):
        self.now_ms += seconds * 1000
        await self.recorder.recheck.run_once()
        if await self.job.is_due():
            await self.job.step()
        return self.db.run("SELECT assignee FROM conversation")[0][0]

    async def expect_loss_after(self, seconds):
        assert await self.assignee_after(0) == "anna"
        assert await self.assignee_after(seconds - 1) == "anna"
        assert await self.assignee_after(1) is None


@contextlib.asynccontextmanager
async def assigned_chat(db):
    shop = Shop(db)
    await shop.start()
    try:
        await shop.node.store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
        await shop.connect()
        await store_draft(shop.node.store, draft("zoe", "help"))
        assert await shop.assignee_after(0) == "anna"
        yield shop
    finally:
        await shop.node.end()


async def test_minute_begins_at_the_last_connection_however_often_nodes_restart(db):
    async with assigned_chat(db) as shop:
        await shop.assignee_after(100)
        for name in ("n1", "n2", "n1"):
            await shop.start(name)
            assert await shop.assignee_after(0) == await shop.assignee_after(18) == "anna"
        await shop.expect_loss_after(6)


@pytest.mark.parametrize("outage", [{"state": NodeState.DRAINING}, {"is_cut_off": True}], ids=str)
async def test_agent_whom_the_node_disconnects_has_not_left(db, outage):
    async with assigned_chat(db) as shop:
        vars(shop.cluster).update(outage)
        shop.disconnect()
        await shop.expect_loss_after(60)


async def test_closed_tab_frees_the_chat_even_between_two_restarts(db):
    async with assigned_chat(db) as shop:
        await shop.start()
        await shop.connect()
        await shop.assignee_after(1)
        shop.disconnect()
        await shop.assignee_after(0)
        await shop.start()
        await shop.expect_loss_after(20)


async def test_frozen_tab_keeps_the_chat_for_the_time_to_react_across_a_restart(db):
    async with assigned_chat(db) as shop:
        shop.disconnect(is_frozen=True)
        assert await shop.assignee_after(0) == "anna"
        assert not shop.node.availability.present_agents
        assert "anna" not in str(shop.db.run("SELECT * FROM setting"))
        await shop.start()
        await repair_times(shop.node.store)
        assert await shop.assignee_after(0) == await shop.assignee_after(599) == "anna"
        assert await shop.assignee_after(2) is None


@pytest.mark.parametrize("node", ["n1", "n2"])
async def test_agent_who_closes_a_thawed_tab_has_left(db, node):
    async with assigned_chat(db) as shop:
        shop.disconnect(is_frozen=True)
        await shop.assignee_after(0)
        if node == "n2":
            await shop.start(node)
        await shop.connect()
        await shop.assignee_after(30)
        assert shop.node.availability.present_agents == {"anna"}
        shop.disconnect()
        await shop.expect_loss_after(20)


@pytest.mark.parametrize(("is_last_frozen", "assignee"), [(True, "anna"), (False, None)])
async def test_last_of_two_tabs_decides(db, is_last_frozen, assignee):
    async with assigned_chat(db) as shop:
        other = await shop.node.enter("anna", agent=True)
        other.session.is_frozen = not is_last_frozen
        other.leave()
        await shop.assignee_after(1)
        shop.disconnect(is_frozen=is_last_frozen)
        await shop.assignee_after(0)
        assert await shop.assignee_after(100) == assignee


async def test_time_to_react_still_applies(db):
    async with assigned_chat(db) as shop:
        await shop.start(reaction_s=30)
        assert await shop.assignee_after(29) == "anna"
        assert await shop.assignee_after(2) is None


async def test_agent_on_a_node_that_stores_no_deadline_gets_the_fallback(db):
    async with assigned_chat(db) as shop:
        shop.desk.leave()  # she is still connected to the cluster
        await shop.assignee_after(0)
        await shop.assignee_after(100)
        shop.node.availability.set_connected_agents([])
        await shop.expect_loss_after(15)


async def test_deadline_from_before_a_clock_change_lasts_one_more_period(db):
    async with assigned_chat(db) as shop:
        shop.now_ms -= 600_000
        await repair_times(shop.node.store)
        deadlines = await grace.read_deadlines(shop.node.store, ["anna"])
        assert deadlines == {"anna": shop.now_ms + grace.OUTAGE_GRACE_MS}


@pytest.mark.parametrize(("outage_s", "expected"), [(1, ["anna"]), (61, [])])
async def test_chats_stay_out_of_colleagues_lists_after_a_restart(db, outage_s, expected):
    async with assigned_chat(db) as shop:
        await shop.start()
        await shop.assignee_after(outage_s)
        assert shop.node.availability.list_reserving("ben") == expected


async def test_deadlines_contain_no_names_and_are_forgotten(db):
    async with assigned_chat(db) as shop:
        (row,) = shop.db.run(ROWS)
        assert "anna" not in str(row)
        shop.disconnect(is_frozen=True)
        await shop.node.enter("ben", agent=True)
        await shop.assignee_after(7200)
        assert await grace.read_deadlines(shop.node.store, ["anna", "ben"]) == {
            "ben": shop.now_ms + 60_000
        }
        assert await grace.read_frozen(shop.node.store, ["anna", "ben"]) == {"anna"}
        await shop.assignee_after(86_401)
        assert not await grace.read_frozen(shop.node.store, ["anna"])


@pytest.mark.long
async def test_real_node_records_its_agents(tmp_path):
    async with admin_node(tmp_path, teams=[TeamConfig("all", "All")]) as admin:
        await admin.change("routing/-", {"auto_assign": True})
        anna = await Agent.hire(admin, "anna", "all")
        page = await websocket_connect(await address_for(anna.url, anna.person))
        await until("her session", lambda: admin.node.services.chat.hub.agents, str)
        await admin.node.jobs.run("store which agents are connected")
        assert await grace.read_deadlines(admin.store, ["anna"])
        page.close(CloseCode.FROZEN)
        await until("its end", lambda: not admin.node.services.chat.hub.agents, str)
        await admin.node.jobs.run("store which agents are connected")
        assert await grace.read_frozen(admin.store, ["anna"]) == {"anna"}
