"""Thousands of simulated pages, in a separate process so that they don't delay timed clients.

Like the real page (``zmqchat/pages/client/connection.js``), each requests an address from the
known nodes, with randomised backoff. It is minimal, since it shares the machine with the nodes.
Each has a separate address in 127.0.0.0/8, so that the nodes can use their default limits.
"""

import asyncio
import json
import multiprocessing
import random
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from multiprocessing.connection import Connection
from typing import NamedTuple, Self
from urllib.parse import urlsplit

import picows

from tests.support.client import V1, socket_address, until
from tests.support.linux import require_linux
from tests.support.processes import PATIENCE_S
from zmqchat.protocol.client_events import Key

FIRST_WAIT_S = 0.5  # at most, before the first attempt after a loss
LONGEST_WAIT_S = 30.0
HANDSHAKE_S = 20.0
STEADY_S = 5.0  # a connection that lasts this long counts as stable


class Visit(NamedTuple):
    """How a page became connected, with times of `time.monotonic`."""

    user: str
    since: float  # when it wanted to connect first, or lost its connection
    connected_at: float


class Arrival(NamedTuple):
    """Connection statistics of a crowd."""

    visits: list[Visit]
    refused: int  # attempts that failed

    def waits_s(self) -> list[float]:
        return [visit.connected_at - visit.since for visit in self.visits]


class Crowd:
    """Controls the customers c0, c1 … in another process."""

    def __init__(self, pipe: Connection) -> None:
        self._pipe = pipe

    @classmethod
    @contextmanager
    def of(cls, urls: Sequence[str], customers: int) -> Iterator[Self]:
        """Run pages that know these nodes, for the duration of the block."""
        here, there = multiprocessing.Pipe()
        spawn = multiprocessing.get_context("spawn")
        process = spawn.Process(target=_live, args=(there, urls, customers), daemon=True)
        process.start()
        try:
            yield cls(here)
        finally:
            process.kill()
            process.join()

    async def arrives(self, within_s: float, home: str | None = None) -> Arrival:
        """Connect all pages, spread over the given time; to one node if its URL is given."""
        self._pipe.send((within_s, home))
        return await self._result()

    async def returns(self) -> Arrival:
        """Wait until all pages have disconnected and reconnected."""
        return await self._result()

    async def _result(self) -> Arrival:
        arrived = await asyncio.to_thread(self._pipe.poll, PATIENCE_S)
        assert arrived, f"not all pages were connected within {PATIENCE_S:g} s"
        result: Arrival = self._pipe.recv()
        return result


class _Page(picows.WSListener):
    """A customer's page that stays connected."""

    def __init__(self, number: int, urls: Sequence[str]) -> None:
        self.visits: list[Visit] = []
        self.refused = 0
        self.connected = False
        self._user = f"c{number}"
        require_linux()
        self._source = f"127.1.{number // 250}.{1 + number % 250}"
        own = number % len(urls)  # the node that the page came from
        self._urls = [*urls[own:], *urls[:own]]

    def on_ws_connected(self, _transport: picows.WSTransport) -> None:
        self.connected = True

    def on_ws_disconnected(self, _transport: picows.WSTransport) -> None:
        self.connected = False

    def on_ws_frame(self, _transport: picows.WSTransport, frame: picows.WSFrame) -> None:
        payload = frame.get_payload_as_bytes()
        if payload.startswith(b'{"key":%d,' % Key.WELCOME):
            self._urls = json.loads(payload)["data"]["nodes"]

    async def live(self, after_s: float, home: str | None) -> None:
        await asyncio.sleep(after_s)
        since, failures = time.monotonic(), 0
        while True:
            try:
                address = (
                    await self._address() if home is None else socket_address(home, self._user)
                )
                transport = await self._connect(address)
            except picows.WSError, OSError:
                self.refused += 1
            else:
                connected_at = time.monotonic()
                self.visits.append(Visit(self._user, since, connected_at))
                await transport.wait_disconnected()
                since = time.monotonic()
                if since - connected_at >= STEADY_S:
                    failures = 0
            home = None
            wait_s = min(LONGEST_WAIT_S, FIRST_WAIT_S * 2**failures)
            await asyncio.sleep(random.random() * wait_s)
            failures += 1

    async def _connect(self, address: str) -> picows.WSTransport:
        transport, _ = await picows.ws_connect(
            lambda: self,
            address,
            websocket_handshake_timeout=HANDSHAKE_S,
            extra_headers={"Sec-WebSocket-Protocol": V1},
            local_addr=(self._source, 0),
        )
        return transport

    async def _address(self) -> str:
        for url in self._urls:
            try:
                return await self._ask(url)
            except OSError:
                self._urls = [*(other for other in self._urls if other != url), url]
        raise ConnectionError("no node answers")

    async def _ask(self, url: str) -> str:
        """A cheaper version of `tests.support.client.ask_address`."""
        place = urlsplit(url)
        reader, writer = await asyncio.open_connection(
            place.hostname, place.port, local_addr=(self._source, 0)
        )
        try:
            path = f"/chatMsg/getWebSocketAddress/{self._user}"
            head = f"GET {path} HTTP/1.1\r\nHost: {place.netloc}\r\nConnection: close\r\n\r\n"
            writer.write(head.encode())
            answer = await reader.read()
        finally:
            writer.close()
        if not answer.startswith(b"HTTP/1.1 200 "):
            raise ConnectionError(f"refused: {answer[:100]!r}")
        return str(json.loads(answer.partition(b"\r\n\r\n")[2])["data"])


def _live(pipe: Connection, urls: Sequence[str], customers: int) -> None:
    asyncio.run(_serve(pipe, [_Page(number, urls) for number in range(customers)]))


async def _serve(pipe: Connection, pages: Sequence[_Page]) -> None:
    """Execute commands from the pipe until this process is killed."""
    within_s, home = await asyncio.to_thread(pipe.recv)
    async with asyncio.TaskGroup() as living:
        for number, page in enumerate(pages):
            living.create_task(page.live(within_s * number / len(pages), home))
        while True:
            await until(
                "all pages reconnected",
                lambda: all(page.connected and page.visits for page in pages),
                lambda: sum(not page.connected for page in pages),
            )
            pipe.send(_arrival(pages))


def _arrival(pages: Sequence[_Page]) -> Arrival:
    """Collect the statistics since the last call."""
    found = Arrival(
        [visit for page in pages for visit in page.visits], sum(p.refused for p in pages)
    )
    for page in pages:
        page.visits, page.refused = [], 0
    return found
