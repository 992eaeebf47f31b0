"""Limits on a running node: excess is refused with a reason, counted and cleaned up."""

import asyncio
import contextlib
import itertools
import json
import resource
import socket
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlsplit

import msgspec
import pytest
from tornado.httpclient import HTTPClientError, HTTPRequest, HTTPResponse
from tornado.websocket import WebSocketClientConnection, websocket_connect

from tests.support.client import V1Client, fetch, until
from tests.support.linux import require_linux
from tests.support.processes import PATIENCE_S
from tests.web.limits.limited_node import limited, limits, raw_connection, rest_of
from tests.web.one_node import GENEROUS, one_node
from tests.web.raw_sockets import frame
from zmqchat.chat.sessions.hub import PAGE_EVENTS
from zmqchat.config import Limits
from zmqchat.errors import CloseCode
from zmqchat.running_node import RunningNode
from zmqchat.web.limits import half_open
from zmqchat.web.limits.limiter import Limiter


@pytest.fixture
def rate_clock(monkeypatch: pytest.MonkeyPatch) -> SimpleNamespace:
    """Freeze the limiter's clock, so that buckets refill only when the test advances ``now``."""
    clock = SimpleNamespace(now=1000.0)
    monkeypatch.setattr(
        "zmqchat.running_node.Limiter",
        lambda rules, proxies, _, total: Limiter(rules, proxies, lambda: clock.now, total),
    )
    return clock


async def connect(node: RunningNode, **headers: str) -> WebSocketClientConnection:
    """Open a WebSocket of u1, with headers as a proxy adds them."""
    url = node.record.url.replace("http", "ws") + "/websocket/chat/u1"
    return await websocket_connect(HTTPRequest(url, headers=headers))


async def refusal(node: RunningNode, **headers: str) -> HTTPResponse:
    """Attempt a handshake that must be refused, and return the response."""
    with pytest.raises(HTTPClientError) as caught:
        await connect(node, **headers)
    assert caught.value.response is not None
    return caught.value.response


def handshake(user: str) -> bytes:
    """Build a WebSocket handshake."""
    lines = [
        f"GET /websocket/chat/{user} HTTP/1.1",
        "Host: h",
        "Upgrade: websocket",
        "Connection: Upgrade",
        "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
        "Sec-WebSocket-Version: 13",
    ]
    return "\r\n".join([*lines, "", ""]).encode()


# -- events -------------------------------------------------------------------------------------


async def test_excess_events_are_refused_and_counted(
    tmp_path: Path, rate_clock: SimpleNamespace
) -> None:
    """The error has the client id, and the session stays open."""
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
        rate_clock.now += 5
        await client.say("again", client_id="d1")
        await client.wait_for(5, 6)  # the earlier five, plus one
        await client.close()


async def test_flooding_client_is_closed_and_can_reconnect(tmp_path: Path) -> None:
    """It is closed after ten refused bursts; reconnecting grants no new burst."""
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


async def test_unread_refusals_do_not_fill_the_outbox(tmp_path: Path) -> None:
    """They may use a quarter of it, like all on-demand events; the rest are dropped."""
    few = limits(customer={"messages_per_s": 0.1, "message_burst": 100})
    async with one_node(tmp_path, limits=few) as node:
        client = await V1Client("u1").start(node.record.url)
        (session,) = node.services.chat.hub._customers["u1"]
        (one,) = node._sockets._open.values()
        one._is_writing = True  # type: ignore[attr-defined]  # simulate a client that does not read
        for _ in range(800):
            await client.send({"key": 77})
        counts = node.services.limiter.rejection_counts
        await until("refusals", lambda: counts["messages_per_s"] > 600, lambda: counts)
        assert PAGE_EVENTS <= len(session.outbox) < 2 * PAGE_EVENTS
        await client.close()


