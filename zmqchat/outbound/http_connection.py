"""An HTTP/1.1 connection that carries one request at a time.

It uses the event loop's transport, because Tornado's streams do their I/O and TLS in Python.
"""

from __future__ import annotations

import asyncio
import select
import time
from typing import cast

from zmqchat.outbound.http_response import HttpResponse, ResponseParser

DRAIN_TIMEOUT_S = 0.1  # to read the unwanted rest of a body, so that its connection can be reused
_SLICE_BYTES = 64 * 1024  # encrypting a whole file at once would block the loop, and copy it
CLOSED = "the connection was closed"


class HttpConnection(asyncio.Protocol):
    """Closes itself when it cannot carry another request."""

    _transport: asyncio.Transport
    _response_ended: asyncio.Future[Exception | None]

    def __init__(self) -> None:
        self.opened_at = time.monotonic()
        self.is_closed = False
        self._loop = asyncio.get_running_loop()
        self._readable = select.poll()
        self._parser: ResponseParser | None = None  # set while a response is expected
        self._drain_timer: asyncio.TimerHandle | None = None
        self._error: Exception | None = None
        self._unwritten: memoryview | None = None
        self._is_paused = self._is_large = self._is_get = False

    def is_usable(self) -> bool:
        """Whether it is open and silent, even if the event loop has not looked at it yet."""
        return not (self.is_closed or self._readable.poll(0))

    async def exchange(self, request: bytes, max_bytes: int) -> HttpResponse:
        """Raise `OSError` if there is no valid response.

        The caller must set a time limit, and close the connection after any exception.
        """
        if self.is_closed or self._transport.is_closing():
            raise self._error or ConnectionError(CLOSED)
        self._parser = parser = ResponseParser(max_bytes)
        self._response_ended = self._loop.create_future()
        self._is_large, self._is_get = len(request) > _SLICE_BYTES, request.startswith(b"GET ")
        if self._is_large:
            self._unwritten = memoryview(request)
            self._write_slice()
        else:
            self._transport.write(request)
        if (error := await self._response_ended) and not parser.is_truncated:
            raise error
        return parser.take_response()

    def _write_slice(self) -> None:
        rest = self._unwritten
        if rest and not (self._is_paused or self.is_closed or self._transport.is_closing()):
            self._unwritten = rest[_SLICE_BYTES:]
            self._transport.write(bytes(rest[:_SLICE_BYTES]))
            self._loop.call_soon(self._write_slice)

    def close(self) -> None:
        self._unwritten = None
        if not self.is_closed:
            self.is_closed = True
            self._transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._readable.register(transport.get_extra_info("socket").fileno(), select.POLLIN)

    def pause_writing(self) -> None:
        self._is_paused = True

    def resume_writing(self) -> None:
        self._is_paused = False
        self._loop.call_soon(self._write_slice)

    def data_received(self, data: bytes) -> None:
        if (parser := self._parser) is None:
            self.close()
            return
        try:
            parser.feed(data)
        except OSError as error:
            self._end_response(error)
            return
        if parser.is_finished:
            self._end_response(None)
        elif parser.is_truncated and self._drain_timer is None:
            self._drain_timer = self._loop.call_later(DRAIN_TIMEOUT_S, self._end_response, None)

    def eof_received(self) -> None:
        self._loop.call_soon(self.close)  # do not wait until the rest of a request is written

    def connection_lost(self, error: Exception | None) -> None:
        self.is_closed, self._error = True, error
        is_complete = self._parser is not None and self._parser.ends_with_connection
        # A server resets the connection if it has left a request's body unread. A GET has none.
        if is_complete and not (error and self._is_get):
            self._end_response(None)
        else:
            self._end_response(error or ConnectionError(CLOSED))

    def _end_response(self, error: Exception | None) -> None:
        parser, self._parser = self._parser, None
        if parser is None:
            return
        if self._drain_timer is not None:
            self._drain_timer.cancel()
            self._drain_timer = None
        # A refusal may arrive before a large request is written, and TLS hides unsent bytes.
        if error or not parser.is_reusable or self._is_large:
            self.close()
        if not self._response_ended.done():
            self._response_ended.set_result(error)
