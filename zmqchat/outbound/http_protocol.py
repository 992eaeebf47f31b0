"""Ends an HTTP response where its framing ends, and discards surplus bytes (RFC 9112, 6.3).

aiohttp parses those bytes as the next response, and its error drops the complete one that arrived
in the same read. Hand-written servers cause this with a 204 that has a body, or with a
Content-Length that counts characters. No option of aiohttp changes that.
"""

import asyncio
import io
from http import HTTPStatus
from typing import Any, override

from aiohttp import StreamReader
from aiohttp.client_proto import ResponseHandler
from aiohttp.http import HttpProcessingError, RawResponseMessage


class SingleResponseHandler(ResponseHandler):
    """Reads one final response per request. After surplus bytes, the connection is not reused."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        super().__init__(loop)
        self._body: StreamReader | None = None  # None until the final response's head has arrived
        self._has_surplus = False

    @override
    def set_response_params(self, **options: Any) -> None:
        self._body = None
        super().set_response_params(**options)

    @override
    def data_received(self, data: bytes) -> None:
        """Parse the head by lines, so that no later byte can fail it, and then the body."""
        if not data:  # aiohttp resumes a paused parser
            super().data_received(data)
            return
        unread = io.BytesIO(data)
        while self._body is None and (line := unread.readline()):
            self._parse(line)
        # If the body is complete before the last byte, there is a surplus.
        rest = unread.read()
        self._parse(rest[:-1])
        self._parse(rest[-1:])

    def _parse(self, piece: bytes) -> None:
        if not piece or self.exception():
            return
        if self._body is not None and self._body.is_eof():
            self._note_surplus()
        else:
            super().data_received(piece)

    @override
    def feed_data(self, data: tuple[RawResponseMessage, StreamReader], size: int = 0) -> None:
        """Accept a parsed head, unless the request already has its final response."""
        head, body = data
        if self._body is not None:
            self._note_surplus()
            return
        if head.code // 100 != 1 or head.code == HTTPStatus.SWITCHING_PROTOCOLS:
            self._body = body
        has_length = head.headers.get("Content-Length", "0") != "0"
        if head.code == HTTPStatus.NO_CONTENT and (has_length or head.chunked):
            self._note_surplus()  # the announced body may arrive after the next request has left
        super().feed_data(data, size)

    @override
    def set_exception(self, exc: BaseException, *args: Any, **options: Any) -> None:
        """Also fail a malformed body, whose reader aiohttp would leave waiting."""
        super().set_exception(exc, *args, **options)
        body = self._body
        if isinstance(exc, HttpProcessingError) and body is not None and not body.is_eof():
            body.set_exception(exc)

    def _note_surplus(self) -> None:
        self._has_surplus = True
        self.force_close()

    @override
    def is_connected(self) -> bool:
        """The pool asks this before it reuses a connection that it already holds."""
        return super().is_connected() and not self._has_surplus
