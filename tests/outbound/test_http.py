"""Fetching over HTTP, from aiohttp's server and from broken ones."""

import asyncio
import contextlib
import socket

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from tornado.iostream import IOStream

from zmqchat.outbound.http import CheckedHttpClient, HttpFailure
from zmqchat.outbound.multipart import encode_form

CONTENT = bytes(range(256)) * 1000


async def fetch(url, *, internal=True, **options):
    with contextlib.closing(CheckedHttpClient(internal=internal)) as client:
        return await client.fetch(str(url), timeout_s=600, **options)


@pytest.mark.parametrize("missing", [0, 1, 250_000])
async def test_upload_and_compressed_response(missing):
    seen = []

    async def echo(request):
        form = await request.post()
        seen.extend([request.path, form["caption"], form["photo"].filename])
        with form["photo"].file as file:
            response = web.Response(body=file.read())
        response.enable_compression()
        return response

    form = encode_form({"caption": "毛线\r\n"}, "photo", 'ä "1".png', "image/png", CONTENT)
    size = len(CONTENT) - missing
    async with RawTestServer(echo) as server:
        url = f"{server.make_url('/')}ö 1%2B"
        response = await fetch(url, body=form.body, headers=form.headers, max_bytes=size)
    assert seen == ["/ö 1+", "毛线\r\n", "ä %221%22.png"]
    assert (response.body, response.is_truncated) == (CONTENT[:size], bool(missing))


@contextlib.asynccontextmanager
async def serving(handle):
    async def connected(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError):
            await reader.readuntil(b"\r\n\r\n")
            await handle(reader, writer)

    async with await asyncio.start_server(connected, "127.0.0.1") as server:
        yield f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/SECRET"


@pytest.mark.parametrize(
    "response", [b"", b"hello\r\n\r\n", b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nshort"]
)
async def test_failure_says_whether_the_request_has_left(response):
    async def handle(_, writer):
        writer.write(response)

    async with serving(handle) as url:
        for internal in (True, False):
            with pytest.raises(HttpFailure) as caught:
                await fetch(url, internal=internal)
            assert (caught.value.has_left, caught.value.is_not_public) == (internal, not internal)
            assert "SECRET" not in str(caught.value)
        with pytest.raises(HttpFailure) as caught:
            await fetch(url, headers={"Authorization": "SECRET\n"})
        assert "SECRET" not in str(caught.value)


async def test_cancelling_a_long_poll_closes_its_connection():
    closed = asyncio.Event()

    async def handle(reader, _):
        poll.cancel()
        await reader.read()
        closed.set()

    async with serving(handle) as url:
        poll = asyncio.create_task(fetch(url))
        await closed.wait()
    assert poll.cancelled()


async def test_a_cancelled_request_closes_its_connection_at_any_step(monkeypatch):
    streams = []

    def record(*args, **options):
        streams.append(IOStream(*args, **options))
        return streams[-1]

    monkeypatch.setattr("zmqchat.outbound.connections.IOStream", record)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        for steps in range(12):
            request = asyncio.create_task(fetch(f"http://127.0.0.1:{silent.getsockname()[1]}"))
            while not (streams or request.done()):  # noqa: ASYNC110 - each iteration counts
                await asyncio.sleep(0)
            for _ in range(steps):
                await asyncio.sleep(0)
            request.cancel()
            await asyncio.wait([request])
            assert streams.pop().closed(), f"cancelled after {steps} event-loop iterations"
