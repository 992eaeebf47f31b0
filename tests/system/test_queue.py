"""One queue on two nodes."""

import datetime
import json
from unittest import mock

import pytest

from tests.settings.admin import admin_node
from tests.support.accounts import connected, visitor
from tests.support.client import eventually, until
from tests.support.waits import store_mails
from zmqchat.config import Node
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.mesh_frames import Audience

WAITING = "/api/conversations?list=waiting"
QUEUE = f"{WAITING}&order=queue"


def names(rows):
    return [row["conversation"] for row in rows]


def target_s(case):
    since, due = map(datetime.datetime.fromisoformat, (case["waitingSince"], case["deadline"]))
    return (due - since).total_seconds()


async def connect_to(shop, person):
    """A node otherwise sends its client to any node, by chance."""
    with mock.patch.object(
        shop.services.cluster, "pick_less_loaded", return_value=shop.node.record
    ):
        return await connected(shop.url, person)


@pytest.mark.cluster
async def test_a_visitor_precedes_2000_mails_on_both_nodes(tmp_path):
    async with (
        admin_node(tmp_path) as first,
        admin_node(tmp_path, nodes=[Node("n2", "127.0.0.1:0")]) as second,
    ):
        mails = await store_mails(first, 2000)
        desk = await connect_to(second, second.person)
        zoe = await connect_to(first, await visitor(first.url))
        await second.poll("/api/online", [zoe.user])
        online_agents = first.services.cluster.may_have_remote_recipients
        await until("the desk is known", lambda: online_agents(zoe.user, Audience.DESK), list)
        await zoe.say("hello")
        (event,) = await desk.wait_for(Key.CASE)
        assert target_s(event["data"]["case"]) == 120

        rows = await second.call(QUEUE)
        assert rows[0]["queue"]["here"]
        assert rows[0]["case"] == event["data"]["case"]
        for shop in (first, second) * 6:
            rows += await shop.call(f"{QUEUE}&before={rows[-1]['cursor']}")
        assert names(rows) == [zoe.user, *mails]
        assert names(await first.call(f"{WAITING}&limit=2")) == mails[:2]

        async def read_rules():
            body = json.loads((await second.ask(f"{QUEUE}&limit=1")).body)
            return body["rulesVersion"], target_s(body["data"][0]["case"])

        version, _ = await read_rules()
        await first.change("desk/-", {"targets.chat_s": 45})
        await eventually(read_rules, lambda now: now[0] != version and now[1] == 45)
        await zoe.close()
        await desk.close()
