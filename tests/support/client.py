"""The client of the chat protocol that tests and the programs of `tests/tools` share.

`Connection` is one WebSocket. `V1Client` speaks ``zmqchat.v1`` and records every event it
receives; `PageConnection` is for pages that reconnect. `OriginalClient` does what the page of
the original ATP chat room does, and nothing else: keys 1, 2 and 3, three REST calls and bare
message objects.
"""

import asyncio
import datetime
import json
from collections.abc import Awaitable, Callable
from typing import Any, Self
from urllib.parse import quote

from tornado.httpclient import AsyncHTTPClient, HTTPRequest, HTTPResponse

from tests.support.polling import pauses
from tests.support.processes import PATIENCE_S
from zmqchat.chat.sessions.permissions import Identity
from zmqchat.client.connection import Connection as WebSocket
from zmqchat.client.events import encode
from zmqchat.protocol import names
from zmqchat.protocol.client_events import PROTOCOL_V1, Key, Resume, Role, Send

V1 = PROTOCOL_V1
DESK = names.DESK
WELCOME_WITHIN_S = 5.0

Event = dict[str, Any]


def identity_of(user: str, *, agent: bool | None = None) -> Identity:
    """Return a user's open-mode identity: agent for the desk account, otherwise customer."""
    is_agent = user == DESK if agent is None else agent
    return Identity(user, Role.AGENT if is_agent else Role.CUSTOMER, DESK, user)


def socket_address(url: str, user: str) -> str:
    """Return a user's WebSocket URL for a node in open mode."""
    return f"{url.replace('http', 'ws', 1)}/websocket/mq/chat/{quote(user, safe='')}"


async def fetch(url: str, **headers: str) -> HTTPResponse:
    """GET a URL; error responses are returned, not raised."""
    request = HTTPRequest(url, headers=headers, request_timeout=PATIENCE_S)
    return await AsyncHTTPClient().fetch(request, raise_error=False)


async def answer(url: str) -> Any:
    """GET a REST URL that must succeed, and return the full response body."""
    response = await fetch(url)
    decoded = json.loads(response.body)
    assert response.code == 200, decoded
    assert decoded["code"] == 1
    return decoded


async def ask_address(url: str, user: str, **headers: str) -> str:
    """Request a user's WebSocket URL from a node; raise `HTTPClientError` if rejected."""
    path = f"/chatMsg/getWebSocketAddress/{quote(user, safe='')}"
    response = await fetch(url + path, **headers)
    response.rethrow()
    return str(json.loads(response.body)["data"])


async def until(
    what: str,
    condition: Callable[[], bool],
    state: Callable[[], object],
    within_s: float = PATIENCE_S,
) -> None:
    """Wait for a condition; on timeout, fail with the last state."""
    deadline, pauses_s = asyncio.get_running_loop().time() + within_s, pauses(0.01)
    while not condition():
        if asyncio.get_running_loop().time() > deadline:
            raise AssertionError(f"not within {within_s:g} s: {what}; last state: {state()}")
        await asyncio.sleep(next(pauses_s))


async def eventually[T](read: Callable[[], Awaitable[T]], expected: object = bool) -> T:
    """Repeat a request or query until its result equals ``expected``, or passes that function."""
    deadline, pauses_s = asyncio.get_running_loop().time() + PATIENCE_S, pauses(0.03)
    while True:
        found = await read()
        if expected(found) if callable(expected) else found == expected:
            return found
        if asyncio.get_running_loop().time() > deadline:
            raise AssertionError(f"not within {PATIENCE_S:g} s: {expected}; last result: {found}")
        await asyncio.sleep(next(pauses_s))


class Connection:
    """A WebSocket whose events are handed to `on_event` as they arrive."""

    def __init__(self, user: str) -> None:
        self.user = user
        self.close_code: int | None = None
        self._socket: WebSocket | None = None
        self._reader: asyncio.Task[None] | None = None  # ends with the connection

    async def open(self, address: str, *subprotocols: str, within_s: float = PATIENCE_S) -> None:
        self._socket = await WebSocket.open(address, *subprotocols, within_s=within_s)
        self._reader = asyncio.get_running_loop().create_task(self._read(self._socket))

    async def send_raw(self, text: str) -> None:
        assert self._socket is not None
        await self._socket.send(text)

    async def close(self) -> None:
        """Close the connection and wait until it has ended."""
        if self._socket is not None:
            await self._socket.close()
        await self.ended()

    async def drop(self) -> None:
        """End the connection without a close frame, and wait for the end."""
        if self._socket is not None:
            await self._socket.drop()
        await self.ended()

    async def ended(self) -> None:
        if self._reader is not None:
            await asyncio.wait_for(asyncio.shield(self._reader), PATIENCE_S)

    def on_event(self, event: Event) -> None:
        raise NotImplementedError

    async def _read(self, socket: WebSocket) -> None:
        try:
            while (text := await socket.receive()) is not None:
                self.on_event(json.loads(text))
        finally:
            self.close_code = socket.close_code
            await socket.close()