async def test_slow_sockets_are_limited_per_address(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("zmqchat.web.limits.connections.MAX_SLOW_SOCKETS", 1)
    async with (
        one_node(tmp_path, limits=GENEROUS) as node,
        raw_connection(node) as first,
        raw_connection(node) as second,
    ):
        for reader, writer in (first, second):
            # If the kernel enlarged one buffer, the other socket would overflow before it fills.
            writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2**16)
            writer.write(handshake("u1"))
            await reader.readuntil(b"\r\n\r\n")
        writing = await V1Client("u1").start(node.record.url)
        for number in itertools.count(1):
            await writing.say("a" + "\x01" * 60_000, client_id=str(number))
            await writing.wait_for(5, number)
            if node.services.limiter.rejection_counts["slow_per_address"]:
                break
            assert len(node._sockets) == 3, "a socket was closed for another reason"
        await until("one is closed", lambda: len(node._sockets) < 3, lambda: len(node._sockets))
        await writing.close()


async def test_pings_and_pongs_count_as_events(tmp_path: Path) -> None:
    few = limits(customer={"messages_per_s": 0.1, "message_burst": 5})
    async with one_node(tmp_path, limits=few) as node, raw_connection(node) as (reader, writer):
        writer.write(handshake("u1"))
        await reader.readuntil(b"\r\n\r\n")
        writer.write((frame(b"?", 0x9) + frame(b"!", 0xA)) * 40)
        async with asyncio.timeout(PATIENCE_S):
            frames = await reader.readuntil(CloseCode.FLOODING.to_bytes(2, "big"))
        assert frames.count(b"\x8a\x01?") == 3
        assert node.services.limiter.rejection_counts["messages_per_s"] == 50


async def test_configured_message_limit_counts_utf8_bytes(tmp_path: Path) -> None:
    async with one_node(tmp_path, limits=limits(message_bytes=10)) as node:
        client = await V1Client("u1").start(node.record.url)
        await client.say("hello12345", client_id="c1")
        await client.say("你好你好", client_id="c2")
        await client.wait_for(5)
        (error,) = await client.wait_for(6)
        assert error["data"]["code"] == "message_too_large"
        assert error["data"]["msg"] == "the message is too large: 12 bytes; the limit is 10"
        assert error["data"]["clientId"] == "c2"
        assert await limited(node, "message_bytes") == 1
        await client.close()


# -- connections --------------------------------------------------------------------------------


async def test_connections_are_limited_per_user(tmp_path: Path) -> None:
    few = limits(customer={"connections_per_user": 2})
    async with one_node(tmp_path, limits=few) as node:
        first, second = await connect(node), await connect(node)
        answer = await refusal(node)
        assert (answer.code, answer.headers["Retry-After"]) == (429, "10")
        assert answer.body.endswith(b"this user has reached the limit of 2 connections")
        assert await limited(node, "connections_per_user") == 1
        other = await V1Client("u2").start(node.record.url)
        first.close()
        await until("it has ended", lambda: len(node._sockets) < 3, lambda: node._sockets)
        third = await connect(node)
        for one in (second, third):
            one.close()
        await other.close()


async def test_connections_are_limited_per_address(tmp_path: Path) -> None:
    few = limits(connections_per_address=3)
    async with one_node(tmp_path, limits=few) as node, contextlib.AsyncExitStack() as stack:
        kept = [await stack.enter_async_context(raw_connection(node)) for _ in range(3)]
        for _ in range(5):
            async with raw_connection(node) as (reader, _):
                assert await rest_of(reader) == b""
        counts = node.services.limiter.rejection_counts
        assert counts["connections_per_address"] == 5
        assert node.services.limiter.connections == 3
        kept[0][1].close()
        await until("one has ended", lambda: node.services.limiter.connections == 2, lambda: counts)
        assert (await fetch(f"{node.record.url}/livez")).code == 200


async def test_half_open_connections_are_limited_per_address(tmp_path: Path) -> None:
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
        assert node.services.limiter.rejection_counts["half_open_per_address"] == 1
        assert node.services.limiter.connections == 5


