"""Clients that record what they receive, and can be kept away from the nodes."""

import asyncio
import contextvars
from collections.abc import Sequence

import pytest

from tests.support.client import DESK, until
from tests.support.processes import PATIENCE_S
from tests.tools.faults.history import Entry, History
from zmqchat.client import Client, Message, Name, reconnecting
from zmqchat.client.connection import Connection
from zmqchat.client.rest import Rest

_may_connect = contextvars.ContextVar[asyncio.Event]("may connect")


def control_connections(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let clients reconnect at once, unless they are away, and to the node that they ask."""
    connect, ask = Connection.open, Rest.socket_address

    async def connect_when_allowed(*arguments, **options):
        if allowed := _may_connect.get(None):
            await allowed.wait()
        return await connect(*arguments, **options)

    monkeypatch.setattr(Connection, "open", connect_when_allowed)
    monkeypatch.setattr(Rest, "socket_address", lambda rest, **_: ask(rest, is_pinned=True))
    monkeypatch.setattr(reconnecting, "retry_delay_s", lambda _: 0.02)


def entry_of(message: Message) -> Entry:
    return Entry.of(message.conversation, message.seq, message.id, message.msg)


class Reader:
    """The desk or a customer, who must get every message from the first connection on."""

    def __init__(self, label: str, user: str, history: History) -> None:
        self.observer = history.observer(label, None if user == DESK else user)
        self._user = user
        self._client: Client | None = None
        self._may_connect = asyncio.Event()
        self._may_connect.set()

    @property
    def is_away(self) -> bool:
        return not self._may_connect.is_set()

    async def read(self, urls: Sequence[str]) -> None:
        _may_connect.set(self._may_connect)
        async with Client.connect(urls, Name(self._user), timeout=PATIENCE_S) as self._client:
            async for event in self._client:
                if isinstance(event, Message):
                    self.observer.view(event.conversation).take(entry_of(event))

    async def leave(self) -> None:
        self._may_connect.clear()
        await self._client.reconnect()
        await until("it has left", lambda: not self._client.connected, lambda: self.observer.name)

    async def arrive(self) -> None:
        """Connect, and wait until the missed messages were fetched."""
        self._may_connect.set()
        await until("it has resumed", self._has_resumed, lambda: self.observer.name)

    def _has_resumed(self) -> bool:
        client = self._client
        return bool(client and client.connected) and (
            client._reconnector._backfill._order._is_backfill_done
        )
