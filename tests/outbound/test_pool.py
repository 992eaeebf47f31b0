"""Reusing HTTP connections, with a server that may close them at any moment."""

import asyncio
import contextlib
import socket
import ssl
import struct

import pytest

from tests.support.certificates import make_authority
from tests.support.client import until
from zmqchat.outbound import http, http_connector, http_session
from zmqchat.outbound.http import CheckedHttpClient, HttpFailure, Payload

pytestmark = pytest.mark.usefixtures("loop_factory")

HEAD = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n"
OK = HEAD % 2 + b"ok"
TIMED_OUT = b"HTTP/1.1 408 Timeout\r\nContent-Length: 0\r\n\r\n"


@pytest.fixture(autouse=True)
def _long_intervals(monkeypatch):
    for name in ("CONNECT_TIMEOUT_S", "REQUEST_TIMEOUT_S"):
        monkeypatch.setattr(http, name, 600)
    monkeypatch.setattr(http_connector, "MAX_IDLE_S", 600)
    monkeypatch.setattr(http_session, "DRAIN_TIMEOUT_S", 600)


class ScriptedServer:
    """Sends ``responses``, and then `OK`. None closes the connection instead."""

    def __init__(self, responses):
        self.url = ""
        self.writers = []
        self.requests = []  # the number of each one's connection
        self.slots = asyncio.Semaphore(100)  # connections that it serves at once
        self._responses = iter(responses)

    async def serve(self, reader, writer):
        self.writers.append(writer)
        async with self.slots:
            await self._respond(reader, writer)

    async def _respond(self, reader, writer):
        with contextlib.suppress(asyncio.IncompleteReadError, OSError):
            while await reader.readuntil(b"\r\n\r\n"):
                self.requests.append(self.writers.index(writer))
                if (response := next(self._responses, OK)) is None:
                    break
                writer.write(response)
        writer.transport.abort()

    async def until_open(self, count):
        def still_open():
            return sum(not writer.is_closing() for writer in self.writers)

        await until(f"{count} connections", lambda: still_open() == count, still_open)


@contextlib.asynccontextmanager
async def serving(*responses, tls=None):
    server = ScriptedServer(responses)
    listener = await asyncio.start_server(server.serve, "127.0.0.1", ssl=tls, limit=2**24)
    async with listener:
        port = listener.sockets[0].getsockname()[1]
        server.url = f"{'https' if tls else 'http'}://127.0.0.1:{port}/"
        async with CheckedHttpClient(internal=True) as client:
            yield server, client
        await server.until_open(0)


@pytest.fixture(params=["http", "https"])
def tls(request, tmp_path, monkeypatch):
    if request.param == "http":
        return None
    make_authority(tmp_path, "hook", "IP:127.0.0.1")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "hook.pem"))
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(tmp_path / "hook.pem", tmp_path / "hook.key")
    return context


async def test_a_repeatable_request_is_built_and_sent_again_once(tls):
    built = []

    async def build():
        built.append(Payload(b"", {}))
        return built[-1]

    async with serving(OK, None, OK, None, None, tls=tls) as (server, client):
        results = [await client.send(server.url, build, 0) for _ in range(3)]
    assert [result.ok for result in results] == [True, True, False]
    assert (server.requests, len(built)) == ([0, 0, 1, 1, 2], 5)


async def test_other_posts_are_never_sent_twice(tls):
    async with serving(OK, None, OK, None, tls=tls) as (server, client):
        await client.fetch(server.url)
        with pytest.raises(HttpFailure) as caught:
            await client.fetch(server.url, body=b"")
        assert caught.value.has_left
        await client.fetch(server.url)
        assert not (await client.request(server.url, b"", {}, 9)).ok
    assert server.requests == [0, 0, 1, 1]


@pytest.mark.parametrize(
    "response",
    [
        pytest.param(OK + b"!", id="one byte"),
        pytest.param(OK + b"\r\n", id="blank line"),
        pytest.param(OK + TIMED_OUT, id="second response"),
        pytest.param(OK + TIMED_OUT + b"HTTP", id="second and third response"),
        pytest.param(HEAD % 0 + b"ok", id="no body expected"),
        pytest.param((HEAD % 2).replace(b"200", b"204"), id="204 whose body is still to come"),
    ],
)
async def test_a_connection_with_surplus_bytes_is_not_used_again(tls, response):
    async with serving(response, tls=tls) as (server, client):
        results = [await client.request(server.url, b"", {}, 9) for _ in range(3)]
    assert [result.ok for result in results] == [True, True, True]
    assert server.requests == [0, 1, 1]


async def test_a_connection_that_may_time_out_is_closed(monkeypatch, tls):
    monkeypatch.setattr(http_connector, "MAX_IDLE_S", 0.01)
    async with serving(tls=tls) as (server, client):
        await asyncio.gather(*(client.fetch(server.url) for _ in range(3)))
        await server.until_open(0)


