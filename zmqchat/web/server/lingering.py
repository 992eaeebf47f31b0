"""Lingering close, for connections whose request was rejected before its body had arrived.

Closing a socket with unread data resets it. A client that is still sending then misses the
response, and a proxy reports 502.
"""

import asyncio
import contextlib
import socket

from zmqchat.timeouts import scaled

MAX_LINGER_S = scaled(30.0)  # many clients read nothing until they have sent the whole body
MAX_LINGERING = 32  # beyond this, the oldest connection is reset
DISCARD_BYTES = 64 * 1024


class LingeringSockets:
    """Half-closed sockets whose input is discarded until the peer closes or the time is up."""

    def __init__(self) -> None:
        self._timers: dict[socket.socket, asyncio.TimerHandle] = {}

    def add(self, connection: socket.socket) -> None:
        """Hold a duplicate of ``connection``, without its TLS layer. The caller closes its own."""
        if len(self._timers) >= MAX_LINGERING:
            self._close(next(iter(self._timers)))
        loop = asyncio.get_running_loop()
        with contextlib.suppress(OSError):  # the peer has gone, or no descriptor is free
            connection.shutdown(socket.SHUT_WR)
            duplicate = socket.fromfd(connection.fileno(), connection.family, connection.type)
            duplicate.setblocking(False)
            self._timers[duplicate] = loop.call_later(MAX_LINGER_S, self._close, duplicate)
            loop.add_reader(duplicate.fileno(), self._discard, duplicate)

    def close_all(self) -> None:
        for connection in list(self._timers):
            self._close(connection)

    def _discard(self, connection: socket.socket) -> None:
        with contextlib.suppress(OSError):
            if connection.recv(DISCARD_BYTES):
                return
        self._close(connection)

    def _close(self, connection: socket.socket) -> None:
        self._timers.pop(connection).cancel()
        asyncio.get_running_loop().remove_reader(connection.fileno())
        connection.close()
