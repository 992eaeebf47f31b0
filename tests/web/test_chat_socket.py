"""The chat WebSocket: replies, pushed events and close codes."""

import asyncio
import json
from pathlib import Path

import msgspec
import pytest
from tornado.httpclient import HTTPClientError, HTTPRequest
from tornado.websocket import websocket_connect

from tests.store.stores import TempSqlite
from tests.support.client import DESK, V1Client, fetch, until
from tests.support.jobs import running
from tests.support.processes import PATIENCE_S
from tests.web.one_node import config_of, one_node
from tests.web.raw_sockets import frame, raw_connection
from zmqchat.config import Node, SessionRules
from zmqchat.errors import CloseCode, Unreachable
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Key
from zmqchat.store import database
from zmqchat.store.db.transactions import open_database
from zmqchat.web.server import websocket

GOOD = {"msg": "hi", "sender": "u1", "receiver": DESK}

BAD_INPUT = [
    ("hello", "bad_json"),
    ("[1, 2]", "bad_event"),
    ('{"sender":"u1","receiver":"super_admin"}', "bad_event"),
    ('{"msg":5,"sender":"u1","receiver":"super_admin"}', "bad_event"),
    ('{"key":77,"data":{}}', "unknown_key"),
    (json.dumps({**GOOD, "sender": "u2"}), "forbidden"),
    (json.dumps({**GOOD, "sender": DESK}), "forbidden"),
    (json.dumps({**GOOD, "receiver": "u2"}), "forbidden"),
    (json.dumps({**GOOD, "msg": " \n "}), "empty_message"),
    (json.dumps({**GOOD, "msg": "x" * 70_000}), "message_too_large"),
    (json.dumps({**GOOD, "clientId": "y" * 65}), "bad_name"),
    ('{"key":8,"data":{"conversation":"u2","seq":1}}', "forbidden"),
    ('{"key":7,"data":{"conversation":"u2","typing":true}}', "forbidden"),
    ('{"key":7,"data":{"viewing":true}}', "bad_event"),
]


async def test_bad_input_gets_an_error_and_the_connection_stays_open(tmp_path: Path) -> None:
    """Each mistake gets its error code, in order, and a good message then still works."""
    async with one_node(tmp_path) as node:
        client = await V1Client("u1").start(node.record.url)
        for text, _ in BAD_INPUT:
            await client.send_raw(text)
        await client.say("still here", client_id="c1")
        await client.wait_for(5)
        assert [event["data"]["code"] for event in client.of(6)] == [code for _, code in BAD_INPUT]
        assert [event["data"]["msg"] for event in client.of(3)] == ["still here"]
        await client.close()


async def test_an_agent_may_not_write_under_another_name(tmp_path: Path) -> None:
    """The desk writes as the desk, to customers only."""
    async with one_node(tmp_path) as node:
        desk = await V1Client(DESK).start(node.record.url)
        for sender, receiver in ((DESK, DESK), ("u1", DESK), (DESK, "")):
            await desk.send({"msg": "x", "sender": sender, "receiver": receiver})
        errors = await desk.wait_for(6, 3)
        codes = [event["data"]["code"] for event in errors]
        assert codes == ["forbidden", "forbidden", "bad_name"]
        await desk.close()


@pytest.mark.parametrize(
    ("sent", "code"),
    [
        (frame(b'{"msg":"\xff"}'), CloseCode.INVALID_TEXT),
        (frame(b"\xff\xfe"), CloseCode.INVALID_TEXT),
        (frame(b"\x00\x01", 0x2), CloseCode.UNSUPPORTED_DATA),
        (frame(b"x" * (512 * 1024 + 1)), CloseCode.TOO_BIG),
        (b"\x81\x02hi", 1002),
    ],
    ids=["invalid in JSON", "invalid UTF-8", "binary", "600 kB", "not masked"],
)
async def test_protocol_violation_closes_as_the_rfc_requires(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, sent: bytes, code: int
) -> None:
    """The close frame arrives and the connection ends at once, whatever the client does."""
    monkeypatch.setattr(websocket, "LINGER_S", 10 * PATIENCE_S)
    async with one_node(tmp_path) as node:
        reader, writer = await raw_connection(node.record.url, "u1")
        await reader.readuntil(b"\r\n\r\n")
        writer.write(sent)
        head = await asyncio.wait_for(reader.readexactly(2), PATIENCE_S)
        assert head[0] == 0x88
        payload = await reader.readexactly(head[1])
        assert int.from_bytes(payload[:2], "big") == code
        await asyncio.wait_for(reader.read(), PATIENCE_S)
        writer.close()


async def test_invalid_name_gets_a_terminal_close(tmp_path: Path) -> None:
    """The close code forbids reconnecting, and its reason says why."""
    async with one_node(tmp_path) as node:
        client = await V1Client(" u1").start(node.record.url)
        await client.ended()
        assert client.close_code == CloseCode.PROTOCOL


