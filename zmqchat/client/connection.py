"""A WebSocket connection to a node, which sends and receives raw text frames.

`Client` builds on it. Tests use it directly when they need to control each event.
"""

import asyncio
import contextlib
import os
import random
import socket
from collections.abc import Mapping
from ssl import SSLContext
from typing import Self

from aiohttp import (
    ClientError,
    ClientSession,
    ClientWebSocketResponse,
    ClientWSTimeout,
    TCPConnector,
    WSMsgType,
    WSServerHandshakeError,
)
from yarl import URL

from zmqchat.errors import Unreachable
from zmqchat.outgoing_tls import get_tls_context

CONNECT_TIMEOUT_S = 5.0  # a frozen node accepts connections, but does not answer
CLOSE_TIMEOUT_S = 2.0  # timeout for the closing handshake
FIRST_RETRY_DELAY_S = 0.5  # maximum delay before the first retry; doubles after each failure
MAX_RETRY_DELAY_S = 30.0

_rng = random.SystemRandom()


class Connection:
    """An open WebSocket; create it with `open`."""

    def __init__(self, session: ClientSession, websocket: ClientWebSocketResponse) -> None:
        self.close_code: int | None = None  # None if the node has not closed it, or sent no code
        self.close_reason = ""
        self._session = session
        self._socket = websocket
        self._now = asyncio.get_running_loop().time
        self.received_at = self._now()

    @classmethod
    async def open(
        cls,
        address: str,
        *subprotocols: str,
        tls: SSLContext | None = None,
        within_s: float = CONNECT_TIMEOUT_S,
    ) -> Self:
        """Connect to a WebSocket address. Raises `Unreachable` on failure."""
        session = ClientSession(connector=TCPConnector(ssl=tls or await get_tls_context()))
        try:
            async with asyncio.timeout(within_s):
                websocket = await session.ws_connect(
                    URL(address, encoded=True),
                    protocols=subprotocols,
                    max_msg_size=0,
                    timeout=ClientWSTimeout(ws_close=CLOSE_TIMEOUT_S),
                )
        except BaseException as error:
            await session.close()
            url = address.partition("?")[0]  # without the ticket
            if isinstance(error, WSServerHandshakeError):
                wait_s = retry_after_s(error.headers)
                raise Unreachable(
                    f"{url}: rejected with HTTP status {error.status}", wait_s
                ) from None
            if isinstance(error, ClientError | OSError):
                raise Unreachable(f"{url}: {error_text(error)}") from None
            raise
        return cls(session, websocket)

    async def send(self, text: str) -> None:
        """Send a text frame. Raises `OSError` if the connection is closed."""
        await self._socket.send_str(text)

    async def receive(self) -> str | None:
        """Return the next text frame, or None if the connection is closed."""
        message = await self._socket.receive()
        self.received_at = self._now()
        if message.type is WSMsgType.TEXT:
            return str(message.data)
        if message.type is WSMsgType.CLOSE:
            self.close_code, self.close_reason = message.data, message.extra or ""
        return None

    async def close(self) -> None:
        """Close the connection with a closing handshake."""
        try:
            await self._socket.close()
        finally:
            await self._session.close()

    async def drop(self) -> None:
        """Close the connection at once, and discard unsent data."""
        if (raw := self._socket.get_extra_info("socket")) is not None:
            with contextlib.suppress(OSError), socket.socket(fileno=os.dup(raw.fileno())) as clone:
                clone.shutdown(socket.SHUT_RDWR)
        await self._session.close()


def retry_after_s(headers: Mapping[str, str] | None) -> float:
    """Return the Retry-After delay in seconds, or 0 if the header is missing."""
    text = (headers or {}).get("Retry-After", "")
    return float(text) if text.isdecimal() else 0.0


def retry_delay_s(failures: int) -> float:
    """Return a jittered retry delay, so that a failed node's clients do not all retry together."""
    doublings = min(failures, 20)  # a long outage would overflow the float
    return _rng.uniform(0.0, min(MAX_RETRY_DELAY_S, FIRST_RETRY_DELAY_S * 2**doublings))


def error_text(error: BaseException) -> str:
    """Return the error message, or the type name if the message is empty (as for timeouts)."""
    return str(error) or type(error).__name__
