"""Writes one HTTP request to an open connection, and reads the response."""

from __future__ import annotations

import asyncio
import base64
import string
import time
from email.utils import parsedate_to_datetime
from typing import Any, NamedTuple
from urllib.parse import quote, urlsplit

from tornado.http1connection import HTTP1Connection, HTTP1ConnectionParameters
from tornado.httputil import HTTPHeaders, HTTPMessageDelegate, RequestStartLine
from tornado.iostream import IOStream

from zmqchat import __version__

# The unwanted rest of a response is read within these limits, so that its connection can be reused.
MAX_DRAINED_BYTES = 64 * 1024
DRAIN_TIMEOUT_S = 0.1
_PARAMETERS = HTTP1ConnectionParameters(decompress=True, max_body_size=2**62)  # `_Reader` limits it


class Payload(NamedTuple):
    """The content of a request. Without a body, it is a GET request."""

    body: bytes | None
    headers: dict[str, str]


class HttpResponse(NamedTuple):
    """A response with any status."""

    status: int
    headers: HTTPHeaders
    body: bytes
    is_truncated: bool  # the rest of the body was discarded

    @property
    def retry_after_s(self) -> int | None:
        return parse_retry_after(self.headers.get("Retry-After", ""), time.time())


class _Reader(HTTPMessageDelegate):
    """Collects a response, and closes the connection if it is too long."""

    def __init__(self, stream: IOStream, max_bytes: int) -> None:
        self.status, self.headers, self.body = 0, HTTPHeaders(), bytearray()
        self.is_truncated = self.is_complete = False
        self._stream, self._room = stream, max_bytes
        self._is_persistent = False
        self._drain_timer: asyncio.TimerHandle | None = None

    def headers_received(self, start_line: Any, headers: HTTPHeaders) -> None:
        self.status, self.headers = start_line.code, headers
        is_closing = "close" in headers.get("Connection", "").lower()
        self._is_persistent = start_line.version == "HTTP/1.1" and not is_closing

    def data_received(self, chunk: bytes) -> None:
        self.body += chunk[: max(0, self._room)]
        self._room -= len(chunk)
        self.is_truncated = self._room < 0
        if self._room < -MAX_DRAINED_BYTES:
            self._stream.close()
        elif self.is_truncated and self._drain_timer is None:
            loop = asyncio.get_running_loop()
            self._drain_timer = loop.call_later(DRAIN_TIMEOUT_S, self._stream.close)

    def finish(self) -> None:
        self.is_complete = True

    def release_stream(self) -> None:
        """Leave the connection open only if it can carry another request."""
        if self._drain_timer is not None:
            self._drain_timer.cancel()
        if not (self.is_complete and self._is_persistent):
            self._stream.close()


async def exchange(stream: IOStream, url: str, payload: Payload, max_bytes: int) -> HttpResponse:
    """Raise `OSError` if there is no valid response. The caller must set a time limit."""
    connection = HTTP1Connection(stream, True, _PARAMETERS)
    try:
        connection.write_headers(*_build_head(url, payload), payload.body)
    except ValueError:  # its text would contain the header
        raise OSError("a request header has an invalid character") from None
    connection.finish()
    reader = _Reader(stream, max_bytes)
    try:
        await connection.read_response(reader)
    except OSError:
        if not reader.is_truncated:
            raise
    finally:
        reader.release_stream()
    if not (reader.is_complete or reader.is_truncated):
        raise OSError("malformed HTTP response")
    return HttpResponse(reader.status, reader.headers, bytes(reader.body), reader.is_truncated)


def _build_head(url: str, payload: Payload) -> tuple[RequestStartLine, HTTPHeaders]:
    parts, headers = urlsplit(url), HTTPHeaders()
    headers["Host"] = parts.netloc.rpartition("@")[2]
    headers["User-Agent"] = f"zmqchat/{__version__}"
    headers["Accept-Encoding"] = "gzip"
    if payload.body is not None:
        headers["Content-Length"] = str(len(payload.body))
        headers["Content-Type"] = "application/x-www-form-urlencoded"
    headers.update(payload.headers)
    if parts.username is not None:
        credentials = f"{parts.username}:{parts.password or ''}".encode()
        headers["Authorization"] = f"Basic {base64.b64encode(credentials).decode()}"
    path = quote((parts.path or "/") + (parts.query and f"?{parts.query}"), string.punctuation)
    return RequestStartLine("GET" if payload.body is None else "POST", path, "HTTP/1.1"), headers


def parse_retry_after(header: str, now_s: float) -> int | None:
    """Return the delay in seconds that a Retry-After header asks for.

    >>> [parse_retry_after(h, 0) for h in ("30", "Thu, 01 Jan 1970 00:02:00 GMT", "soon", "")]
    [30, 120, None, None]
    """
    try:
        if header.isdecimal():
            return int(header)
        return max(0, round(parsedate_to_datetime(header).timestamp() - now_s))
    except (ValueError, OverflowError):
        return None
