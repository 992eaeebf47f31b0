"""A pause of alerts reaches its agent's pages on all nodes."""

import time

from tests.chat.sessions.team_shop import open_shop
from zmqchat.protocol.client_events import Key
from zmqchat.store.notifications import alert_preferences


async def connect(shop, name, node, *, is_page=True):
    client = await shop.agent(name, node)
    client.session.batcher = node.hub.batcher if is_page else None
    await node.publish_session(client.session)
    return client


async def store_pause(shop, end):
    await shop.first.store.write(alert_preferences.update, "seller", paused_until=end)


async def wait_for_ends(client, count):
    return [data["pausedUntil"] for data in await client.wait_for(Key.PAUSE, count)]


def in_an_hour():
    return int(time.time() + 3600) * 1000


async def test_pause_and_its_end_reach_only_the_agents_pages_without_a_poll(tmp_path):
    async with open_shop(tmp_path) as shop:
        for node in shop.nodes:
            node.repeat(node.pauses.recheck)
        pages = [await connect(shop, "seller", node) for node in shop.nodes]
        colleague = await connect(shop, "lead", shop.second)
        program = await connect(shop, "seller", shop.second, is_page=False)
        closed = await connect(shop, "seller", shop.second)
        await closed.wait_for(Key.PAUSE)
        closed.leave()

        expected = [None]
        for end in (in_an_hour(), None):
            for node in shop.nodes:
                await node.finish_jobs()
            await store_pause(shop, end)
            shop.first.pauses.on_change()
            expected.append(end)
            for page in pages:
                assert await wait_for_ends(page, len(expected)) == expected
        assert colleague.of(Key.PAUSE) == closed.of(Key.PAUSE) == [{"pausedUntil": None}]
        assert program.of(Key.PAUSE) == []


async def test_new_connection_and_poll_repair_a_missed_change(tmp_path):
    async with open_shop(tmp_path) as shop:
        node, end = shop.second, in_an_hour()
        node.repeat(node.pauses.recheck)
        await store_pause(shop, end)
        page = await connect(shop, "seller", node)
        assert await wait_for_ends(page, 1) == [end]

        await store_pause(shop, 1)  # it has run out, and no frame reports that
        await node.pauses.recheck.run_once()
        assert await wait_for_ends(page, 2) == [end, None]
