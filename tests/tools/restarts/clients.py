"""Clients that reconnect as the pages do, and the desk's list of who is online.

DRAIN tells a page of version 1 when to leave and for which node; a page of the original is closed.
Both ask a node for an address; where none answers, or the connection fails, they back off and ask
another node.
"""

import asyncio
import contextlib
import random
from collections.abc import Callable, Sequence
from typing import Self

from tornado.httpclient import HTTPClientError

from tests.support.client import (
    DESK,
    V1,
    Event,
    PageConnection,
    answer,
    ask_address,
    socket_address,
)
from zmqchat.protocol.client_events import Key

FIRST_WAIT_S = 0.5  # maximum delay after the first failure; doubles with each further one
LIST_PAGE = 1000


class OnlineList:
    """One node's online list, and the changes that it reported, with their times."""

    def __init__(self) -> None:
        self.changes: list[tuple[float, Event]] = []
        self._listed: Event = {"data": [], "unknown": [], "listVersion": -1}

    async def read(self, url: str) -> None:
        """Load the current list; changes may have arrived already."""
        self._listed = await answer(f"{url}/api/online?limit={LIST_PAGE}")

    def on_event(self, event: Event) -> None:
        if event["key"] in {Key.OPEN, Key.CLOSE}:
            self.changes.append((asyncio.get_running_loop().time(), event))

    @property
    def shown(self) -> dict[str, str]:
        """The users who are online or unknown, with their status."""
        shown = dict.fromkeys(self._listed["data"], "online")
        shown |= dict.fromkeys(self._listed["unknown"], "unknown")
        for _, event in self.changes:
            if event["listVersion"] > self._listed["listVersion"]:
                shown |= dict.fromkeys(event["opened"], "online")
                shown |= dict.fromkeys(event["unknown"], "unknown")
                for user in event["closed"]:
                    shown.pop(user, None)
        return shown

    def told(self, user: str, *lists: str) -> float | None:
        """The time of the first event that had the user in one of these lists."""
        times = (at for at, event in self.changes for name in lists if user in event[name])
        return next(times, None)


class Reconnecting:
    """A user who reconnects until `stop`. ``urls`` has the last known node addresses."""

    def __init__(
        self,
        user: str,
        urls: Callable[[], Sequence[str]],
        rng: random.Random,
        *subprotocols: str,
    ) -> None:
        self.user = user
        self.outages_s: list[float] = []  # from each loss of the socket to the next connection
        self.lost_at: float | None = None  # None while it is connected
        self._urls = urls
        self._rng = rng
        self._subprotocols = subprotocols
        self._running: asyncio.Task[None] | None = None

    async def start(self, url: str) -> Self:
        connection = await self._connect(socket_address(url, self.user))
        self._running = asyncio.get_running_loop().create_task(self._run(connection))
        return self

    async def stop(self) -> None:
        """Disconnect permanently, and raise any earlier error."""
        assert self._running is not None
        self._running.cancel()
        await asyncio.wait([self._running])
        if not self._running.cancelled():
            self._running.result()

    def gone_for_s(self, now: float) -> float:
        """Seconds since the disconnect; 0 while connected."""
        return 0.0 if self.lost_at is None else now - self.lost_at

    def on_event(self, event: Event) -> None:
        """Handle an event on the current connection."""

    async def on_connected(self, address: str) -> None:
        """Set up a new connection, as a page does."""

    async def _run(self, connection: PageConnection) -> None:
        loop = asyncio.get_running_loop()
        try:
            while True:
                url = await _time_to_leave(connection)
                self.lost_at = loop.time()
                await connection.close()
                connection = await self._reconnect(url)
                self.outages_s.append(loop.time() - self.lost_at)
                self.lost_at = None
        finally:
            await connection.close()

    async def _reconnect(self, url: str | None) -> PageConnection:
        """Connect to the address that a node returns, with backoff after failures."""
        failures = 0
        if url is None:
            await self._back_off(failures)
        while True:
            try:
                return await self._connect(await self._address(url))
            except OSError, HTTPClientError:
                url = None
                failures += 1
                await self._back_off(failures)

    async def _back_off(self, failures: int) -> None:
        await asyncio.sleep(self._rng.random() * FIRST_WAIT_S * 2**failures)

    async def _address(self, url: str | None) -> str:
        """Request a WebSocket address, trying each node in turn."""
        urls = self._urls()
        others = self._rng.sample(urls, len(urls))
        for one in [url, *others] if url is not None else others:
            with contextlib.suppress(OSError, HTTPClientError):
                return await ask_address(one, self.user)
        raise ConnectionError("no node answers")

    async def _connect(self, address: str) -> PageConnection:
        connection = PageConnection(self.user, self.on_event)
        async with contextlib.AsyncExitStack() as unless_it_works:
            unless_it_works.push_async_callback(connection.close)
            await connection.open(address, *self._subprotocols)
            if self._subprotocols:
                await connection.welcome()
            await self.on_connected(address)
            unless_it_works.pop_all()
        return connection


async def _time_to_leave(connection: PageConnection) -> str | None:
    """Wait until a page leaves its connection; return the url to go to, if the node named one."""
    await connection.until_end(connection.drained)
    if not connection.drained.done():
        return None
    drain = connection.drained.result()
    ended = await connection.until_end(within_s=drain["afterMs"] / 1000)
    return None if ended else str(drain["url"])


class ReconnectingDesk(Reconnecting):
    """A desk that reloads the online list on each connect, and calls ``look`` after each change."""

    def __init__(
        self,
        urls: Callable[[], Sequence[str]],
        rng: random.Random,
        look: Callable[[ReconnectingDesk], None],
    ) -> None:
        super().__init__(DESK, urls, rng, V1)
        self.list = OnlineList()  # from the current node
        self._look = look

    def on_event(self, event: Event) -> None:
        self.list.on_event(event)
        if self.lost_at is None:
            self._look(self)

    async def _connect(self, address: str) -> PageConnection:
        self.list = OnlineList()
        return await super()._connect(address)

    async def on_connected(self, address: str) -> None:
        await self.list.read(address.replace("ws", "http", 1).split("/websocket", 1)[0])
        self._look(self)
