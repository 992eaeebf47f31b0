"""Reads ZeroMQ sockets from the event loop.

A ZeroMQ socket's file descriptor is edge-triggered. It becomes readable when the socket's state
changes, and any call on the socket (connecting, getting or setting an option) resets the
descriptor, even if frames are waiting. Therefore:

- a socket is always read until it is empty;
- after any other call on a socket, `SocketReader.schedule` must be called to read it again.

After `DRAIN_LIMIT` items, reading continues in the next event-loop iteration so that other work can
run. Every SUB socket must be read, or it will not resubscribe when a publisher restarts.
"""

import asyncio
from collections.abc import Callable

import zmq

from zmqchat.mesh.bus import DRAIN_LIMIT


class SocketReader[T]:
    """Reads a socket in the event loop, and calls ``handle`` with each item.

    ``receive`` returns one item without waiting, or raises `zmq.Again` if there is none.
    """

    def __init__(
        self, socket: zmq.SyncSocket, receive: Callable[[], T], handle: Callable[[T], None]
    ) -> None:
        self._descriptor = socket.fileno()
        self._receive = receive
        self._handle = handle
        self._loop: asyncio.AbstractEventLoop | None = None
        self._is_scheduled = False

    def start(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._loop.add_reader(self._descriptor, self._on_readable)
        self.schedule()

    def schedule(self) -> None:
        """Read soon even if the descriptor is not readable; needed after any call on the socket."""
        if self._loop is not None and not self._is_scheduled:
            self._is_scheduled = True
            self._loop.call_soon(self.run)

    def run(self) -> None:
        """Read up to `DRAIN_LIMIT` items now, and schedule another read if any remain."""
        if self._loop is None:
            return
        is_drained = False
        try:
            is_drained = self._read_batch()
        finally:  # the remaining items must be read even if `handle` raises
            self._is_scheduled = False
            if not is_drained:
                self.schedule()

    def stop(self) -> None:
        if self._loop is not None:
            self._loop.remove_reader(self._descriptor)
            self._loop = None

    def _on_readable(self) -> None:
        if not self._is_scheduled:
            self.run()

    def _read_batch(self) -> bool:
        receive, handle = self._receive, self._handle
        for _ in range(DRAIN_LIMIT):
            try:
                item = receive()
            except zmq.Again:
                return True
            handle(item)
        return False
