"""Keeps HTTP connections open between requests."""

from __future__ import annotations

import asyncio
import time
from typing import NamedTuple

from tornado.iostream import IOStream

MAX_IDLE_CONNECTIONS = 64
MAX_IDLE_S = 4.0  # many servers close an idle connection after 5 s
MAX_AGE_S = 300.0  # then the host is resolved, and its certificate verified, again

Origin = tuple[str, str]  # the scheme and the authority of a URL


class PooledConnection(NamedTuple):
    """A connection whose address has been checked."""

    origin: Origin
    stream: IOStream
    opened_at: float  # time.monotonic()


class ConnectionPool:
    """The idle connections of one client. Clients may allow different addresses: never share it."""

    def __init__(self) -> None:
        self._idle_since: dict[PooledConnection, float] = {}  # longest idle first
        self._timer: asyncio.TimerHandle | None = None
        self._is_closed = False

    def take(self, origin: Origin, max_idle_s: float) -> PooledConnection | None:
        """Remove and return the most recently used connection that is still open."""
        while connection := self._find(origin, time.monotonic() - max_idle_s):
            del self._idle_since[connection]
            if _is_usable(connection.stream):
                return connection
            connection.stream.close()
        return None

    def _find(self, origin: Origin, used_after: float) -> PooledConnection | None:
        for connection, idle_since in reversed(self._idle_since.items()):
            if connection.origin == origin and idle_since > used_after:
                return connection
        return None

    def release(self, connection: PooledConnection) -> None:
        """Keep or close a connection whose response has been read."""
        now = time.monotonic()
        if self._is_closed or connection.stream.closed() or now >= connection.opened_at + MAX_AGE_S:
            connection.stream.close()
            return
        self._idle_since[connection] = now
        if len(self._idle_since) > MAX_IDLE_CONNECTIONS:
            self._discard(next(iter(self._idle_since)))
        if self._timer is None:
            self._expire()

    def _expire(self) -> None:
        self._timer = None
        for connection, idle_since in list(self._idle_since.items()):
            if (remaining_s := idle_since + MAX_IDLE_S - time.monotonic()) > 0:
                self._timer = asyncio.get_running_loop().call_later(remaining_s, self._expire)
                return
            self._discard(connection)

    def _discard(self, connection: PooledConnection) -> None:
        del self._idle_since[connection]
        connection.stream.close()

    def close(self) -> None:
        """Close the idle connections now, and the others when they are released."""
        self._is_closed = True
        if self._timer is not None:
            self._timer.cancel()
        for connection in list(self._idle_since):
            self._discard(connection)


def _is_usable(stream: IOStream) -> bool:
    """Whether the server has neither closed a connection nor sent anything after its response."""
    if stream.closed() or stream._read_buffer_size:  # noqa: SLF001
        return False
    try:
        return stream.read_from_fd(bytearray(1)) is None  # the event loop may not have noticed yet
    except OSError:
        return False