class PageConnection(Connection):
    """One ``zmqchat.v1`` connection of a page that may reconnect.

    WELCOME and DRAIN are handled here; all other events are passed to ``take``.
    """

    def __init__(self, user: str, take: Callable[[Event], None]) -> None:
        super().__init__(user)
        loop = asyncio.get_running_loop()
        self.welcomed: asyncio.Future[Event] = loop.create_future()
        self.drained: asyncio.Future[Event] = loop.create_future()  # where and when to reconnect
        self._take = take

    def on_event(self, event: Event) -> None:
        if event["key"] == Key.WELCOME:
            self.welcomed.set_result(event["data"])
        elif event["key"] == Key.DRAIN:
            self.drained.set_result(event["data"])
        else:
            self._take(event)

    async def welcome(self) -> Event:
        """Wait for the node's first event; raise `ConnectionError` if it does not arrive."""
        await self.until_end(self.welcomed, WELCOME_WITHIN_S)
        if not self.welcomed.done():
            raise ConnectionError("no welcome")
        return self.welcomed.result()

    async def until_end(
        self, other: asyncio.Future[Any] | None = None, within_s: float | None = None
    ) -> bool:
        """Wait until the connection ends or another future completes; return whether it ended."""
        assert self._reader is not None
        both = [self._reader] if other is None else [self._reader, other]
        await asyncio.wait(both, timeout=within_s, return_when=asyncio.FIRST_COMPLETED)
        return self._reader.done()


class OriginalClient(Connection):
    """The original page's logic, for a customer or for the desk."""

    def __init__(self, user: str, url: str, prefix: str = "/test/mq") -> None:
        super().__init__(user)
        self.base = url + prefix
        self.online_list: list[str] = []
        self.user_list: list[str] = []
        self.online = 0
        self.selected: str | None = None if user == DESK else DESK
        self.shown: list[Event] = []
        self.unread: set[str] = set()
        self.ignored: list[int] = []

    async def start(self) -> Self:
        """Ask where to connect, connect, and load the history."""
        return await self.start_at(await ask_address(self.base, self.user))

    async def start_at(self, address: str) -> Self:
        await self.open(address)
        if self.user != DESK:
            self.shown = await self.history(self.user)
        return self

    async def history(self, user: str) -> list[Event]:
        found = await answer(f"{self.base}/chatMsg/getHistoryChat/{quote(user)}")
        return list(found["data"])

    async def say(self, text: str) -> None:
        now = datetime.datetime.now(datetime.UTC)
        message = {
            "msg": text,
            "sender": self.user,
            "receiver": self.selected,
            "createTime": now.isoformat(timespec="milliseconds").replace("+00:00", "Z"),
        }
        await self.send_raw(json.dumps(message))

    async def select(self, user: str) -> None:
        """Show another customer's conversation."""
        self.selected = user
        self.unread.discard(user)
        self.shown = await self.history(user)

    def on_event(self, event: Event) -> None:
        """Do what the page does with keys 1, 2 and 3."""
        if event["key"] in (1, 2):
            self.online_list = event["onlineList"]
            self.user_list = event["userList"]
            self.online = event["online"]
            if self.selected is None and self.online_list:
                self.selected = self.online_list[0]
        elif event["key"] == 3:
            data = event["data"]
            if data["sender"] in (self.user, DESK, self.selected):
                self.shown.append(data)
            else:
                self.unread.add(data["sender"])
        else:
            self.ignored.append(event["key"])

    def texts(self) -> list[str]:
        return [data["msg"] for data in self.shown]


class V1Client(Connection):
    """A ``zmqchat.v1`` client that records the events it receives."""

    def __init__(self, user: str) -> None:
        super().__init__(user)
        self.events: list[Event] = []

    async def start(self, url: str) -> Self:
        await self.open(socket_address(url, self.user), V1)
        return self

    async def send(self, event: object) -> None:
        await self.send_raw(json.dumps(event))

    async def say(self, text: str, to: str = DESK, client_id: str | None = None) -> None:
        """Send a message as this customer or, for an agent, as the desk."""
        await self.send_raw(encode(Send(text, self.user, to, client_id)))

    async def resume(self, conversation: str, after: int) -> None:
        """Request the missed messages of a conversation."""
        await self.send_raw(encode(Resume(conversation, after)))

    def on_event(self, event: Event) -> None:
        self.events.append(event)

    def of(self, key: int) -> list[Event]:
        return [event for event in self.events if event["key"] == key]

    async def wait_for(self, key: int, count: int = 1) -> list[Event]:
        await until(
            f"{count} events of key {key} for {self.user}",
            lambda: len(self.of(key)) >= count,
            lambda: (len(self.of(key)), self.events[-3:]),
        )
        return self.of(key)
