"""Each kind of desk learns that a customer has come online, or has left."""

import pytest

from tests.chat.sessions.team_shop import open_shop
from tests.support.client import until
from zmqchat.protocol.client_events import Key, ListOnline


async def wait_for_name(desk, key, name):
    await until(name, lambda: name in str(desk.of(key)), lambda: desk.events)


@pytest.mark.parametrize("v1", [True, False])
async def test_arrival_reaches_the_agents_who_may_see_the_customer(tmp_path, v1):
    def has_listed(desk):
        return any(event["online"] == 1 for event in desk.of(Key.OPEN))

    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        admin, seller, other = [
            await shop.agent(name, v1=v1) for name in ("admin", "seller", "supporter")
        ]
        await shop.go_online("zoe")
        for desk in (admin, seller):
            await until("OPEN", lambda desk=desk: has_listed(desk), lambda desk=desk: desk.events)
        assert "zoe" not in str(other.events)


@pytest.mark.parametrize("v1", [True, False])
async def test_new_desk_gets_the_online_list(tmp_path, v1):
    async with open_shop(tmp_path) as shop:
        desk = await shop.agent("admin", v1=v1)
        await shop.second.publish_session(desk.session)
        assert len(desk.of(Key.OPEN)) == 1
        assert bool(desk.of(Key.TEAM)) == v1


async def test_restricted_desk_learns_of_customers_who_were_online_before_it(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        await shop.go_online("zoe")
        seller, other = await shop.agent("seller"), await shop.agent("supporter")
        await wait_for_name(seller, Key.OPEN, "zoe")
        for desk in (seller, other):
            shop.second.on_event(desk.session, ListOnline())
            assert ("zoe" in str(await desk.wait_for(Key.ONLINE))) == (desk is seller)


async def test_customer_who_leaves_stays_in_the_chat_for_the_queue(tmp_path, monkeypatch):
    monkeypatch.setattr("zmqchat.cluster.engine.LINGER_S", 0.01)
    async with open_shop(tmp_path) as shop:
        node, desk = shop.second, await shop.agent("admin")
        zoe = await node.enter("zoe")
        await node.publish_session(zoe.session)
        node.cluster.flush_online()
        await wait_for_name(desk, Key.OPEN, "zoe")
        assert node.queue.left_ago_ms() == {}
        zoe.leave()
        await until("left", lambda: node.queue.here() and node.queue.left_ago_ms(), str)
        assert node.queue.here() == {"zoe"}
