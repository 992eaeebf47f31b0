"""Opening and closing a session starts and ends what the components do for it."""

from tests.chat.sessions.team_shop import open_shop
from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK
from zmqchat.config import Config, SessionRules
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import Key, Resume, Typing


async def test_customer_who_leaves_stops_typing(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        customer, desk = await here.enter("u1"), await there.enter(DESK)
        here.on_event(customer.session, Typing(typing=True))
        customer.leave()
        assert [event["typing"] for event in await desk.wait_for(Key.TYPING, 2)] == [True, False]


async def test_resume_of_a_closed_session_is_dropped(tmp_path):
    async with two_nodes(tmp_path) as (node, _, _):
        closed, other = await node.enter("u1"), await node.enter("u1")
        node.on_event(closed.session, Resume("u1", 0))
        closed.leave()
        for count in (1, 2):
            node.on_event(other.session, Resume("u1", 0))
            await other.wait_for(Key.RESUME, count)
        assert closed.of(Key.RESUME) == []


async def test_login_replaces_only_a_session_that_is_still_open(tmp_path):
    config = Config(nodes=[], sessions=SessionRules(agent="one"))
    async with two_nodes(tmp_path, config) as (node, _, _):
        closed = await node.enter(DESK)
        closed.leave()
        replaced = await node.enter(DESK)
        await node.enter(DESK)
        assert (closed.ended_with, replaced.ended_with) == (None, CloseCode.LOGGED_IN_ELSEWHERE)


async def test_owners_are_tracked_only_while_a_restricted_agent_is_connected(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        seller = await shop.agent("seller")
        await shop.give("zoe", "support")
        assert await seller.wait_for(Key.HIDDEN) == [{"conversation": "zoe"}]
        await shop.settle()
        seller.leave()
        assert not shop.second.filter.conversations
