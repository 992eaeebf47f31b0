"""The limits of an HTTP request: its size, and a timeout for each step.

Stock Tornado uses a single timeout for headers and idle connections, has no timeout for clients
that do not read the response, and does not report timeouts. Here, each connection has one timer at
a time:

    accepted -> header_timeout_s -> headers -> body_timeout_s -> body -> answer_timeout_s
                                              (or upload_timeout_s)
             -> answered -> idle_timeout_s -> headers of the next request -> …

A trusted proxy pools connections that it has not used yet. Such a connection is idle until the
first byte of its first request, which starts header_timeout_s.

Once a WebSocket takes over the stream, these timeouts end, and it pings the client instead.
"""

import time
from collections.abc import Callable
from http import HTTPStatus
from typing import Any, Final, Literal, override

import msgspec
from tornado.http1connection import HTTP1Connection
from tornado.httputil import (
    HTTPHeaders,
    HTTPMessageDelegate,
    RequestStartLine,
    ResponseStartLine,
)
from tornado.web import RequestHandler

from zmqchat.errors import ErrorCode
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.server.client_stream import ClientStream

MAX_BODY_BYTES = 64 * 1024
# Sending and editing accept a full-size message even if all of it is \u-escaped.
# Articles and their pictures have the same limit.
MAX_MESSAGE_BODY_BYTES = 3 * MAX_MESSAGE_BYTES + 8 * 1024
# A letter can also have 200,000 forwarded characters, of up to four bytes each.
MAX_LETTER_BODY_BYTES = 1024 * 1024
UPLOADS_PATH = "/api/files/"
STREAMED: Final = "streamed"  # instead of a size: the handler calls `limit_body`
MAX_HEADER_BYTES = 16 * 1024
MAX_ARGUMENTS = 100  # maximum query arguments; the web UI sends at most five
MAX_RATE_LIMITED_RESPONSES = 20  # the connection is closed after this many 429s in a row
MAX_DIGITS = 19  # maximum digits parsed from Content-Length
EXPOSED_HEADERS = "Retry-After, Date"  # pages of other origins may read these

MaxBody = int | Literal["streamed"]


