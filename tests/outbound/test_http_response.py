"""Responses of unusual and broken servers."""

import asyncio
import contextlib
import gzip
import time
import tracemalloc
import zlib

import pytest

from zmqchat.outbound.http import CheckedHttpClient, HttpFailure
from zmqchat.outbound.http_messages import parse_retry_after

OK = b"HTTP/1.1 200 OK\r\n"
HELLO = b"Content-Length: 5\r\n\r\nhello"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"


def compressed(body):
    return OK + b"Content-Encoding: gzip\r\nContent-Length: %d\r\n\r\n" % len(body) + body


async def receive(data, max_bytes=100):
    async def respond(reader, writer):
        with contextlib.closing(writer):
            await reader.readuntil(b"\r\n\r\n")
            writer.write(data)

    server = await asyncio.start_server(respond, "127.0.0.1")
    async with server, CheckedHttpClient(internal=True) as client:
        url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        return await client.fetch(url, max_bytes=max_bytes)


@pytest.mark.parametrize(
    "data",
    [
        pytest.param(b"HTTP/1.1 103 Hints\r\nLink: x\r\n\r\n" + OK + HELLO, id="interim"),
        pytest.param(CHUNKED + b"2\r\nhe\r\n3\r\nllo\r\n0\r\nLink: x\r\n\r\n", id="trailer"),
        pytest.param((OK + HELLO).replace(b"\r", b""), id="no CR"),
        pytest.param(b"HTTP/1.1 200 \r\nEmpty:\r\nName: \xe4\r\n b\r\n" + HELLO, id="odd headers"),
        pytest.param(OK + b"Upgrade: h2\r\nConnection: Upgrade\r\n" + HELLO, id="offers HTTP 2"),
        pytest.param(compressed(gzip.compress(b"hello")), id="gzip"),
        pytest.param(compressed(b"".join(map(gzip.compress, (b"he", b"", b"llo")))), id="members"),
        pytest.param(compressed(gzip.compress(b"hello") + bytes(3)), id="padded gzip"),
        pytest.param(OK + b"\r\nhello", id="no length"),
        pytest.param(OK + b"Content-Encoding: UTF-8\r\n" + HELLO, id="no coding"),
    ],
)
async def test_valid_responses(data):
    status, headers, body, is_truncated = await receive(data)
    assert (status, body, is_truncated) == (200, b"hello", False)
    assert "link" not in headers


@pytest.mark.parametrize("max_bytes", [0, 100])
@pytest.mark.parametrize("surplus", [b"!", b'"}\r\n\r\n<html>', OK + b"Content-Length: 1\r\n\r\nx"])
@pytest.mark.parametrize(
    ("data", "status", "body"),
    [
        pytest.param(OK + HELLO, 200, b"hello", id="length"),
        pytest.param(OK + b"Connection: close\r\n" + HELLO, 200, b"hello", id="closing"),
        pytest.param((OK + HELLO).replace(b"\r", b""), 200, b"hello", id="no CR"),
        pytest.param(b"HTTP/1.1 100 Go\r\n\r\n" + OK + HELLO, 200, b"hello", id="interim"),
        pytest.param(CHUNKED + b"5\r\nhello\r\n0\r\n\r\n", 200, b"hello", id="chunks"),
        pytest.param(compressed(gzip.compress(b"hello")), 200, b"hello", id="gzip"),
        pytest.param(OK + b"Content-Length: 0\r\n\r\n", 200, b"", id="empty"),
        pytest.param(b"HTTP/1.1 204 No Content\r\n" + HELLO, 204, b"", id="204"),
        pytest.param(b"HTTP/1.1 429 Wait\r\n" + HELLO, 429, b"hello", id="refusal"),
    ],
)
async def test_a_complete_response_counts_whatever_follows(data, status, body, surplus, max_bytes):
    response = await receive(data + surplus, max_bytes)
    assert (response.status, response.body) == (status, body[:max_bytes])


async def test_a_large_response_with_a_surplus_is_complete():
    body = bytes(range(256)) * 10_000
    data = OK + b"Content-Length: %d\r\n\r\n" % len(body) + body + b"surplus"
    response = await receive(data, max_bytes=len(body))
    assert (response.body == body, response.is_truncated) == (True, False)


@pytest.mark.parametrize(("size", "members"), [(10**6, 50), (50, 5)])
async def test_a_compressed_body_is_unpacked_only_up_to_the_limit(size, members):
    data = compressed(gzip.compress(bytes(size)) * members)
    await receive(OK + HELLO)  # imports aiohttp
    tracemalloc.start()
    try:
        response = await receive(data)
        assert tracemalloc.get_traced_memory()[1] < 10**7
    finally:
        tracemalloc.stop()
    assert (response.body, response.is_truncated) == (bytes(100), True)


@pytest.mark.parametrize(
    "data",
    [
        pytest.param(OK + b"A: b\r\n" * 20_000, id="endless headers"),
        pytest.param(CHUNKED + b"hello\r\n", id="no chunk size"),
        pytest.param(compressed(b"hello"), id="not compressed"),
        pytest.param(compressed(gzip.compress(b"hello")[:-4]), id="cut gzip"),
        pytest.param(compressed((gzip.compress(b"hello") * 2)[:-4]), id="cut second member"),
    ],
)
async def test_malformed_responses(data):
    with pytest.raises(HttpFailure, match="malformed"):
        await receive(data)


@pytest.mark.parametrize(
    "data",
    [OK, OK + HELLO[:-1], CHUNKED + b"2\r\nhe\r\n", b"HTTP/1.1 100 Continue\r\n\r\n" * 50],
    ids=["head", "length", "chunks", "interim"],
)
async def test_a_response_that_is_cut_off_is_a_failure(data):
    with pytest.raises(HttpFailure, match="closed"):
        await receive(data)


async def test_another_coding_is_refused():
    with pytest.raises(HttpFailure, match="Content-Encoding"):
        await receive(compressed(zlib.compress(b"hello")).replace(b"gzip", b"deflate"))


@pytest.mark.parametrize("data", [CHUNKED, OK + HELLO[:-1], compressed(b"hello")])
async def test_the_status_is_enough_if_no_body_is_wanted(data):
    assert (await receive(data, max_bytes=0)).status == 200


async def test_headers_are_utf_8():
    response = await receive(OK + "Location: /ö\r\n".encode() + b"A: \xe4\r\n" + HELLO)
    assert (response.headers["location"], response.headers["a"]) == ("/ö", "\ufffd")


def test_a_date_without_a_zone_is_in_utc(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("TZ", "PST8")
        time.tzset()
        delay_s = parse_retry_after("Thu Jan  1 00:02:00 1970", 0)
    time.tzset()
    assert delay_s == 120
