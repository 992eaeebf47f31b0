"""What is too much or too often: refused in words, counted, and done with."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
import re
import resource
import socket
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import msgspec
import pytest
from tornado.httpclient import HTTPClientError, HTTPRequest, HTTPResponse
from tornado.websocket import WebSocketClientConnection, websocket_connect

from tests.support.client import DESK, V1Client, fetch, until
from tests.support.processes import PATIENCE_S
from tests.web.one_node import GENEROUS, one_node
from tests.web.server.test_frames import frame
from zmqchat.chat.hub import PAGE_EVENTS
from zmqchat.config import Limits
from zmqchat.errors import CloseCode
from zmqchat.node import RunningNode
from zmqchat.web.limits import half_open
from zmqchat.web.server import http


def limits(**values: Any) -> Limits:
    """The default limits but for some."""
    return msgspec.convert(values, Limits)


async def limited(node: RunningNode, limit: str) -> int:
    """How often a limit was met, by the node's metrics."""
    text = (await fetch(f"{node.record.url}/metrics")).body.decode()
    match = re.search(rf'^zmqchat_limited_total{{limit="{limit}"}} ([0-9.]+)$', text, re.MULTILINE)
    assert match is not None, text
    return int(float(match[1]))


async def connect(node: RunningNode, **headers: str) -> WebSocketClientConnection:
    """Open a WebSocket of u1, with headers as a proxy adds them."""
    url = node.record.url.replace("http", "ws") + "/websocket/chat/u1"
    return await websocket_connect(HTTPRequest(url, headers=headers))


async def refusal(node: RunningNode, **headers: str) -> HTTPResponse:
    """Ask for a WebSocket that is refused, and return the answer."""
    with pytest.raises(HTTPClientError) as caught:
        await connect(node, **headers)
    assert caught.value.response is not None
    return caught.value.response


@contextlib.asynccontextmanager
async def raw_connection(
    node: RunningNode,
) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
    """Connect without saying anything."""
    parts = urlsplit(node.record.url)
    reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
    try:
        yield reader, writer
    finally:
        writer.close()
        with contextlib.suppress(OSError):
            await writer.wait_closed()


def handshake(user: str) -> bytes:
    """Ask for a WebSocket."""
    lines = [
        f"GET /websocket/chat/{user} HTTP/1.1",
        "Host: h",
        "Upgrade: websocket",
        "Connection: Upgrade",
        "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
        "Sec-WebSocket-Version: 13",
    ]
    return "\r\n".join([*lines, "", ""]).encode()


async def rest_of(reader: asyncio.StreamReader) -> bytes:
    """Read until the node closes, which is to be soon."""
    async with asyncio.timeout(PATIENCE_S):
        with contextlib.suppress(ConnectionResetError):
            return await reader.read()
    return b""


# -- events -------------------------------------------------------------------------------------


async def test_too_many_events_are_answered_and_counted(tmp_path: Path) -> None:
    """What is over the burst is refused with its client id, and the session goes on after it."""
    few = limits(customer={"messages_per_s": 1, "message_burst": 5})
    async with one_node(tmp_path, limits=few) as node:
        client = await V1Client("u1").start(node.record.url)
        for number in range(8):
            await client.say("hi", client_id=f"c{number}")
        await client.send({"key": 13})
        errors = [event["data"] for event in await client.wait_for(6, 4)]
        assert [error["clientId"] for error in errors] == ["c5", "c6", "c7", None]
        assert {error["code"] for error in errors} == {"rate_limited"}
        assert {error["retryable"] for error in errors} == {True}
        assert "more than 1 events per second" in errors[0]["msg"]
        assert await limited(node, "messages_per_s") == 4
        sent = 0

        async def say_again() -> None:
            nonlocal sent
            sent += 1
            await client.say("again", client_id=f"d{sent}")

        while len(client.of(5)) < 6:  # the five of before, and one
            await say_again()
            await asyncio.sleep(0.2)
        await client.close()