async def test_oldest_half_open_connection_is_evicted(tmp_path: Path) -> None:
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
        assert node.services.limiter.rejection_counts["half_open"] == 1
        silent[1][1].write(b"GET /livez HTTP/1.1\r\nHost: h\r\n\r\n")
        assert b"200 OK" in await silent[1][0].readuntil(b"\r\n\r\n")


async def test_simultaneous_high_latency_clients_all_connect(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    require_linux()
    monkeypatch.setattr(half_open, "GRACE_S", PATIENCE_S)
    async with one_node(tmp_path, limits=limits(half_open=20)) as node:
        parts = urlsplit(node.record.url)

        async def come(number: int) -> bytes:
            reader, writer = await asyncio.open_connection(
                parts.hostname, parts.port, local_addr=(f"127.0.0.{number + 2}", 0)
            )
            await asyncio.sleep(0.1)  # network latency
            writer.write(b"GET /livez HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n")
            answer = await rest_of(reader)
            writer.close()
            await writer.wait_closed()
            return answer.partition(b"\r\n")[0]

        answers = await asyncio.gather(*map(come, range(100)))
        assert set(answers) == {b"HTTP/1.1 200 OK"}
        assert node.services.limiter.rejection_counts["half_open"] == 0


async def test_accept_pauses_without_file_descriptors(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """The node logs it, does not spin, and serves the waiting clients afterwards."""
    monkeypatch.setattr("zmqchat.web.server.listener.ACCEPT_BACKOFF_S", 0.2)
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


async def test_total_connections_are_limited(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Excess connections are closed before file descriptors run out."""
    async with one_node(tmp_path) as node, raw_connection(node):
        node.services.limiter.sockets._max_connections = 1
        async with raw_connection(node) as (reader, _):
            assert await rest_of(reader) == b""
        assert node.services.limiter.rejection_counts["connections"] == 1
    assert "127.0.0.1: reached the system's connection limit" in caplog.text


async def test_forwarded_addresses_are_limited_instead_of_the_proxy(tmp_path: Path) -> None:
    few = limits(connections_per_address=2)
    proxies = ["127.0.0.1"]
    async with one_node(tmp_path, limits=few, trusted_proxies=proxies) as node:
        told = {"X-Forwarded-For": "2001:db8::1"}
        open_ones = [await connect(node, **told) for _ in range(2)]
        neighbour = await refusal(node, **{"X-Forwarded-For": "2001:db8::2"})
        assert neighbour.code == 429
        assert neighbour.body.endswith(b"this address has reached the limit of 2 connections")
        assert await limited(node, "connections_per_address") == 1
        others = ("2001:db8:0:1::1", "192.0.2.1")
        open_ones += [await connect(node, **{"X-Forwarded-For": one}) for one in others]
        open_ones += [await connect(node) for _ in range(3)]  # no forwarded address
        for one in open_ones:
            one.close()


@pytest.mark.usefixtures("rate_clock")
async def test_handshakes_are_limited_per_address(tmp_path: Path) -> None:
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


@pytest.mark.usefixtures("rate_clock")
async def test_handshakes_are_limited_per_node(tmp_path: Path) -> None:
    async with one_node(tmp_path, limits=limits(handshakes_per_s=1)) as node:
        first = await connect(node)
        answer = await refusal(node)
        assert (answer.code, answer.headers["Retry-After"]) == (503, "1")
        assert answer.body.endswith(b"more than 1 connections per second")
        assert await limited(node, "handshakes_per_s") == 1
        first.close()


async def test_every_limit_has_a_counter_from_the_start(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:
        for limit in node.services.limiter.rejection_counts:
            assert await limited(node, limit) == 0
        names = {name for name in msgspec.structs.asdict(Limits()) if name != "idle_timeout_s"}
        assert names - {"customer", "agent"} <= set(node.services.limiter.rejection_counts)
        ready = json.loads((await fetch(f"{node.record.url}/readyz")).body)
        assert ready["code"] == 1