async def test_a_connection_that_the_server_has_closed_is_replaced(tls):
    async with serving(tls=tls) as (server, client):
        await client.fetch(server.url)
        server.writers[0].write(TIMED_OUT)
        server.writers[0].close() if tls else server.writers[0].write_eof()
        await server.writers[0].wait_closed()  # the client has closed its end too
        assert (await client.fetch(server.url, body=b"")).status == 200
    assert server.requests == [0, 1]


@pytest.mark.parametrize(
    "response",
    [
        pytest.param(OK.replace(b"1.1", b"1.0"), id="old"),
        pytest.param(OK.replace(b"OK", b"OK\r\nConnection: Close"), id="closing"),
        pytest.param(OK + TIMED_OUT, id="unrequested"),
        pytest.param(HEAD % 2**22 + bytes(2**22), id="long"),
    ],
)
async def test_responses_that_end_a_connection(response):
    async with serving(response) as (server, client):
        for _ in range(2):
            assert (await client.fetch(server.url, body=b"", max_bytes=2)).status == 200
    assert server.requests == [0, 1]


async def test_an_unwanted_body_that_stalls_is_no_failure(monkeypatch):
    monkeypatch.setattr(http_session, "DRAIN_TIMEOUT_S", 0.01)
    async with serving(OK[:-1]) as (server, client):
        assert (await client.request(server.url, b"", {}, 0)).ok
        await server.until_open(0)


async def test_a_server_that_serves_one_connection_at_a_time(monkeypatch):
    monkeypatch.setattr(http_connector, "MAX_IDLE_S", 0.01)
    async with serving() as (server, client):
        server.slots = asyncio.Semaphore(1)
        responses = await asyncio.gather(*(client.fetch(server.url) for _ in range(3)))
    assert [response.body for response in responses] == [b"ok"] * 3


async def test_a_body_that_ends_with_its_connection(tls):
    async with serving(b"HTTP/1.0 200 OK\r\n\r\nall", None, tls=tls) as (server, client):
        # The server takes this body for a second request, and closes the connection.
        assert (await client.fetch(server.url, body=b"\r\n\r\n")).body == b"all"


@pytest.mark.parametrize("size", [4, 2**20])
async def test_a_download_that_is_reset_is_incomplete(tls, size):
    async with serving(b"HTTP/1.0 200 OK\r\n\r\n" + bytes(size), tls=tls) as (server, client):
        download = asyncio.create_task(client.fetch(server.url))
        await until("a request", lambda: server.requests, lambda: None)
        no_linger = (socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        server.writers[0].get_extra_info("socket").setsockopt(*no_linger)
        server.writers[0].transport.abort()
        with pytest.raises(HttpFailure, match="reset"):
            await download


async def test_a_large_request_is_written_to_its_end(tls):
    async with serving(b"", OK, tls=tls) as (server, client):
        assert (await client.fetch(server.url, body=bytes(2**23) + b"\r\n\r\n")).body == b"ok"


async def test_a_refusal_during_an_upload_ends_the_connection(tls):
    async with serving(OK.replace(b"200", b"413"), tls=tls) as (server, client):
        assert (await client.fetch(server.url, body=bytes(2**23))).status == 413
        await client.fetch(server.url)
    assert server.requests == [0, 1]


async def test_a_connection_serves_only_its_origin_and_its_client():
    async with serving() as (server, client), serving() as (other, _):
        for url in (server.url, other.url, server.url):
            await client.fetch(url)
        async with CheckedHttpClient(internal=False) as strict:
            with pytest.raises(HttpFailure, match="not public"):
                await strict.fetch(server.url)
        await client.close()
    assert (server.requests, other.requests) == ([0, 0], [0])


async def test_a_late_unwanted_body_keeps_its_connection():
    async with serving(OK[:-2]) as (server, client):
        first = asyncio.create_task(client.request(server.url, b"", {}, 0))
        await until("a request", lambda: server.requests, lambda: None)
        server.writers[0].write(b"ok")
        assert (await first).ok
        await client.fetch(server.url)
    assert server.requests == [0, 0]


@pytest.mark.parametrize("method", ["PUT", "DELETE"])
async def test_aiohttp_repeats_no_request(method):
    async with serving(OK, None) as (server, client):
        await client.fetch(server.url)
        with pytest.raises(HttpFailure):
            await client.fetch(server.url, body=b"", method=method)
    assert server.requests == [0, 0]


async def test_a_request_that_outlasts_its_client_closes_its_connection():
    async def build():
        await client.close()
        return Payload(None, {})

    async with serving() as (server, client):
        assert (await client.send(server.url, build)).ok
        await server.until_open(0)