async def test_who_floods_is_closed_and_may_come_back(tmp_path: Path) -> None:
    """After ten bursts that were refused; to connect anew gives no new burst."""
    few = limits(customer={"messages_per_s": 0.1, "message_burst": 5})
    async with one_node(tmp_path, limits=few) as node:
        client = await V1Client("u1").start(node.record.url)
        for number in range(200):
            with contextlib.suppress(Exception):
                await client.say("hi", client_id=f"c{number}")
        await client.ended()
        assert client.close_code == CloseCode.FLOODING
        assert len(client.of(6)) == 49
        assert await limited(node, "messages_per_s") == 50
        again = await V1Client("u1").start(node.record.url)
        await again.say("hi", client_id="d1")
        await again.ended()
        assert again.close_code == CloseCode.FLOODING
        other = await V1Client("u2").start(node.record.url)
        await other.say("hi", client_id="d1")
        await other.wait_for(5)
        await other.close()


async def test_a_flood_that_reads_no_answers_fills_no_outbox(tmp_path: Path) -> None:
    """Refusals fill a quarter of it, like all that is sent on demand; the rest are left out."""
    few = limits(customer={"messages_per_s": 0.1, "message_burst": 100})
    async with one_node(tmp_path, limits=few) as node:
        client = await V1Client("u1").start(node.record.url)
        (session,) = node.services.chat.hub._customers["u1"]
        (one,) = node._sockets._open.values()
        one._writing = True  # type: ignore[attr-defined]  # as while the client does not read
        for _ in range(800):
            await client.send({"key": 77})
        counts = node.services.limiter.counts
        await until("refusals", lambda: counts["messages_per_s"] > 600, lambda: counts)
        assert PAGE_EVENTS <= len(session.outbox) < 2 * PAGE_EVENTS
        await client.close()


async def test_clients_that_do_not_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """An address may have some; what waits for a further one is not kept."""
    monkeypatch.setattr("zmqchat.web.limits.connections.MAX_SLOW_SOCKETS", 1)
    async with (
        one_node(tmp_path, limits=GENEROUS) as node,
        raw_connection(node) as first,
        raw_connection(node) as second,
    ):
        for reader, writer in (first, second):
            writer.write(handshake("u1"))
            await reader.readuntil(b"\r\n\r\n")
        writing = await V1Client("u1").start(node.record.url)
        for number in itertools.count(1):
            await writing.say("a" + "\x01" * 60_000, client_id=str(number))
            await writing.wait_for(5, number)
            if node.services.limiter.counts["slow_per_address"]:
                break
        await until("one is closed", lambda: len(node._sockets) < 3, lambda: len(node._sockets))
        await writing.close()


async def test_a_flood_of_pings_is_a_flood(tmp_path: Path) -> None:
    """Pings and pongs count as events: they are answered, then not, then the session is closed."""
    few = limits(customer={"messages_per_s": 0.1, "message_burst": 5})
    async with one_node(tmp_path, limits=few) as node, raw_connection(node) as (reader, writer):
        writer.write(handshake("u1"))
        await reader.readuntil(b"\r\n\r\n")
        writer.write((frame(b"?", 0x9) + frame(b"!", 0xA)) * 40)
        async with asyncio.timeout(PATIENCE_S):
            frames = await reader.readuntil(CloseCode.FLOODING.to_bytes(2, "big"))
        assert frames.count(b"\x8a\x01?") == 3
        assert node.services.limiter.counts["messages_per_s"] == 50


async def test_a_message_may_be_shorter_than_the_longest_there_is(tmp_path: Path) -> None:
    """The node's own limit counts bytes of UTF-8, and stands in the error."""
    async with one_node(tmp_path, limits=limits(message_bytes=10)) as node:
        client = await V1Client("u1").start(node.record.url)
        await client.say("hello12345", client_id="c1")
        await client.say("你好你好", client_id="c2")
        await client.wait_for(5)
        (error,) = await client.wait_for(6)
        assert error["data"]["code"] == "message_too_large"
        assert error["data"]["msg"] == "the message is too large: 12 bytes exceed 10"
        assert error["data"]["clientId"] == "c2"
        assert await limited(node, "message_bytes") == 1
        await client.close()


