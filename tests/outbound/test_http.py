"""Fetching over HTTP, from aiohttp's server and from broken ones."""

import asyncio
import contextlib
import socket
import subprocess
import sys
import threading

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from tests.support.client import until
from tests.support.processes import PATIENCE_S
from zmqchat.outbound import addresses
from zmqchat.outbound.http import CheckedHttpClient, HttpFailure, Upload
from zmqchat.outbound.http_session import _Guard

CONTENT = bytes(range(256)) * 1000


async def fetch(url, *, internal=True, **options):
    async with CheckedHttpClient(internal=internal) as client:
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

    form = Upload({"caption": "毛线\r\n"}, "photo", 'ä "1".png', "image/png", CONTENT)
    size = len(CONTENT) - missing
    async with RawTestServer(echo) as server:
        url = f"{server.make_url('/')}ö 1%2B"
        response = await fetch(url, body=form, max_bytes=size)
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


@pytest.fixture
def sockets(monkeypatch):
    sockets, create = [], _Guard.create_socket

    def record(*args):
        sockets.append(create(*args))
        return sockets[-1]

    monkeypatch.setattr(_Guard, "create_socket", record)
    return sockets


async def test_an_upload_that_the_server_stops_reading_closes_its_connection(sockets):
    async def handle(_, writer):
        writer.write(b"HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
        await done.wait()

    done = asyncio.Event()
    async with serving(handle) as url, contextlib.AsyncExitStack() as stack:
        stack.callback(done.set)
        assert (await fetch(url, body=bytes(2**25))).status == 413
        await until("a closed socket", lambda: sockets[0].fileno() < 0, lambda: None)


async def test_a_cancelled_request_closes_its_connection_at_any_step(sockets):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        for steps in range(12):
            request = asyncio.create_task(fetch(f"http://127.0.0.1:{silent.getsockname()[1]}"))
            while not (sockets or request.done()):  # noqa: ASYNC110 - each iteration counts
                await asyncio.sleep(0)
            for _ in range(steps):
                await asyncio.sleep(0)
            request.cancel()
            await asyncio.wait([request])
            await until("a closed socket", lambda: sockets[0].fileno() < 0, lambda s=steps: s)
            sockets.clear()


def resolve_to(monkeypatch, *ports):
    found = [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", port)) for port in ports]
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: found)


async def greet(request):
    return web.Response(text=f"{request.host} {request.raw_path}")


async def test_a_silent_address_is_overtaken(monkeypatch):
    async with RawTestServer(greet) as server:
        with (
            socket.create_server(("127.0.0.1", 0), backlog=0) as full,
            socket.create_connection(full.getsockname()),
        ):
            resolve_to(monkeypatch, full.getsockname()[1], server.port)
            response = await fetch("http://müller.example/a%2Fb%7E/../ö?c=%3A+d#e")
    assert response.body == b"xn--mller-kva.example /a%2Fb%7E/../%C3%B6?c=%3A+d"


async def test_a_hanging_lookup_is_shared_and_delays_no_other_host(monkeypatch):
    asked, resume = [], threading.Event()

    def resolve(host, port, *_):
        asked.append(host)
        if host == "slow.example":
            resume.wait(PATIENCE_S)
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", port))]

    monkeypatch.setattr(addresses, "RESOLVE_TIMEOUT_S", 600)
    async with RawTestServer(greet) as server, CheckedHttpClient(internal=True) as client:
        await client.fetch(str(server.make_url("/")))  # imports the session
        monkeypatch.setattr(socket, "getaddrinfo", resolve)
        urls = [f"http://{name}.example:{server.port}/" for name in ("slow", "slow", "quick")]
        *slow, quick = (asyncio.create_task(client.fetch(url, timeout_s=600)) for url in urls)
        await quick
        assert not any(request.done() for request in slow)
        resume.set()
        await asyncio.gather(*slow)
    assert sorted(asked) == ["quick.example", "slow.example"]


@pytest.mark.parametrize("host", ["127.0.0.1", "[::ffff:127.0.0.1]", "crm.example", "0x7f.1"])
async def test_internal_addresses_are_refused_in_any_form(monkeypatch, host):
    async with RawTestServer(greet) as server:
        resolve_to(monkeypatch, server.port)
        with pytest.raises(HttpFailure, match="is not public") as caught:
            await fetch(f"http://{host}:{server.port}/", internal=False)
    assert caught.value.is_not_public


async def test_only_the_given_credentials_are_sent(monkeypatch, tmp_path):
    seen = []

    async def redirect(request):
        seen.append([request.headers.get(name) for name in ("Authorization", "Cookie")])
        return web.Response(status=302, headers={"Location": "/b", "Set-Cookie": "a=b"})

    (tmp_path / "netrc").write_text("default login me password secret")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    async with RawTestServer(redirect) as server, CheckedHttpClient(internal=True) as client:
        resolve_to(monkeypatch, server.port)
        for user in ("a:b@", ""):
            assert (await client.fetch(f"http://{user}crm.example/")).status == 302
    assert seen == [["Basic YTpi", None], [None, None]]


# The import pauses until the event loop resumes it, so a loop that waits for it never ends.
FIRST_REQUESTS = """
import asyncio, sys, threading
from zmqchat.outbound.http import CheckedHttpClient

paused, resumed = threading.Event(), threading.Event()

def pause(event, args):
    if event == "import" and args[0] == "aiohttp.client":
        paused.set()
        resumed.wait()

async def probe():
    async with CheckedHttpClient(internal=False) as client:
        return (await client.probe("no URL")).ok

async def main():
    await CheckedHttpClient(internal=False).close()
    print({"aiohttp", "yarl", "multidict"} & set(sys.modules))
    first = asyncio.create_task(probe())
    await asyncio.to_thread(paused.wait)
    asyncio.get_running_loop().call_soon(resumed.set)
    print(await probe(), await first)

sys.addaudithook(pause)
asyncio.run(main())
"""


@pytest.mark.long
def test_only_a_request_imports_aiohttp_and_the_event_loop_runs_meanwhile():
    output = subprocess.check_output([sys.executable, "-c", FIRST_REQUESTS], timeout=PATIENCE_S)
    assert output == b"set()\nFalse False\n"
