"""A notification reaches its agent's desks on all nodes without a poll."""

from tests.chat.sessions.team_shop import ADMIN, open_shop
from zmqchat.protocol.client_events import Key

UNREAD, NONE = {"unread": 1}, {"unread": 0}


async def connect(shop, name, node, **options):
    client = await shop.agent(name, node, **options)
    node.bell.open(client.session)
    return client


async def finish_jobs(shop):
    for node in shop.nodes:
        await node.finish_jobs()


async def test_assignment_and_reading_reach_every_desk_of_the_agent(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        for node in shop.nodes:
            node.repeat(node.bell.recheck)
        desks = [await connect(shop, "seller", node) for node in shop.nodes]
        closed = await connect(shop, "seller", shop.second)
        legacy = await connect(shop, "seller", shop.second, v1=False)
        colleague = await connect(shop, "lead", shop.second)
        closed.leave()
        await finish_jobs(shop)

        await shop.give("zoe", to="seller")
        for desk in desks:
            assert await desk.wait_for(Key.NOTIFICATION) == [UNREAD]
        await finish_jobs(shop)
        (case,) = await desks[0].wait_for(Key.CASE)
        await shop.second.bell.mark_read("seller", [case["entry"]["id"]])
        for desk in desks:
            assert await desk.wait_for(Key.NOTIFICATION, 2) == [UNREAD, NONE]
        assert [one.of(Key.NOTIFICATION) for one in (closed, legacy, colleague)] == [[], [], []]


async def test_desk_gets_its_unread_count_when_it_connects(tmp_path):
    async with open_shop(tmp_path) as shop:
        node, woken = shop.first, []
        node.repeat(node.bell.recheck)
        node.bell.on_notification(lambda: woken.append(True))
        await shop.customer("zoe", "sales")
        await node.cases.note(ADMIN, "zoe", "for the record", None)
        assert woken == []
        await shop.give("zoe", to="seller")
        assert woken == [True]
        await node.finish_jobs()

        desk = await shop.agent("seller", node)
        await node.publish_session(desk.session)
        assert await desk.wait_for(Key.NOTIFICATION) == [UNREAD]