# -- connections --------------------------------------------------------------------------------


async def test_a_user_has_so_many_connections(tmp_path: Path) -> None:
    """One more is refused, until one of them has ended; others are not concerned."""
    few = limits(customer={"connections_per_user": 2})
    async with one_node(tmp_path, limits=few) as node:
        first, second = await connect(node), await connect(node)
        answer = await refusal(node)
        assert (answer.code, answer.headers["Retry-After"]) == (429, "10")
        assert answer.body.endswith(b"this user has 2 connections, the maximum")
        assert await limited(node, "connections_per_user") == 1
        other = await V1Client("u2").start(node.record.url)
        first.close()
        await until("it has ended", lambda: len(node._sockets) < 3, lambda: node._sockets)
        third = await connect(node)
        for one in (second, third):
            one.close()
        await other.close()


async def test_an_address_has_so_many_connections(tmp_path: Path) -> None:
    """One more is closed as soon as it is made, and says so once in the log."""
    few = limits(connections_per_address=3)
    async with one_node(tmp_path, limits=few) as node, contextlib.AsyncExitStack() as stack:
        kept = [await stack.enter_async_context(raw_connection(node)) for _ in range(3)]
        for _ in range(5):
            async with raw_connection(node) as (reader, _):
                assert await rest_of(reader) == b""
        counts = node.services.limiter.counts
        assert counts["connections_per_address"] == 5
        assert node.services.limiter.connections == 3
        kept[0][1].close()
        await until("one has ended", lambda: node.services.limiter.connections == 2, lambda: counts)
        assert (await fetch(f"{node.record.url}/livez")).code == 200


async def test_an_address_has_so_many_connections_that_ask_nothing(tmp_path: Path) -> None:
    """One more is closed; those that have asked for something do not count among them."""
    few = limits(half_open_per_address=2)
    async with one_node(tmp_path, limits=few) as node, contextlib.AsyncExitStack() as stack:
        for _ in range(3):
            reader, writer = await stack.enter_async_context(raw_connection(node))
            writer.write(b"GET /livez HTTP/1.1\r\nHost: h\r\n\r\n")
            assert b"200 OK" in await reader.readuntil(b"\r\n\r\n")
        for _ in range(2):
            await stack.enter_async_context(raw_connection(node))
        async with raw_connection(node) as (reader, _):
            assert await rest_of(reader) == b""
        assert node.services.limiter.counts["half_open_per_address"] == 1
        assert node.services.limiter.connections == 5


async def test_who_asks_nothing_makes_room_for_who_comes(tmp_path: Path) -> None:
    """Where too many connections ask nothing for a while, the oldest has to go."""
    few = limits(half_open=2)
    async with one_node(tmp_path, limits=few) as node, contextlib.AsyncExitStack() as stack:
        silent = [await stack.enter_async_context(raw_connection(node)) for _ in range(2)]
        await until(
            "both wait",
            lambda: node.services.limiter.connections == 2,
            lambda: node.services.limiter,
        )
        assert (await fetch(f"{node.record.url}/livez")).code == 200
        assert await rest_of(silent[0][0]) == b""
        assert node.services.limiter.counts["half_open"] == 1
        silent[1][1].write(b"GET /livez HTTP/1.1\r\nHost: h\r\n\r\n")
        assert b"200 OK" in await silent[1][0].readuntil(b"\r\n\r\n")


