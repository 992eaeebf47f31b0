"""The stream of a client connection, which holds its limiter slots and its one timer."""

import asyncio
import contextlib
from typing import Any, override

from tornado.http1connection import HTTP1Connection
from tornado.iostream import StreamClosedError, UnsatisfiableReadError

from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.limits.slots import Slot
from zmqchat.web.server.lingering import LingeringSockets
from zmqchat.web.server.stream import CallbackStream, CallbackTlsStream

MAX_HEADER_LINES = 100  # about 30 is typical; parsing thousands takes Tornado 10 ms
IDLE_LIMIT = "idle_timeout_s"  # not counted as a rejection, since idle connections are normal

_FINAL_RESPONSE = "HTTP/1.1 {}\r\nServer: zmqchat\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"


class ClientStream(CallbackStream):
    """A client connection's stream, with its limiter slots and timeout timer."""

    limiter: Limiter
    slot: Slot
    half_open_slot: Slot  # held until the first request's headers have arrived
    is_proxy = False  # whether the peer is a trusted proxy
    had_request = False  # whether a request has been received on this connection
    has_unread_body = False
    max_body_bytes: int  # of the current request
    lingering: LingeringSockets
    rate_limited_count = 0  # consecutive 429 responses
    received_at = 0.0  # monotonic time of the current request's headers, and then of its end
    _timer: asyncio.TimerHandle | None = None
    _unused_connection: HTTP1Connection | None = None  # a proxy's, until its first byte

    @override
    def read_from_fd(self, buf: bytearray | memoryview) -> int | None:
        byte_count = super().read_from_fd(buf)
        if byte_count and self._unused_connection is not None:
            self.start_header_timer(self._unused_connection)
            self._unused_connection = None
        return byte_count

    @override
    async def read_until_regex(self, regex: bytes, max_bytes: int | None = None) -> bytes:
        """Reject a request with too many header lines before Tornado parses the headers."""
        header_block = await super().read_until_regex(regex, max_bytes)
        if header_block.count(b"\n") > MAX_HEADER_LINES:
            error = UnsatisfiableReadError(f"more than {MAX_HEADER_LINES} lines of headers")
            self.close(error)
            raise StreamClosedError(error)
        return header_block

    def start_header_timer(self, connection: HTTP1Connection) -> None:
        self.start_timer("header_timeout_s", self.limiter.limits.header_timeout_s, connection)

    def start_idle_timer(self, connection: HTTP1Connection) -> None:
        self.start_timer(IDLE_LIMIT, self.limiter.limits.idle_timeout_s, connection)

    def idle_until_first_byte(self, connection: HTTP1Connection) -> None:
        self._unused_connection = connection
        self.start_idle_timer(connection)

    def start_timer(self, limit: str, seconds: float, connection: HTTP1Connection) -> None:
        self.stop_timer()
        if not self.closed():  # the stream may close before the first read
            loop = asyncio.get_running_loop()
            self._timer = loop.call_later(seconds, self._on_timeout, limit, connection)

    def stop_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _on_timeout(self, limit: str, connection: HTTP1Connection) -> None:
        self._timer = None
        if connection.stream is not self:  # a WebSocket has taken over
            return
        if limit != IDLE_LIMIT:
            self.limiter.rejection_counts[limit] += 1
        if limit in ("body_timeout_s", "upload_timeout_s"):
            self._send_final_response("408 Request Timeout")
        self.has_unread_body = False  # a slow client gets no more time
        self.close()

    @override
    def close(self, exc_info: Any = False) -> None:
        """Close the stream, first responding with 431 if the headers exceeded a limit."""
        if isinstance(exc_info, UnsatisfiableReadError) and not self.closed():
            self.limiter.rejection_counts["header_bytes"] += 1
            self._send_final_response("431 Request Header Fields Too Large")
        super().close(exc_info)

    @override
    def close_fd(self) -> None:
        if self.has_unread_body:
            self.lingering.add(self.socket)
        super().close_fd()
        self.stop_timer()
        self._unused_connection = None
        self.end_half_open()
        self.slot.release()

    def end_half_open(self) -> None:
        self.half_open_slot.release()
        self.limiter.sockets.remove_half_open(self)

    def _send_final_response(self, status: str) -> None:
        """Write a response without waiting; unsent bytes are lost."""
        with contextlib.suppress(OSError):
            self.socket.send(_FINAL_RESPONSE.format(status).encode())


class ClientTlsStream(ClientStream, CallbackTlsStream):
    """A `ClientStream` over TLS."""

    def idle_until_first_byte(self, connection: HTTP1Connection) -> None:
        """The handshake has the same time limit as any client's."""

        def on_handshake(handshake: asyncio.Future[Any]) -> None:
            if handshake.exception() is None and self._unused_connection is not None:
                self.start_idle_timer(connection)

        self._unused_connection = connection
        self.start_header_timer(connection)
        self.wait_for_handshake().add_done_callback(on_handshake)
