"""A desk learns that it may have missed a hint from another node."""

import math

from tests.chat.two_nodes import two_nodes
from tests.support.client import until
from zmqchat.protocol.client_events import FollowLists, Key


async def follow(node, user):
    desk = await node.enter(user, agent=True)
    node.on_event(desk.session, FollowLists(rows=True))
    return desk


async def count_reports(node, desk):
    await node.lists.recheck.run_once()
    await until("no events", lambda: not desk.session.outbox, str)
    return desk.events.count({"key": Key.LISTS, "data": {"missed": True}})


async def compare_frames(node, other):
    node.take_beat(other)
    await until("no gap", lambda: node.recovery.tracker.next_due == math.inf, str)


async def test_lost_hints_are_reported_once(tmp_path):
    async with two_nodes(tmp_path) as (here, there, network):
        await compare_frames(here, there)
        desk = await follow(here, "sam")
        assert await count_reports(here, desk) == 0

        network.drop(2, 1, lambda _frame: True)
        for conversation in ("u1", "u2"):
            there.hints.publish_reply(conversation)
            await compare_frames(here, there)
        assert await count_reports(here, desk) == 1
        assert await count_reports(here, desk) == 1


async def test_a_broken_link_concerns_only_the_desks_of_that_time(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        await compare_frames(here, there)
        early, bot = await follow(here, "sam"), await here.enter("bot", agent=True)
        here.on_forwarders(up=False)
        late = await follow(here, "anna")
        assert [await count_reports(here, one) for one in (early, bot, late)] == [1, 0, 0]
