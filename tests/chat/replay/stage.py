"""Two real nodes, and Anna's simulated desk, which moves between them. She sees only *sales*."""

import contextlib
import functools
import itertools
import json
import math
import time
from pathlib import Path

from tests.settings.admin import admin_node
from tests.support.accounts import address_for, bearer, connected, sign_in, visitor
from tests.support.client import eventually, until
from tests.support.jobs import running
from tests.support.shop import Shop
from tests.support.team_shop import add_agent, create_mail_token, receive_mail, team_settings
from tests.tools.bench.cluster import simulated_desks
from tests.web.one_node import GENEROUS
from tests.web.world import signed
from zmqchat.config import Node
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.store.accounts import bots
from zmqchat.store.db.nodes import cluster_secret

POLLS = (
    "reload the settings",
    "check for missed messages",
    "check for edits",
    "check for delivery states",
    "check for revoked sessions",
    "check for imports",
    "check for notifications",
    "count set-aside e-mails",
)
ADVANCE = "advance the desks' checkpoint"
PAUSE_S = 15  # longer than the polls look back, so that an early checkpoint would show


class Stage:
    """People act on the first node. ``current`` is the node of the desk's socket."""

    def __init__(self, shop, nodes, desks, rng, monkeypatch):
        self.shop, self.nodes, self.rng = shop, nodes, rng
        self.current = nodes[0]
        self.desk = functools.partial(desks.call, "anna")
        self.numbers = itertools.count()
        self.customers, self.sockets = [], {}
        self.blocked = []
        self.letter = self.unreached = None
        self._desks = desks
        self._ahead_s = 0
        # A pause must count as a silence, but a heartbeat that a busy machine delays must not.
        monkeypatch.setattr("zmqchat.chat.presence.hint_log.MAX_SILENCE_MS", (PAUSE_S - 1) * 1000)
        # An edit of an earlier gap would be replayed with its row, and hide an omission.
        monkeypatch.setattr("zmqchat.chat.replay.changes.EDIT_DELAY_MS", 0)
        real_ns = time.time_ns
        monkeypatch.setattr(time, "time_ns", lambda: real_ns() + self._ahead_s * 10**9)
        for node in nodes:
            monkeypatch.setattr(node.services.cluster, "pick_less_loaded", lambda n=node: n.record)

    async def start(self):
        shop = self.shop
        for name, team in (("anna", "sales"), ("sam", "sales"), ("ben", "repairs")):
            await add_agent(shop, name, team)
            shop.people[name] = await sign_in(shop.url, name)
        self.mail_token = await create_mail_token(shop)
        self.mail = await receive_mail(shop, self.mail_token, "zoe@home.example")
        for _ in range(6):
            await self.add_customer()
        self.open = self.customers.pop()
        await shop.call(f"/api/conversations/{self.open}/case", {"act": "take"}, "anna")
        for node in self.nodes:  # a node without sessions does not poll
            self.sockets[node] = await connected(node.record.url, await visitor(shop.url))
        await self.pause()
        await self._open_desk(self.desk)

    def make_text(self):
        return f"text {next(self.numbers)}"

    async def add_customer(self):
        person = await visitor(self.shop.url, self.make_text())
        self.shop.people[person.user] = person
        self.customers.append(person.user)
        await self.write(person.user)
        return person.user

    async def add_bot(self, name):
        store = self.shop.store
        bot = await store.write(bots.renew, name, name)
        tokens = Tokens(await store.write(cluster_secret), "zmqchat")
        token = signed(tokens, Purpose.BEARER, sub=name, role="bot", pv=bot.password_version)
        self.shop.people[name] = bearer(name, token)

    async def write(self, who, **fields):
        body = {"msg": self.make_text(), "clientId": f"c{next(self.numbers)}", **fields}
        return await self.shop.call("/api/messages", body, who)

    async def poll(self):
        for node, job in itertools.product(self.nodes, (*POLLS, ADVANCE)):
            await node.jobs.run(job)

    def skip(self, seconds):
        self._ahead_s += seconds

    async def pause(self):
        """Let time pass, until each node has heard the other again and knows what it has lost."""
        self.skip(PAUSE_S)
        for node in self.nodes:
            chat = node.services.chat

            def has_heard(chat=chat):
                now_ms, running = chat.checkpoints.now_ms(), chat.cluster.peers.running
                is_settled = chat.recovery.tracker.next_due == math.inf
                return is_settled and chat.hints.log.has_received_all(now_ms, now_ms, running)

            await until("a heartbeat", has_heard, str)
        await self.poll()

    async def begin_gap(self):
        await self.pause()
        await self.desk("describe")  # this pings, and waits for its requests
        await self.desk("mute")

    async def end_gap(self, node):
        """Return how the desk has caught up."""
        self.current = node
        address = await address_for(node.record.url, self.shop.people["anna"])
        outcome = await self.desk("moveTo", f"{address}&batch=1")
        await node.jobs.run("count set-aside e-mails")
        return outcome

    async def _open_desk(self, desk):
        await desk("start", self.shop.url, self.shop.people["anna"].headers["Cookie"])
        await desk("open", self.open)
        await desk("see", "log", "text")

    async def compare(self, expected=frozenset()):
        """Wait until exactly these parts of the desk differ from a fresh one."""
        fresh = functools.partial(self._desks.call, self.make_text())
        await self._open_desk(fresh)
        await self.shop.node.jobs.run("count set-aside e-mails")

        async def find_differences():
            actual, wanted = await self.desk("describe"), await fresh("describe")
            return {
                part: (one, wanted[part]) for part, one in actual.items() if one != wanted[part]
            }

        await eventually(find_differences, lambda found: found.keys() == expected)
        await fresh("stop")

    async def check_access(self):
        """Since it reconnected, the desk has heard nothing of what Anna may not see."""
        rows = await self.shop.call("/api/conversations?limit=1000", who="anna")
        everybody = {self.mail, *(one for one in self.shop.people if one.startswith("v-"))}
        hidden = everybody - {row["conversation"] for row in rows}
        events = [one for one in await self.desk("listEvents") if one["key"] != Key.HIDDEN]
        assert not [one for one in events if any(name in json.dumps(one) for name in hidden)]


@contextlib.asynccontextmanager
async def open_stage(folder, rng, monkeypatch):
    listed = [Node(name=name, http="127.0.0.1:0") for name in ("n1", "n2")]
    async with (
        team_settings() as settings,
        admin_node(folder, nodes=listed, limits=GENEROUS, **settings) as admin,
        contextlib.AsyncExitStack() as second_node,
        simulated_desks.run_desks(Path(__file__).with_name("desk.mjs")) as desks,
    ):
        config = admin.settings.file_config
        second = await second_node.enter_async_context(running(config, listed[1], None))
        await second.join()
        stage = Stage(Shop(admin.node, admin.person), [admin.node, second], desks, rng, monkeypatch)
        stage.stop_second_node = second_node.aclose
        try:
            await stage.start()
            yield stage
        finally:
            for socket in stage.sockets.values():
                await socket.close()
