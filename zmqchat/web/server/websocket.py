"""WebSocket connections that read all buffered frames at once.

Tornado still handles the handshake, closing and control frames.
"""

import asyncio
from typing import override

from tornado.httputil import HTTPHeaders
from tornado.iostream import StreamClosedError
from tornado.util import _websocket_mask
from tornado.websocket import (
    WebSocketHandler,
    WebSocketProtocol,
    WebSocketProtocol13,
    _WebSocketParams,
)

from zmqchat.errors import CloseCode
from zmqchat.protocol.mesh_codec import MAX_FRAME_BYTES
from zmqchat.timeouts import scaled
from zmqchat.web.server.frames import FrameReader, Opcode, ReceivedMessage, Violation
from zmqchat.web.server.stream import READ_BYTES, CallbackStream

LINGER_S = scaled(1.0)  # time for the client to read the close frame after a violation


class TextWebSocketHandler(WebSocketHandler):
    """Base class for handlers of text WebSockets."""

    async def admit(self) -> bool:
        """Decide whether to accept a client whose handshake request is valid."""
        raise NotImplementedError

    def on_data(self) -> None:
        """Called once before each batch of received messages."""
        raise NotImplementedError

    def on_text(self, payload: bytes) -> None:
        """Handle one message, which is valid UTF-8."""
        raise NotImplementedError

    def allows_control_frame(self) -> bool:
        """Return False if the client has sent too many pings and pongs."""
        raise NotImplementedError

    @override
    def get_websocket_protocol(self) -> WebSocketProtocol | None:
        if self.request.headers.get("Sec-WebSocket-Version") != "13":
            return None
        return WebSocketConnection(self)


class WebSocketConnection(WebSocketProtocol13):
    """The server side of a WebSocket connection."""

    handler: TextWebSocketHandler
    stream: CallbackStream  # the server only creates streams of this type

    def __init__(self, handler: TextWebSocketHandler) -> None:
        super().__init__(handler, False, _WebSocketParams(max_message_size=MAX_FRAME_BYTES))
        self._has_stream = False  # the HTTP request owns the stream until the session is ready
        self._reader = FrameReader(_websocket_mask, MAX_FRAME_BYTES)

    @override
    async def accept_connection(self, handler: WebSocketHandler) -> None:
        """Admit the client, complete the handshake, and serve until the connection ends.

        Tornado calls this only after checking the request and its origin, so a rejected request
        never logs a user in.
        """
        try:
            self._handle_websocket_headers(handler)
        except ValueError:
            await super().accept_connection(handler)  # let Tornado reject the request
            return
        if await self.handler.admit() and not self.client_terminated:
            self._has_stream = True
            await super().accept_connection(handler)

    @override
    def _parse_extensions_header(self, _headers: HTTPHeaders) -> list[tuple[str, dict[str, str]]]:
        """Ignore extensions, since none is supported and parsing thousands takes 15 ms."""
        return []

    @override
    def on_connection_close(self) -> None:
        if self._has_stream:
            super().on_connection_close()
        else:  # there is nothing to close yet
            self.client_terminated = True

    @override
    async def _receive_frame_loop(self) -> None:
        stream = self.stream
        finished: asyncio.Future[Violation | None] = asyncio.get_running_loop().create_future()

        def end(violation: Violation | None = None) -> None:
            stream.stop_reading()
            if not finished.done():
                finished.set_result(violation)

        def on_data(data: bytes) -> None:
            violation = self._dispatch(data)
            if violation is not None or self.client_terminated:
                end(violation)

        stream.set_close_callback(end)
        try:
            if not stream.closed():
                stream.start_reading(on_data)
                if (violation := await finished) is not None:
                    await self._close_for_violation(violation)
            if stream.closed():
                self._abort()
        except StreamClosedError:
            self._abort()
        finally:
            self.handler.on_ws_connection_close(self.close_code, self.close_reason)

    def _dispatch(self, data: bytes) -> Violation | None:
        handler = self.handler
        messages = self._reader.feed(data)
        handler.on_data()
        for received in messages:
            if self.is_closing() and not _is_close(received):
                continue  # while closing, only the client's close frame matters
            if isinstance(received, bytes):
                if not received.isascii() and not _is_utf8(received):
                    return Violation(CloseCode.INVALID_TEXT, "a text frame is not UTF-8")
                handler.on_text(received)
            elif isinstance(received, Violation):
                return received
            elif _is_close(received) or handler.allows_control_frame():
                self._handle_message(*received)
        return None

    async def _close_for_violation(self, violation: Violation) -> None:
        """Send a close frame describing the violation, and give the client time to read it.

        Closing a socket with unread bytes resets the connection, and the client would lose the
        close frame. So only the sending direction is closed, and incoming data is discarded until
        the client closes, for at most `LINGER_S`.
        """
        self.close_code = violation.code
        self.close(violation.code, violation.text)
        self.stream.end_writing()
        try:
            async with asyncio.timeout(LINGER_S):
                while True:
                    await self.stream.read_bytes(READ_BYTES, partial=True)
        except TimeoutError:
            pass
        finally:
            self._abort()


def _is_close(received: ReceivedMessage) -> bool:
    return not isinstance(received, bytes) and received[0] is Opcode.CLOSE


def _is_utf8(payload: bytes) -> bool:
    try:
        payload.decode()
    except UnicodeDecodeError:
        return False
    return True
