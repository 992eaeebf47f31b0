"""Keeps HTTP connections open between requests."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Iterator

from zmqchat.outbound.http_connection import HttpConnection

MAX_IDLE_CONNECTIONS = 64
MAX_IDLE_S = 4.0  # many servers close an idle connection after 5 s
MAX_AGE_S = 300.0  # then the host is resolved, and its certificate verified, again
OVERDUE_AFTER_S = 1.0  # for the first response on a new connection

Origin = tuple[str, str]  # the scheme and the authority of a URL


class ConnectionPool:
    """The idle connections of one client. Clients may allow different addresses: never share it."""

    def __init__(self) -> None:
        self._idle: dict[HttpConnection, tuple[Origin, float]] = {}  # since when; longest first
        self._overdue: dict[asyncio.TimerHandle, Origin] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._is_closed = False

    def take(self, origin: Origin, max_idle_s: float) -> HttpConnection | None:
        """Remove and return the most recently used connection that is still open."""
        while connection := self._find(origin, time.monotonic() - max_idle_s):
            del self._idle[connection]
            if connection.is_usable():
                return connection
            connection.close()
        return None

    def _find(self, origin: Origin, used_after: float) -> HttpConnection | None:
        for connection, (its_origin, idle_since) in reversed(self._idle.items()):
            if its_origin == origin and idle_since > used_after:
                return connection
        return None

    @contextlib.contextmanager
    def making_room(self, origin: Origin) -> Iterator[None]:
        """Close an origin's idle connections if a new connection's first response is late.

        Wrap that first request in this. No connection to the origin is pooled until it ends.
        Some servers accept a connection only when the previous one has been closed.
        """

        def on_overdue() -> None:
            self._overdue[timer] = origin
            while connection := self._find(origin, 0):
                self._discard(connection)

        timer = asyncio.get_running_loop().call_later(OVERDUE_AFTER_S, on_overdue)
        try:
            yield
        finally:
            timer.cancel()
            self._overdue.pop(timer, None)

    def release(self, origin: Origin, connection: HttpConnection) -> None:
        """Keep or close a connection whose response has been read."""
        now = time.monotonic()
        is_spent = connection.is_closed or now >= connection.opened_at + MAX_AGE_S
        if self._is_closed or is_spent or origin in self._overdue.values():
            connection.close()
            return
        self._idle[connection] = (origin, now)
        if len(self._idle) > MAX_IDLE_CONNECTIONS:
            self._discard(next(iter(self._idle)))
        if self._timer is None:
            self._expire()

    def _expire(self) -> None:
        self._timer = None
        for connection, (_, idle_since) in list(self._idle.items()):
            if (remaining_s := idle_since + MAX_IDLE_S - time.monotonic()) > 0:
                self._timer = asyncio.get_running_loop().call_later(remaining_s, self._expire)
                return
            self._discard(connection)

    def _discard(self, connection: HttpConnection) -> None:
        del self._idle[connection]
        connection.close()

    def close(self) -> None:
        """Close the idle connections now, and the others when they are released."""
        self._is_closed = True
        if self._timer is not None:
            self._timer.cancel()
        for connection in list(self._idle):
            self._discard(connection)