async def test_pages_of_other_origins_are_refused(tmp_path: Path) -> None:
    """Only the node itself, under any loopback name, and the allowed origins may connect."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        address = url.replace("http", "ws") + "/websocket/chat/u1"
        for origin in (url, url.replace("127.0.0.1", "localhost"), "https://shop.example"):
            socket = await websocket_connect(HTTPRequest(address, headers={"Origin": origin}))
            socket.close()
        with pytest.raises(HTTPClientError, match="403"):
            await websocket_connect(
                HTTPRequest(address, headers={"Origin": "https://evil.example"})
            )


async def test_welcome_and_ping(tmp_path: Path) -> None:
    """A v1 client is greeted, and its PING comes back."""
    async with one_node(tmp_path) as node:
        client = await V1Client("u1").start(node.record.url)
        (welcome,) = await client.wait_for(0)
        data = welcome["data"]
        assert data["node"] == "n1"
        assert data["nodes"] == [node.record.url]
        assert (data["user"], data["role"]) == ("u1", "customer")
        assert data["pingIntervalMs"] == 10_000
        await client.send({"key": 13})
        await client.wait_for(13)
        await client.close()


async def test_welcome_has_a_customers_head_and_read_mark(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:

        async def connect_and_write(sender: str, receiver: str):
            client = await V1Client(sender).start(node.record.url)
            (welcome,) = await client.wait_for(0)
            await client.send({"msg": "hi", "sender": sender, "receiver": receiver})
            await client.wait_for(Key.MESSAGE)
            await client.close()
            return welcome["data"]["lastSeq"], welcome["data"]["customerReadSeq"]

        assert await connect_and_write("u1", DESK) == (0, 0)
        assert await connect_and_write(DESK, "u1") == (None, None)
        assert await connect_and_write("u1", DESK) == (2, 1)


async def test_a_retry_is_the_same_message(tmp_path: Path) -> None:
    """The same client id is acknowledged as a duplicate, and delivered once."""
    async with one_node(tmp_path) as node:
        client = await V1Client("u1").start(node.record.url)
        desk = await V1Client(DESK).start(node.record.url)
        await client.say("one", client_id="c1")
        await client.wait_for(5)
        await client.say("one", client_id="c1")
        await client.say("two", client_id="c1")
        await client.say("three", client_id="c3")
        acks = [event["data"] for event in await client.wait_for(5, 3)]
        assert [ack["duplicate"] for ack in acks] == [False, True, False]
        assert acks[0]["id"] == acks[1]["id"]
        (error,) = client.of(6)
        assert error["data"]["code"] == "client_id_reused"
        assert error["data"]["clientId"] == "c1"
        await desk.wait_for(3, 2)
        assert [event["data"]["msg"] for event in desk.of(3)] == ["one", "three"]
        await client.close()
        await desk.close()


async def test_read_marks_reach_both_sides(tmp_path: Path) -> None:
    """A mark advances at most to the head; an unchanged mark is not broadcast."""
    async with one_node(tmp_path) as node:
        client = await V1Client("u1").start(node.record.url)
        desk = await V1Client(DESK).start(node.record.url)
        await client.say("hello")
        await desk.wait_for(3)
        await desk.send({"key": 8, "data": {"conversation": "u1", "seq": 99}})
        await desk.send({"key": 8, "data": {"conversation": "u1", "seq": 1}})
        await desk.send({"key": 8, "data": {"conversation": "nobody", "seq": 1}})
        (read,) = await client.wait_for(8)
        assert read["data"] == {"conversation": "u1", "seq": 1, "reader": DESK}
        await client.say("more")
        await desk.wait_for(3, 2)
        assert len(client.of(8)) == 1
        await client.close()
        await desk.close()


async def test_typing_reaches_the_other_side_until_the_session_ends(tmp_path: Path) -> None:
    """Each side gets its own form of the event; closing the page ends typing."""
    async with one_node(tmp_path) as node:
        client = await V1Client("u1").start(node.record.url)
        desk = await V1Client(DESK).start(node.record.url)
        await client.send({"key": 7, "data": {"typing": True, "viewing": True}})
        (told,) = await desk.wait_for(7)
        typing = {"conversation": "u1", "user": "u1", "displayName": "u1", "typing": True}
        assert told["data"] == {**typing, "viewing": False}
        looks = {"conversation": "u1", "typing": False, "viewing": True}
        await desk.send({"key": 7, "data": looks})
        await desk.send({"key": 7, "data": {**looks, "typing": True}})
        (shown,) = await client.wait_for(7)
        assert shown["data"] == {"conversation": "u1", "user": DESK, "typing": True}
        await client.close()
        ended = (await desk.wait_for(7, 2))[1]["data"]
        assert ended == {**typing, "typing": False, "viewing": False}
        await desk.close()


async def test_typing_reaches_other_nodes_once_they_are_known(tmp_path: Path) -> None:
    """It crosses the mesh in both directions, and ends when the session closes."""
    config = config_of(tmp_path)
    both = [*config.nodes, Node(name="n2", http="127.0.0.1:0")]
    config = msgspec.structs.replace(config, nodes=both)
    async with running(config, both[0]) as first, running(config, both[1]) as second:
        await asyncio.gather(first.join(), second.join())
        client = await V1Client("u1").start(first.record.url)
        desk = await V1Client(DESK).start(second.record.url)
        known = second.services.cluster.online.users
        await until("the customer is known", lambda: "u1" in known, lambda: known)
        await desk.send({"key": 7, "data": {"conversation": "u1", "typing": True}})
        assert (await client.wait_for(7))[0]["data"]["user"] == DESK
        presence = first.services.cluster._engine.peer_logs
        await until("the desk is known", presence.has_agents, lambda: presence)
        await client.send({"key": 7, "data": {"typing": True}})
        assert (await desk.wait_for(7))[0]["data"]["user"] == "u1"
        await client.close()
        assert (await desk.wait_for(7, 2))[1]["data"]["typing"] is False
        await desk.close()


async def test_v1_presence_is_sent_as_versioned_changes(tmp_path: Path) -> None:
    """An agent gets key 1 at once, then arrivals and departures, each with the next version."""
    async with one_node(tmp_path) as node:
        desk = await V1Client(DESK).start(node.record.url)
        (first,) = await desk.wait_for(1)
        assert (first["opened"], first["online"]) == ([], 0)
        clients = [await V1Client(f"u{i}").start(node.record.url) for i in range(3)]
        await until(
            "three came",
            lambda: sum(len(event["opened"]) for event in desk.of(1)) == 3,
            lambda: desk.of(1),
        )
        assert desk.of(1)[-1]["online"] == 3
        await clients[0].close()
        # After a pause of the node, the customer is first reported as unknown.
        await until("one left", lambda: any(e["closed"] for e in desk.of(2)), lambda: desk.of(2))
        (closed,) = (event for event in desk.of(2) if event["closed"])
        assert closed["closed"] == ["u0"]
        assert closed["online"] == 2
        versions = [event["listVersion"] for event in desk.events if event["key"] in (1, 2)]
        assert versions == list(range(versions[0], versions[0] + len(versions)))
        for client in [*clients[1:], desk]:
            await client.close()


async def test_rejected_request_creates_no_login(tmp_path: Path) -> None:
    """Neither a foreign page nor a plain request takes the desk's session over."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        desk = await V1Client(DESK).start(url)
        address = f"/websocket/chat/{DESK}"
        assert (await fetch(url + address)).code == 400
        upgrade = {"Upgrade": "websocket", "Connection": "upgrade"}
        keyless = await fetch(url + address, **upgrade, **{"Sec-WebSocket-Version": "13"})
        assert keyless.code == 400
        foreign = HTTPRequest(
            url.replace("http", "ws") + address, headers={"Origin": "https://evil.example"}
        )
        with pytest.raises(HTTPClientError, match="403"):
            await websocket_connect(foreign)
        await desk.send({"key": 13})
        await desk.wait_for(13)
        assert desk.of(4) == []
        other = await V1Client(DESK).start(url)
        await desk.ended()
        assert desk.close_code == CloseCode.LOGGED_IN_ELSEWHERE
        assert [event["key"] for event in desk.events][-1] == 4
        await other.close()


