"""Timeouts and size limits of HTTP requests on a running node."""

import asyncio
import socket
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from tests.support.client import DESK, V1Client, fetch, until
from tests.web.limits.limited_node import limited, limits, raw_connection, rest_of, skip_time
from tests.web.one_node import GENEROUS, one_node
from zmqchat.web.server import http

TIMEOUT_S = 10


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
@pytest.mark.long
async def test_stalled_or_trickling_request_times_out(
    tmp_path: Path, sent: bytes, limit: str, drips: bool
) -> None:
    short = limits(header_timeout_s=TIMEOUT_S, body_timeout_s=TIMEOUT_S)
    async with one_node(tmp_path, limits=short) as node:
        loop = asyncio.get_running_loop()
        async with raw_connection(node) as (reader, writer):
            writer.write(sent)
            reading = loop.create_task(rest_of(reader))
            while not reading.done():
                if drips:
                    writer.write(b"1" if sent else b"G")
                await skip_time(TIMEOUT_S / 20)
            answer = await reading
        assert answer[:12] == (b"HTTP/1.1 408" if limit == "body_timeout_s" else b"")
        assert await limited(node, limit) == 1
        assert node.services.limiter.connections <= 1  # the metrics request


async def test_idle_connection_is_closed_but_not_counted(tmp_path: Path) -> None:
    short = limits(header_timeout_s=TIMEOUT_S, idle_timeout_s=4 * TIMEOUT_S)
    async with one_node(tmp_path, limits=short) as node:
        async with raw_connection(node) as (reader, writer):
            for _ in range(2):
                writer.write(b"GET /livez HTTP/1.1\r\nHost: h\r\n\r\n")
                assert b"200 OK" in await reader.readuntil(b"\r\n\r\n")
                await reader.readuntil(b"}")
                await skip_time(2 * TIMEOUT_S)  # longer than a first request may take
            writer.write(b"GET /livez HTTP/1.1\r\n")
            await skip_time(4 * TIMEOUT_S)
            assert await rest_of(reader) == b""
        assert not +node.services.limiter.rejection_counts


async def test_unused_connection_of_a_proxy_counts_as_idle(tmp_path: Path) -> None:
    short = limits(header_timeout_s=TIMEOUT_S, idle_timeout_s=40 * TIMEOUT_S)
    async with (
        one_node(tmp_path, limits=short, trusted_proxies=["127.0.0.1"]) as node,
        raw_connection(node) as (reader, writer),
        raw_connection(node) as (never_used, _),
    ):
        await fetch(f"{node.record.url}/livez")  # the node has accepted the earlier connections
        await skip_time(2 * TIMEOUT_S)
        writer.write(b"GET /livez HTTP/1.1\r\nHost: h\r\n\r\n")
        assert b"200 OK" in await reader.readuntil(b"\r\n\r\n")
        await skip_time(40 * TIMEOUT_S)
        assert await rest_of(never_used) == b""
        assert not +node.services.limiter.rejection_counts


async def test_header_timeout_starts_at_the_first_byte_of_a_proxy(tmp_path: Path) -> None:
    short = limits(header_timeout_s=TIMEOUT_S, idle_timeout_s=300 * TIMEOUT_S)
    async with (
        one_node(tmp_path, limits=short, trusted_proxies=["127.0.0.1"]) as node,
        raw_connection(node) as (reader, writer),
    ):
        counts = node.services.limiter.rejection_counts
        await fetch(f"{node.record.url}/livez")  # the node has accepted the earlier connection
        await skip_time(2 * TIMEOUT_S)
        for part in (b"GET /livez HTTP/1.1\r\n", b"Host: h\r\n"):  # the second gains no time
            assert not +counts
            writer.write(part)
            await fetch(f"{node.record.url}/livez")  # the node has read it
            await skip_time(0.6 * TIMEOUT_S)
        assert +counts == {"header_timeout_s": 1}
        assert await rest_of(reader) == b""


async def test_unread_responses_are_limited_per_address(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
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
        counts = limits.rejection_counts
        await until("one is refused", lambda: counts["slow_per_address"] == 1, lambda: counts)
        await until("it is closed", lambda: limits.connections == 1, lambda: limits.connections)


@pytest.mark.long
async def test_unread_response_times_out(tmp_path: Path) -> None:
    async with one_node(tmp_path, limits=limits(answer_timeout_s=0.5)) as node:
        parts = urlsplit(node.record.url)
        with socket.socket() as asking:
            asking.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            asking.setblocking(False)
            loop = asyncio.get_running_loop()
            await loop.sock_connect(asking, (parts.hostname, parts.port))
            request = b"GET /pages/i18n/zh.js HTTP/1.1\r\nHost: h\r\n\r\n"
            await loop.sock_sendall(asking, request * 400)
            counts = node.services.limiter.rejection_counts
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
async def test_oversized_request_is_refused(
    tmp_path: Path, sent: bytes, status: bytes, limit: str
) -> None:
    async with one_node(tmp_path) as node:
        async with raw_connection(node) as (reader, writer):
            writer.write(b"POST /livez HTTP/1.1\r\nHost: h\r\n" + sent)
            answer = await rest_of(reader)
            assert answer.startswith(b"HTTP/1.1 " + status)
            assert answer.count(b"HTTP/1.1") == 1
            assert status != b"413" or b"at most 65,536 bytes" in answer
        assert await limited(node, limit) == 1


async def test_consecutive_refusals_close_the_connection(tmp_path: Path) -> None:
    """Any other response resets the count."""
    few = limits(requests_per_address_per_s=0.1)
    refused = b"GET /api/online HTTP/1.1\r\nHost: h\r\n\r\n"
    served = b"GET /widget.js HTTP/1.1\r\nHost: h\r\n\r\n"
    async with one_node(tmp_path, limits=few) as node:
        await fetch(f"{node.record.url}/api/online")
        async with raw_connection(node) as (reader, writer):
            writer.write(refused * (http.MAX_RATE_LIMITED_RESPONSES - 1) + served)
            writer.write(refused * (http.MAX_RATE_LIMITED_RESPONSES + 5))
            answers = await rest_of(reader)
        assert answers.count(b"HTTP/1.1 200") == 1
        assert answers.count(b"HTTP/1.1 429") == 2 * http.MAX_RATE_LIMITED_RESPONSES
        assert answers.count(b"Connection: close") == 1


async def test_oversized_chunked_body_is_refused(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node, raw_connection(node) as (reader, writer):
        writer.write(b"POST /livez HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n")
        writer.write(b"ffff\r\n" + b"x" * 65535 + b"\r\nffff\r\nxx")
        assert (await rest_of(reader)).startswith(b"HTTP/1.1 413")


async def test_request_timeouts_do_not_apply_to_websockets(tmp_path: Path) -> None:
    short = limits(
        header_timeout_s=TIMEOUT_S,
        body_timeout_s=TIMEOUT_S,
        idle_timeout_s=TIMEOUT_S,
        answer_timeout_s=TIMEOUT_S,
    )
    async with one_node(tmp_path, limits=short) as node:
        desk = await V1Client(DESK).start(node.record.url)
        await skip_time(TIMEOUT_S + 1)
        await desk.send({"key": 13})
        await desk.wait_for(13)
        assert not +node.services.limiter.rejection_counts
        await desk.close()