class LimitedRequest(HTTPMessageDelegate):
    """Forwards a request to the application, with a timeout for each step."""

    def __init__(
        self,
        delegate: HTTPMessageDelegate,
        connection: HTTP1Connection,
        limiter: Limiter,
        find_max_body: Callable[[str], MaxBody],
    ) -> None:
        self._find_max_body = find_max_body
        self._delegate = delegate
        self._connection = connection
        self._limiter = limiter
        self._is_delegated = False
        self._body_bytes = 0
        assert isinstance(connection.stream, ClientStream)  # noqa: S101 - see Server
        self._stream: ClientStream = connection.stream
        if self._stream.had_request:
            self._stream.start_idle_timer(connection)
        elif self._stream.is_proxy:
            self._stream.idle_until_first_byte(connection)
        else:
            self._stream.start_header_timer(connection)

    @override
    def headers_received(
        self, start_line: RequestStartLine | ResponseStartLine, headers: HTTPHeaders
    ) -> Any:
        self._stream.had_request = True
        self._stream.received_at = time.monotonic()
        self._stream.has_unread_body = True
        self._stream.max_body_bytes = MAX_BODY_BYTES
        self._stream.end_half_open()
        # A page would take a refused preflight for a network failure.
        is_preflight = isinstance(start_line, RequestStartLine) and start_line.method == "OPTIONS"
        if self._stream.rate_limited_count >= MAX_RATE_LIMITED_RESPONSES and not is_preflight:
            return self._reject(ErrorCode.RATE_LIMITED, "too many requests were refused")
        max_body: MaxBody = MAX_BODY_BYTES
        if isinstance(start_line, RequestStartLine) and start_line.method == "POST":
            max_body = self._find_max_body(start_line.path)
        if max_body == STREAMED:
            self._set_timeout("upload_timeout_s", self._limiter.limits.upload_timeout_s)
        else:
            self._set_timeout("body_timeout_s", self._limiter.limits.body_timeout_s)
            self._stream.max_body_bytes = max_body
            if content_length(headers) > self._stream.max_body_bytes:
                return self._reject_body()
        self._is_delegated = True
        return self._delegate.headers_received(start_line, headers)

    @override
    def data_received(self, chunk: bytes) -> Any:
        self._body_bytes += len(chunk)
        if self._body_bytes > self._stream.max_body_bytes:
            return self._reject_body()
        return self._delegate.data_received(chunk)

    @override
    def finish(self) -> None:
        self._stream.has_unread_body = False
        self._stream.received_at = time.monotonic()
        self._set_timeout("answer_timeout_s", self._limiter.limits.answer_timeout_s)
        self._delegate.finish()

    @override
    def on_connection_close(self) -> None:
        if self._is_delegated:
            self._delegate.on_connection_close()

    def _set_timeout(self, limit: str, seconds: float) -> None:
        self._stream.start_timer(limit, seconds, self._connection)

    def _reject_body(self) -> None:
        self._limiter.rejection_counts["body_bytes"] += 1
        detail = f"the body can be at most {self._stream.max_body_bytes:,} bytes"
        self._reject(ErrorCode.MESSAGE_TOO_LARGE, detail)

    def _reject(self, code: ErrorCode, detail: str) -> None:
        response = {"code": 0, "msg": f"{code.text}: {detail}", "data": None, "error": code}
        body = msgspec.json.encode(response)
        headers = HTTPHeaders(
            {
                "Server": "zmqchat",
                "Connection": "close",
                "Content-Type": "application/json; charset=UTF-8",
                "Content-Length": str(len(body)),
                "Access-Control-Allow-Origin": "*",  # the response only names a limit
                "Access-Control-Expose-Headers": EXPOSED_HEADERS,
            }
        )
        if code is ErrorCode.RATE_LIMITED:
            headers["Retry-After"] = "1"  # a new connection gets the exact time
        line = ResponseStartLine("HTTP/1.1", code.status, HTTPStatus(code.status).phrase)
        self._connection.write_headers(line, headers, body)
        self._connection.finish()  # also closes the connection, since the body was not read


def limit_body(handler: RequestHandler, max_bytes: int) -> None:
    """Set the size at which a streamed body is rejected."""
    stream = getattr(handler.request.connection, "stream", None)
    if isinstance(stream, ClientStream):
        stream.max_body_bytes = max_bytes


def close_connection(handler: RequestHandler) -> None:
    """Close a request's connection, discarding any unsent data."""
    stream = getattr(handler.request.connection, "stream", None)
    if stream is not None:
        stream.close()


def restart_answer_timeout(handler: RequestHandler) -> None:
    """Let a long download continue as long as it makes progress."""
    connection = handler.request.connection
    if isinstance(connection, HTTP1Connection) and isinstance(connection.stream, ClientStream):
        stream = connection.stream
        stream.start_timer("answer_timeout_s", stream.limiter.limits.answer_timeout_s, connection)


def seconds_since_received(handler: RequestHandler) -> float:
    """Unlike Tornado's ``request_time``, this ignores slow uploads and changes of the clock."""
    stream = getattr(handler.request.connection, "stream", None)
    return time.monotonic() - stream.received_at if isinstance(stream, ClientStream) else 0.0


def count_rate_limited(handler: RequestHandler) -> None:
    """Count consecutive 429 responses on a connection."""
    stream = getattr(handler.request.connection, "stream", None)
    if isinstance(stream, ClientStream):  # false once closed or upgraded to a WebSocket
        stream.rate_limited_count = (
            stream.rate_limited_count + 1 if handler.get_status() == 429 else 0
        )


def content_length(headers: HTTPHeaders) -> int:
    """Return the Content-Length, or 0 if it is missing or invalid."""
    length = headers.get("Content-Length", "")
    return int(length[:MAX_DIGITS]) if length.isascii() and length.isdigit() else 0
