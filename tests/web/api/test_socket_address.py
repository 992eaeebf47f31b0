"""Moving between nodes: pinned addresses, verdicts on silent sockets, abandoned handshakes."""

import asyncio
import contextlib
from urllib.parse import urlencode

import pytest
from msgspec.structs import replace

from tests.support.client import V1Client, answer, eventually, fetch, until
from tests.support.jobs import running
from tests.support.template_database import copy_template
from tests.web.one_node import GENEROUS, config_of, one_node
from zmqchat import running_node
from zmqchat.client import Client, Name
from zmqchat.config import CustomerLimits, Node, SessionRules
from zmqchat.errors import CloseCode, Limited, Unreachable
from zmqchat.protocol.client_events import Key
from zmqchat.web.api import socket_address

PING = '{"key": 13, "data": {}}'


@contextlib.asynccontextmanager
async def pair(folder, **settings):
    copy_template(folder / "chat.db")
    entries = [Node(name=name, http="127.0.0.1:0") for name in ("n1", "n2")]
    config = config_of(folder, nodes=entries, **settings)
    async with contextlib.AsyncExitStack() as stack:
        nodes = []
        for entry in entries:
            nodes.append(await stack.enter_async_context(running(config, entry, None)))
            await nodes[-1].join()
        live_urls = nodes[0].services.cluster.peers.live_urls
        await until("both nodes are up", lambda: len(live_urls()) == 2, live_urls)
        yield nodes


def lookup(node, user="ann", **query):
    return f"http://{node.record.http}/chatMsg/getWebSocketAddress/{user}?{urlencode(query)}"


async def verdict(node, session, **query):
    return (await answer(lookup(node, session=session, **query)))["lost"]


async def test_pinned_address_is_the_responding_node_unless_that_drains(tmp_path):
    async with pair(tmp_path) as (n1, n2):
        bob = await V1Client("bob").start(n1.record.url)
        assert n2.record.http in (await answer(lookup(n1)))["data"]
        assert n1.record.http in (await answer(lookup(n1, via=7)))["data"]
        n1.services.cluster.drain()
        assert n2.record.http in (await answer(lookup(n1, via=7)))["data"]
        await bob.close()


async def test_pinned_address_behind_a_balancer_repeats_via(tmp_path, monkeypatch):
    monkeypatch.setattr(running_node, "BALANCER_NOTICE_S", 0)
    async with pair(tmp_path, url="https://chat.example") as (n1, _):
        address = "wss://chat.example/websocket/mq/chat/ann"
        assert (await answer(lookup(n1, via=7)))["data"] == f"{address}?via=7"
        n1.services.cluster.drain()
        assert (await answer(lookup(n1, via=7)))["data"] == address


async def test_python_client_connects_to_the_responding_node_after_a_failure(tmp_path, monkeypatch):
    async with pair(tmp_path) as (n1, n2):
        bob = await V1Client("bob").start(n1.record.url)
        monkeypatch.setattr(n2.services.store.link, "fails_fast", True)  # refuses handshakes
        async with Client.connect(n1.record.url, Name("ann")) as ann:
            assert ann.welcome.node == "n1"
        monkeypatch.undo()
        await bob.close()


async def test_own_socket_is_lost_only_without_its_session_or_its_ping(tmp_path, monkeypatch):
    monkeypatch.setattr(socket_address, "OVERTAKEN_S", 0)
    async with one_node(tmp_path) as node:
        ann = await V1Client("ann").start(node.record.url)
        session = node.record.session_name(1)
        assert await verdict(node, session, sent=1) is True
        await ann.send_raw(PING)
        await ann.wait_for(Key.PING)
        assert await verdict(node, session, sent=1) is False
        assert await verdict(node, node.record.session_name(2)) is True
        assert await verdict(node, session, user="bob") is True  # reveals nothing about Ann
        assert (await fetch(lookup(node, session="n1"))).code == 400
        await ann.close()


async def test_question_that_overtakes_its_ping_gets_no_lost(tmp_path, monkeypatch):
    async with one_node(tmp_path) as node:
        ann = await V1Client("ann").start(node.record.url)

        class Time:
            async def sleep(self, _seconds):
                await ann.send_raw(PING)
                await ann.wait_for(Key.PING)

        monkeypatch.setattr(socket_address, "asyncio", Time())
        assert await verdict(node, node.record.session_name(1), sent=1) is False
        await ann.close()


async def test_peer_is_lost_once_suspected_by_a_healthy_node(tmp_path, monkeypatch):
    monkeypatch.setattr("zmqchat.cluster.members.JUST_LOST_S", 3600)
    async with pair(tmp_path) as (n1, n2):
        cluster, session = n1.services.cluster, n2.record.session_name(1)
        await eventually(lambda: verdict(n1, session), None)
        with monkeypatch.context() as silence:
            silence.setattr(cluster, "on_control", lambda *_: None)
            cluster.on_link(n2.record.number, up=False)
            await eventually(lambda: verdict(n1, session), expected=True)
            assert await verdict(n1, "n3-1-1") is None
            assert await verdict(n1, "n2-1-1") is None
            cluster.on_forwarders(up=False)
            assert await verdict(n1, session) is None
            assert await verdict(n1, n1.record.session_name(1)) is None


async def test_questions_leave_the_limit_to_the_reconnect(tmp_path, monkeypatch):
    monkeypatch.setattr("zmqchat.web.limits.rates.MAX_DELAY_S", 0)
    limits = replace(GENEROUS, requests_per_address_per_s=0.001)
    async with one_node(tmp_path, limits=limits) as node:
        responses = await asyncio.gather(*(fetch(lookup(node, session="n2-1-1")) for _ in range(2)))
        assert {response.code for response in responses} == {200, 429}
        assert (await fetch(lookup(node))).code == 200


async def test_low_event_limit_slows_the_pings(tmp_path):
    limits = replace(GENEROUS, customer=CustomerLimits(messages_per_s=1))
    async with (
        one_node(tmp_path, limits=limits) as node,
        Client.connect(node.record.url, Name("ann")) as ann,
    ):
        assert ann.welcome.ping_interval_ms == 20_000


async def test_thawed_node_closes_no_session_on_another(tmp_path, monkeypatch):
    async with pair(tmp_path, sessions=SessionRules(customer="one")) as (n1, n2):
        ann = await V1Client("ann").start(n2.record.url)
        monkeypatch.setattr("zmqchat.cluster.cluster.THAW_S", 3600)
        with monkeypatch.context() as freeze:
            freeze.setattr("zmqchat.cluster.cluster.FROZEN_AFTER_S", -1)  # every timer is late
            cluster = n1.services.cluster
            await until("a timer has run", lambda: cluster._thawed_at > 0, lambda: None)
        with pytest.raises((Limited, Unreachable), match="503"):
            await V1Client("ann").start(n1.record.url)
        await (await V1Client("bob").start(n1.record.url)).close()
        await ann.say("Still here")
        await ann.wait_for(Key.MESSAGE)

        monkeypatch.setattr("zmqchat.cluster.cluster.THAW_S", 0)
        later = await V1Client("ann").start(n1.record.url)
        await ann.ended()
        assert ann.close_code == CloseCode.LOGGED_IN_ELSEWHERE
        await later.close()
