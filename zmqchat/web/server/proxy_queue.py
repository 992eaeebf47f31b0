"""Orders the new connections of proxies, if they arrive faster than the node can read them.

The kernel's backlog serves the oldest first. Once that takes longer than clients wait, the node
works only for clients that have left, and their retries keep the backlog full.
"""

import asyncio
import select
import socket
from collections import deque
from collections.abc import Callable
from typing import Any, NamedTuple

from zmqchat.web.limits.slots import Slot

BATCH_SIZE = 8  # connections per turn of the event loop; they take about 1 ms without TLS
LATE_S = 2.0  # pages wait 4 s for a response, and 5 s for a WebSocket
_READINESS_REQUEST = b"GET /readyz"
_PEER_CLOSED = getattr(select, "POLLRDHUP", select.POLLHUP)  # only Linux has the first


class Accepted(NamedTuple):
    """A connection from which nothing has been read."""

    connection: socket.socket
    address: Any
    slots: tuple[Slot, Slot]
    since: float

    def is_readiness_check(self) -> bool:
        return self._peek(len(_READINESS_REQUEST)) == _READINESS_REQUEST

    def is_abandoned_read(self) -> bool:
        poll = select.poll()
        poll.register(self.connection, _PEER_CLOSED)
        return bool(poll.poll(0)) and self._peek(4) in (b"", b"GET ")

    def _peek(self, size: int) -> bytes:
        try:
            return self.connection.recv(size, socket.MSG_PEEK | socket.MSG_DONTWAIT)
        except OSError:  # nothing has arrived yet, or the connection was reset
            return b""

    def close(self) -> None:
        self.connection.close()
        for slot in self.slots:
            slot.release()


class ProxyQueue:
    """Serves the oldest connections first, or the newest while the oldest is late."""

    def __init__(self, serve: Callable[[Accepted], None], now: Callable[[], float]) -> None:
        self._serve = serve
        self._now = now
        self._waiting = deque[Accepted]()  # their slots limit its length

    def add(self, accepted: Accepted) -> None:
        if not self._waiting:
            asyncio.get_running_loop().call_soon(self._serve_batch)
        elif accepted.is_readiness_check():  # if it timed out, the proxy would drop this node
            self._waiting.appendleft(accepted)
            return
        self._waiting.append(accepted)

    def serve_all(self) -> None:
        while self._waiting:
            self._serve(self._waiting.popleft())

    @property
    def _is_late(self) -> bool:
        return bool(self._waiting) and self._now() - self._waiting[0].since > LATE_S

    def _serve_batch(self) -> None:
        try:
            while self._is_late and self._waiting[0].is_abandoned_read():
                self._waiting.popleft().close()
            for position in range(min(BATCH_SIZE, len(self._waiting))):
                # Each batch begins with the oldest, so that a patient client does not starve.
                takes_newest = position > 0 and self._is_late
                self._serve(self._waiting.pop() if takes_newest else self._waiting.popleft())
        finally:
            if self._waiting:
                asyncio.get_running_loop().call_soon(self._serve_batch)