async def test_many_who_come_at_once_all_get_in(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Customers far away, who take a while to ask, wait for each other and lose no connection."""
    monkeypatch.setattr(half_open, "PATIENCE_S", PATIENCE_S)
    async with one_node(tmp_path, limits=limits(half_open=20)) as node:
        parts = urlsplit(node.record.url)

        async def come(number: int) -> bytes:
            reader, writer = await asyncio.open_connection(
                parts.hostname, parts.port, local_addr=(f"127.0.0.{number + 2}", 0)
            )
            await asyncio.sleep(0.1)  # on its way
            writer.write(b"GET /livez HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n")
            answer = await rest_of(reader)
            writer.close()
            await writer.wait_closed()
            return answer.partition(b"\r\n")[0]

        answers = await asyncio.gather(*map(come, range(100)))
        assert set(answers) == {b"HTTP/1.1 200 OK"}
        assert node.services.limiter.counts["half_open"] == 0


async def test_without_files_nobody_is_accepted_for_a_while(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """The node says so, does not spin, and serves who waited when there are some again."""
    monkeypatch.setattr(http, "PAUSE_S", 0.2)
    async with one_node(tmp_path) as node:
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        async with raw_connection(node) as (reader, writer):
            writer.write(b"GET /livez HTTP/1.1\r\nHost: h\r\n\r\n")
            assert b"200 OK" in await reader.readuntil(b"\r\n\r\n")
            parts = urlsplit(node.record.url)
            with socket.socket() as waiting:
                waiting.setblocking(False)
                try:
                    resource.setrlimit(resource.RLIMIT_NOFILE, (waiting.fileno(), hard))
                    loop = asyncio.get_running_loop()
                    await loop.sock_connect(waiting, (parts.hostname, parts.port))
                    await until("it says so", lambda: bool(caplog.text), lambda: caplog.text)
                finally:
                    resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
                await until(
                    "it is accepted",
                    lambda: node.services.limiter.connections == 2,
                    lambda: node,
                )
    assert "Too many open files: cannot accept connections, will retry in 0.2 s" in caplog.text


async def test_the_system_has_room_for_so_many(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Connections beyond are closed before files run out, whoever makes them."""
    async with one_node(tmp_path) as node, raw_connection(node):
        node.services.limiter.sockets._most_connections = 1
        async with raw_connection(node) as (reader, _):
            assert await rest_of(reader) == b""
        assert node.services.limiter.counts["connections"] == 1
    assert "127.0.0.1: no connections left within the system's limit" in caplog.text


async def test_behind_a_proxy_the_addresses_count_that_it_tells(tmp_path: Path) -> None:
    """Its own connections are not counted, but WebSockets by whom they are for."""
    few = limits(connections_per_address=2)
    proxies = ["127.0.0.1"]
    async with one_node(tmp_path, limits=few, trusted_proxies=proxies) as node:
        told = {"X-Forwarded-For": "2001:db8::1"}
        open_ones = [await connect(node, **told) for _ in range(2)]
        neighbour = await refusal(node, **{"X-Forwarded-For": "2001:db8::2"})
        assert neighbour.code == 429
        assert neighbour.body.endswith(b"this address has 2 connections, the maximum")
        assert await limited(node, "connections_per_address") == 1
        others = ("2001:db8:0:1::1", "192.0.2.1")
        open_ones += [await connect(node, **{"X-Forwarded-For": one}) for one in others]
        open_ones += [await connect(node) for _ in range(3)]  # it does not say for whom
        for one in open_ones:
            one.close()


async def test_handshakes_of_an_address(tmp_path: Path) -> None:
    """Four times as many as a second has at once, then not so fast; others are let in."""
    few = limits(handshakes_per_address_per_s=0.5)
    proxies = ["127.0.0.1"]
    async with one_node(tmp_path, limits=few, trusted_proxies=proxies) as node:
        told = {"X-Forwarded-For": "192.0.2.1"}
        open_ones = [await connect(node, **told) for _ in range(2)]
        answer = await refusal(node, **told)
        assert (answer.code, answer.headers["Retry-After"]) == (429, "2")
        assert answer.body.endswith(b"more than 0.5 connections per second from one address")
        assert await limited(node, "handshakes_per_address_per_s") == 1
        open_ones.append(await connect(node, **{"X-Forwarded-For": "192.0.2.2"}))
        for one in open_ones:
            one.close()


async def test_handshakes_of_a_node(tmp_path: Path) -> None:
    """Whoever comes when it has had enough is told to come again, by a status of its own."""
    async with one_node(tmp_path, limits=limits(handshakes_per_s=1)) as node:
        first = await connect(node)
        answer = await refusal(node)
        assert (answer.code, answer.headers["Retry-After"]) == (503, "1")
        assert answer.body.endswith(b"more than 1 connections per second")
        assert await limited(node, "handshakes_per_s") == 1
        first.close()


# -- requests -----------------------------------------------------------------------------------

DRIP_S = 0.05


@pytest.mark.parametrize(
    ("sent", "limit"),
    [
        (b"", "header_timeout_s"),
        (b"GET / HT", "header_timeout_s"),
        (b"GET /livez HTTP/1.1\r\nHost: h\r\n", "header_timeout_s"),
        (b"POST /livez HTTP/1.1\r\nHost: h\r\nContent-Length: 99\r\n\r\n", "body_timeout_s"),
        (
            b"POST /livez HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n",
            "body_timeout_s",
        ),
    ],
    ids=["nothing", "half a line", "half the headers", "half a body", "half a chunk"],
)
@pytest.mark.parametrize("drips", [False, True])
async def test_a_slow_request_is_cut_off(
    tmp_path: Path, sent: bytes, limit: str, drips: bool
) -> None:
    """Whether it says nothing more or drips on for ever, its connection is closed."""
    short = limits(header_timeout_s=0.5, body_timeout_s=0.5)
    async with one_node(tmp_path, limits=short) as node:
        loop = asyncio.get_running_loop()
        async with raw_connection(node) as (reader, writer):
            writer.write(sent)
            reading = loop.create_task(rest_of(reader))
            while drips and not reading.done():
                writer.write(b"1" if sent else b"G")
                await asyncio.sleep(DRIP_S)
            answer = await reading
        assert answer[:12] == (b"HTTP/1.1 408" if limit == "body_timeout_s" else b"")
        assert await limited(node, limit) == 1
        assert node.services.limiter.connections <= 1  # of who asked for the metrics


async def test_an_idle_connection_is_closed_but_not_counted(tmp_path: Path) -> None:
    """It may wait for its next request for a while of its own, but not take that long to ask."""
    short = limits(header_timeout_s=0.2, idle_timeout_s=5)
    async with one_node(tmp_path, limits=short) as node:
        async with raw_connection(node) as (reader, writer):
            for _ in range(2):
                writer.write(b"GET /livez HTTP/1.1\r\nHost: h\r\n\r\n")
                assert b"200 OK" in await reader.readuntil(b"\r\n\r\n")
                await reader.readuntil(b"}")
                await asyncio.sleep(0.4)  # longer than a first request may take
            writer.write(b"GET /livez HTTP/1.1\r\n")
            assert await rest_of(reader) == b""
        assert not +node.services.limiter.counts


async def test_answers_that_are_not_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """An address may have some; the connection of a further one is closed."""
    monkeypatch.setattr("zmqchat.web.limits.connections.MAX_SLOW_REQUESTS", 1)
    async with (
        one_node(tmp_path, limits=GENEROUS) as node,
        raw_connection(node) as first,
        raw_connection(node) as second,
    ):
        writing = await V1Client("u1").start(node.record.url)
        await writing.say("a" + "\x01" * 60_000, client_id="1")
        await writing.wait_for(5)
        await writing.close()
        for _, writer in (first, second):
            writer.write(b"GET /chatMsg/getHistoryChat/u1 HTTP/1.1\r\nHost: h\r\n\r\n" * 50)
        limits = node.services.limiter
        counts = limits.counts
        await until("one is refused", lambda: counts["slow_per_address"] == 1, lambda: counts)
        await until("it is closed", lambda: limits.connections == 1, lambda: limits.connections)


async def test_an_answer_that_is_not_taken_is_dropped(tmp_path: Path) -> None:
    """A client that asks much and reads nothing holds its connection no longer than allowed."""
    async with one_node(tmp_path, limits=limits(answer_timeout_s=0.5)) as node:
        parts = urlsplit(node.record.url)
        with socket.socket() as asking:
            asking.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            asking.setblocking(False)
            loop = asyncio.get_running_loop()
            await loop.sock_connect(asking, (parts.hostname, parts.port))
            request = b"GET /pages/i18n/zh.js HTTP/1.1\r\nHost: h\r\n\r\n"
            await loop.sock_sendall(asking, request * 400)
            counts = node.services.limiter.counts
            await until("it is cut", lambda: counts["answer_timeout_s"] == 1, lambda: counts)
            await until("it ended", lambda: not node.services.limiter.connections, lambda: counts)


@pytest.mark.parametrize(
    ("sent", "status", "limit"),
    [
        (b"Content-Length: 65537\r\n\r\n", b"413", "body_bytes"),
        (b"Content-Length: 99999999999999999999\r\n\r\n", b"413", "body_bytes"),
        (b"X-Long: " + b"x" * 20_000, b"431", "header_bytes"),
        (b"A: b\r\n" * 100 + b"\r\n", b"431", "header_bytes"),
    ],
    ids=["body", "huge body", "headers", "many headers"],
)
async def test_what_is_too_large_is_refused(
    tmp_path: Path, sent: bytes, status: bytes, limit: str
) -> None:
    """By the length that is told, or as soon as it is reached; then the connection ends."""
    async with one_node(tmp_path) as node:
        async with raw_connection(node) as (reader, writer):
            writer.write(b"POST /livez HTTP/1.1\r\nHost: h\r\n" + sent)
            answer = await rest_of(reader)
            assert answer.startswith(b"HTTP/1.1 " + status)
            assert answer.count(b"HTTP/1.1") == 1
            assert status != b"413" or b"at most 65,536 bytes" in answer
        assert await limited(node, limit) == 1


async def test_who_goes_on_after_many_refusals_is_disconnected(tmp_path: Path) -> None:
    """Each costs the price of a request; another answer in between is a new start."""
    few = limits(requests_per_address_per_s=0.1)
    refused = b"GET /api/online HTTP/1.1\r\nHost: h\r\n\r\n"
    served = b"GET /widget.js HTTP/1.1\r\nHost: h\r\n\r\n"
    async with one_node(tmp_path, limits=few) as node:
        await fetch(f"{node.record.url}/api/online")
        async with raw_connection(node) as (reader, writer):
            writer.write(refused * (http.MAX_REFUSALS - 1) + served)
            writer.write(refused * (http.MAX_REFUSALS + 5))
            answers = await rest_of(reader)
        assert answers.count(b"HTTP/1.1 200") == 1
        assert answers.count(b"HTTP/1.1 429") == 2 * http.MAX_REFUSALS
        assert answers.count(b"Connection: close") == 1


async def test_a_body_that_grows_too_large_is_refused(tmp_path: Path) -> None:
    """In chunks nobody tells how long it will be: it ends where it is too much."""
    async with one_node(tmp_path) as node, raw_connection(node) as (reader, writer):
        writer.write(b"POST /livez HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n")
        writer.write(b"ffff\r\n" + b"x" * 65535 + b"\r\nffff\r\n")
        assert (await rest_of(reader)).startswith(b"HTTP/1.1 400")


async def test_websockets_outlive_all_patience_with_requests(tmp_path: Path) -> None:
    """Once it is a WebSocket, a connection may be silent."""
    short = limits(
        header_timeout_s=0.2, body_timeout_s=0.2, idle_timeout_s=0.2, answer_timeout_s=0.2
    )
    async with one_node(tmp_path, limits=short) as node:
        desk = await V1Client(DESK).start(node.record.url)
        await asyncio.sleep(0.5)  # longer than any of these
        await desk.send({"key": 13})
        await desk.wait_for(13)
        assert not +node.services.limiter.counts
        await desk.close()


async def test_every_limit_has_its_counter(tmp_path: Path) -> None:
    """Also those that nobody has met yet."""
    async with one_node(tmp_path) as node:
        for limit in node.services.limiter.counts:
            assert await limited(node, limit) == 0
        names = {name for name in msgspec.structs.asdict(Limits()) if name != "idle_timeout_s"}
        assert names - {"customer", "agent"} <= set(node.services.limiter.counts)
        ready = json.loads((await fetch(f"{node.record.url}/readyz")).body)
        assert ready["code"] == 1
