"""The scripted node of the simulated tests answers as a real node does."""

import aiohttp

from tests.client.simulated import clock, database
from tests.client.simulated.cluster import Cluster, Connector
from tests.support.client import DESK
from tests.web.one_node import one_node
from zmqchat.protocol.client_events import PROTOCOL_V1, Key

# Only the types of these values are compared.
VARYING = {"id", "createTime", "updatedAt", "time", "cursor", "session", "continue"}
VARYING |= {"nodes", "databaseEpoch", "case", "customerRead", "deskRead", "pingIntervalMs"}
VARYING |= {"acceptsLooking"}
ANSWERS = (Key.WELCOME, Key.MESSAGE, Key.ACK, Key.RESUME, Key.PING, Key.ERROR)
SEND = {"msg": "hello", "sender": DESK, "receiver": "ann"}
EVENTS = [  # each with the number of its answers
    *[(Key.MESSAGE, SEND | {"clientId": client_id}, 2) for client_id in "abc"],
    (Key.MESSAGE, SEND | {"clientId": "a"}, 1),
    (Key.RESUME, {"conversation": "ann", "after": 1}, 3),
    (Key.RESUME, {"conversation": "ann", "after": 9}, 1),
    (Key.RESUME, {"conversation": "ann", "after": 9, "newest": {"seq": 9}}, 1),
    (Key.RESUME, {"conversation": "ann", "after": 1, "newest": {"seq": 1, "id": "other"}}, 1),
    (Key.RESUME, {"since": 1}, 1),
    (Key.RESUME, {"since": 2 * clock.START_MS}, 1),
    (Key.PING, {}, 1),
]
PATHS = [
    *(f"/chatMsg/getHistoryChat/ann?limit=2{more}" for more in ("", "&after=0", "&before=3")),
    "/chatMsg/getHistoryChat/nobody?limit=2",
    "/api/conversations?limit=2&before=",
]


async def converse(http, url):
    async def get(path):
        async with http.get(url + path) as response:
            return await response.json(content_type=None)

    async def receive(count):
        events = []
        while len(events) < count:
            if (event := await socket.receive_json())["key"] in ANSWERS:
                events.append(event)
        return sorted(events, key=lambda event: event["key"])

    address = (await get(f"/chatMsg/getWebSocketAddress/{DESK}"))["data"]
    async with http.ws_connect(address, protocols=[PROTOCOL_V1]) as socket:
        answers = await receive(1)
        for key, data, count in EVENTS:
            await socket.send_json({"key": key, "data": data})
            answers += await receive(count)
    return answers + [await get(path) for path in PATHS]


def assert_alike(scripted, real, name=""):
    """The real answer may have more fields."""
    assert type(scripted) is type(real), name
    if name in VARYING:
        return
    if isinstance(scripted, dict):
        for field, value in scripted.items():
            assert_alike(value, real[field], field)
    elif isinstance(scripted, list):
        for pair in zip(scripted, real, strict=True):
            assert_alike(*pair, name)
    else:
        assert scripted == real, name


async def test_both_nodes_give_the_same_answers(tmp_path, monkeypatch):
    monkeypatch.setattr(database, "now_ms", lambda: clock.START_MS)
    cluster = Cluster()
    async with aiohttp.ClientSession(connector=Connector(cluster)) as http:
        scripted = await converse(http, cluster.n1.url)
    async with one_node(tmp_path) as node, aiohttp.ClientSession() as http:
        assert_alike(scripted, await converse(http, node.record.url))