async def test_erased_user_is_notified_on_connect(tmp_path: Path) -> None:
    """They get the same close as a connected user, not "account disabled"."""

    def erase() -> None:
        with open_database(f"sqlite:///{tmp_path}/chat.db") as transactions:
            privacy.erase(transactions, DATA, "u1", desk=DESK)

    async with one_node(tmp_path, sessions=SessionRules(customer="one")) as node:
        client = await V1Client("u1").start(node.record.url)
        await client.say("hello")
        await client.wait_for(3)
        await client.close()
        await asyncio.to_thread(erase)
        late = await V1Client("u1").start(node.record.url)
        await late.ended()
        assert late.close_code == CloseCode.BANNED
        assert late.events == [{"key": 12, "data": {"conversation": "u1"}}]


async def test_logins_are_rejected_while_the_database_is_down(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The client is asked to retry, and the existing session stays open."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        desk = await V1Client(DESK).start(url)
        with monkeypatch.context() as patch:
            patch.setattr(database, "WRITE_TIMEOUT_S", 0.05)
            with TempSqlite(tmp_path).held(), pytest.raises(Unreachable, match="503"):
                await V1Client(DESK).start(url)
        await desk.send({"key": 13})
        await desk.wait_for(13)
        await desk.close()


async def test_a_client_that_leaves_during_its_login_leaves_nothing(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """The database is slow and the client gives up: no session remains and no error is logged."""
    async with one_node(tmp_path) as node:
        queue = node.services.store.counts
        with TempSqlite(tmp_path).held():
            _, writer = await raw_connection(node.record.url, DESK)
            await until("it logs in", lambda: queue.queue_length == 1, lambda: queue)
            writer.close()
            await writer.wait_closed()
            await asyncio.sleep(0.05)  # the node sees the close while the login waits
        await until("it has logged in", lambda: queue.queue_length == 0, lambda: queue)
        desk = await V1Client(DESK).start(node.record.url)
        await desk.wait_for(1)
        assert len(node.services.chat.hub) == 1
        await desk.close()
    assert [record.getMessage() for record in caplog.records if record.levelname == "ERROR"] == []
