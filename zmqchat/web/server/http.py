"""The HTTP server of a node, with connection limits and a timeout for each step of a request.

Stock Tornado accepts up to a hundred new connections before serving existing ones. It uses a single
timeout for headers and idle connections, has no timeout for clients that do not read the response,
and does not report timeouts. In this server, each connection has one timer at a time:

    accepted -> header_timeout_s -> headers -> body_timeout_s -> body -> answer_timeout_s
                                              (or upload_timeout_s)
             -> answered -> idle_timeout_s -> headers of the next request -> …

A trusted proxy pools connections that it has not used yet. Such a connection is idle until the
first byte of its first request, which starts header_timeout_s.

Once a WebSocket takes over the stream, these timeouts end, and it pings the client instead.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import re
import socket
import ssl
import time
from collections.abc import Callable, Iterable
from http import HTTPStatus
from typing import Any

import msgspec
from tornado.http1connection import HTTP1Connection
from tornado.httpserver import HTTPServer
from tornado.httputil import (
    HTTPConnection,
    HTTPHeaders,
    HTTPMessageDelegate,
    ParseBodyConfig,
    ParseMultipartConfig,
    ParseUrlEncodedConfig,
    RequestStartLine,
    ResponseStartLine,
    set_parse_body_config,
)
from tornado.iostream import StreamClosedError, UnsatisfiableReadError
from tornado.log import gen_log
from tornado.netutil import ssl_wrap_socket
from tornado.web import Application, RequestHandler

from zmqchat.errors import ErrorCode
from zmqchat.log import RateLimitedLog
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.limits.slots import Slot
from zmqchat.web.server.lingering import LingeringSockets
from zmqchat.web.server.proxy_queue import BATCH_SIZE, Accepted, ProxyQueue
from zmqchat.web.server.stream import CallbackStream, CallbackTlsStream
from zmqchat.web.server.tls import Certificate

log = logging.getLogger(__name__)
_throttled_log = RateLimitedLog(log)

PROXY_BATCH_SIZE = 128  # a proxy's connections are only queued, which costs little
ACCEPT_BACKOFF_S = 1.0  # back-off after accept() fails
HALF_OPEN_PAUSE_S = 0.01  # back-off while all half-open slots are in use
FINISH_TIMEOUT_S = 1.0  # time for the last requests when the node stops
MAX_BODY_BYTES = 64 * 1024
# Sending and editing accept a full-size message even if all of it is \u-escaped.
# Articles and their pictures have the same limit.
MESSAGE_PATHS = "/api/messages|/api/mails|/api/conversations/[^/]+/messages/|/api/replies"
MAX_MESSAGE_BODY_BYTES = 3 * MAX_MESSAGE_BYTES + 8 * 1024
# A letter can also have 200,000 forwarded characters, of up to four bytes each.
LETTER_PATHS = "/api/letters|/api/drafts/"
MAX_LETTER_BODY_BYTES = 1024 * 1024
UPLOADS_PATH = "/api/files/"
# These bodies are streamed, and their handlers set the size limit.
STREAMED_PATHS = (
    rf"{UPLOADS_PATH}|/api/(mailboxes/[^/?]+/(mail|mime)|replies/import|import/uploads/[^/?]+"
    r"|messengers/[^/?]+/(hook|messages|edits))(\?|$)"
)
MAX_HEADER_BYTES = 16 * 1024
MAX_HEADER_LINES = 100  # about 30 is typical; parsing thousands takes Tornado 10 ms
MAX_ARGUMENTS = 100  # maximum query arguments; the web UI sends at most five
MAX_RATE_LIMITED_RESPONSES = 20  # the connection is closed after this many 429s in a row
MAX_DIGITS = 19  # maximum digits parsed from Content-Length
EXPOSED_HEADERS = "Retry-After, Date"  # pages of other origins may read these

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
    max_body_bytes = MAX_BODY_BYTES  # of the current request
    lingering: LingeringSockets
    rate_limited_count = 0  # consecutive 429 responses
    received_at = 0.0  # monotonic time of the current request's headers, and then of its end
    _timer: asyncio.TimerHandle | None = None
    _unused_connection: HTTP1Connection | None = None  # a proxy's, until its first byte

    def read_from_fd(self, buf: bytearray | memoryview) -> int | None:
        byte_count = super().read_from_fd(buf)
        if byte_count and self._unused_connection is not None:
            self.start_header_timer(self._unused_connection)
            self._unused_connection = None
        return byte_count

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

    def close(self, exc_info: Any = False) -> None:
        """Close the stream, first responding with 431 if the headers exceeded a limit."""
        if isinstance(exc_info, UnsatisfiableReadError) and not self.closed():
            self.limiter.rejection_counts["header_bytes"] += 1
            self._send_final_response("431 Request Header Fields Too Large")
        super().close(exc_info)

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


class Server(HTTPServer):
    """Serves an application with the configured limits, over TLS if there is a certificate."""

    def initialize(  # type: ignore[override]  # Tornado passes on these arguments
        self, app: Application, limiter: Limiter, certificate: Certificate | None
    ) -> None:
        """Tornado calls this instead of a constructor."""
        # `_Request` limits the body, since Tornado would respond with a bare 400.
        super().initialize(app, max_body_size=2**63, max_header_size=MAX_HEADER_BYTES)
        self._limiter = limiter
        self._certificate = certificate
        self._all_closed = asyncio.Event()
        self._backlog_since: dict[socket.socket, float] = {}  # by listener, until it is drained
        self._proxy_queue = ProxyQueue(self._serve, limiter.now)
        self._lingering = LingeringSockets()
        self._lingering_proxies = LingeringSockets()  # other clients cannot displace these
        gen_log.addFilter(_should_log)
        # Limit form parsing: Tornado does it for all routes, though only SSO logout needs it.
        set_parse_body_config(
            ParseBodyConfig(
                multipart=ParseMultipartConfig(enabled=False),
                urlencoded=ParseUrlEncodedConfig(max_arguments=MAX_ARGUMENTS),
            )
        )

    def add_sockets(self, sockets: Iterable[socket.socket]) -> None:
        """Accept a few connections at a time, so that existing clients are served in between."""
        for listener in sockets:
            self._sockets[listener.fileno()] = listener
            self._listen(listener)

    def stop(self) -> None:
        super().stop()
        self._proxy_queue.serve_all()

    def disable_keep_alive(self) -> None:
        """Close each connection after its next response."""
        self.conn_params.no_keep_alive = True

    async def finish_requests(self) -> None:
        """Stop listening, and wait briefly for the HTTP connections to close."""
        self.stop()
        if self._connections:
            self._all_closed.clear()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(FINISH_TIMEOUT_S):
                    await self._all_closed.wait()

    async def close_all_connections(self) -> None:
        await super().close_all_connections()
        self._lingering.close_all()
        self._lingering_proxies.close_all()

    def on_close(self, server_conn: object) -> None:
        super().on_close(server_conn)
        if not self._connections:
            self._all_closed.set()

    def _listen(self, listener: socket.socket) -> None:
        if listener.fileno() in self._sockets:  # the listener may have closed during a pause
            loop = asyncio.get_running_loop()
            loop.add_reader(listener, self._accept, listener)

            def stop() -> None:
                loop.remove_reader(listener)

            self._handlers[listener.fileno()] = stop

    def _accept(self, listener: socket.socket) -> None:
        direct_count = 0
        for _ in range(PROXY_BATCH_SIZE):
            if self._limiter.sockets.must_pause_accepting:
                self._pause(listener, HALF_OPEN_PAUSE_S)
                return
            try:
                connection, address = listener.accept()
            except BlockingIOError:
                self._backlog_since.pop(listener, None)
                return
            except ConnectionAbortedError:
                continue
            except OSError as error:  # such as too many open files, which may be temporary
                _throttled_log.warn(
                    f"cannot accept connections, will retry in {ACCEPT_BACKOFF_S:g} s",
                    str(error.strerror),
                )
                self._pause(listener, ACCEPT_BACKOFF_S)
                return
            peer = str(address[0])
            if self._limiter.proxies.trusts(peer):
                self._admit(connection, address, self._proxy_queue.add)
                continue
            self._admit(connection, address, self._serve)
            direct_count += 1
            if direct_count == BATCH_SIZE:
                break
        now = self._limiter.now()
        self._limiter.page_views.record_wait(self._backlog_since.setdefault(listener, now), now)

    def _pause(self, listener: socket.socket, seconds: float) -> None:
        loop = asyncio.get_running_loop()
        loop.remove_reader(listener)
        loop.call_later(seconds, self._listen, listener)

    def _admit(
        self, connection: socket.socket, address: Any, proceed: Callable[[Accepted], None]
    ) -> None:
        peer = str(address[0])
        if self._certificate is not None and not self._limiter.sockets.allows_tls(peer):
            connection.close()
            return
        slots = self._limiter.sockets.take_connection_slots(peer)
        if slots is None:
            connection.close()
            return
        proceed(Accepted(connection, address, slots, self._limiter.now()))

    def _serve(self, accepted: Accepted) -> None:
        connection, address, slots, since = accepted
        peer = str(address[0])
        self._limiter.page_views.record_wait(since, self._limiter.now())
        try:
            connection.setblocking(False)
            stream = self._make_stream(connection)
        except OSError as error:  # the client has already disconnected
            _throttled_log.warn(f"connection failed: {error.strerror}", peer)
            accepted.close()
            return
        stream.limiter = self._limiter
        stream.is_proxy = self._limiter.proxies.trusts(peer)
        stream.lingering = self._lingering_proxies if stream.is_proxy else self._lingering
        stream.slot, stream.half_open_slot = slots
        self._limiter.sockets.add_half_open(peer, stream)
        self.handle_stream(stream, address)

    def _make_stream(self, connection: socket.socket) -> ClientStream:
        if self._certificate is None:
            return ClientStream(connection)
        context = self._certificate.context
        wrapped = ssl_wrap_socket(
            connection, context, server_side=True, do_handshake_on_connect=False
        )
        return ClientTlsStream(wrapped)

    def start_request(
        self, server_conn: object, request_conn: HTTPConnection
    ) -> HTTPMessageDelegate:
        delegate = super().start_request(server_conn, request_conn)
        assert isinstance(request_conn, HTTP1Connection)  # nosec B101 # noqa: S101 - only HTTP/1 is served
        return _Request(delegate, request_conn, self._limiter)


class _Request(HTTPMessageDelegate):
    """Forwards a request to the application, with a timeout for each step."""

    def __init__(
        self, delegate: HTTPMessageDelegate, connection: HTTP1Connection, limiter: Limiter
    ) -> None:
        self._delegate = delegate
        self._connection = connection
        self._limiter = limiter
        self._is_delegated = False
        self._body_bytes = 0
        assert isinstance(connection.stream, ClientStream)  # nosec B101 # noqa: S101 - see _make_stream
        self._stream: ClientStream = connection.stream
        if self._stream.had_request:
            self._stream.start_idle_timer(connection)
        elif self._stream.is_proxy:
            self._stream.idle_until_first_byte(connection)
        else:
            self._stream.start_header_timer(connection)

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
        if _is_post(start_line, STREAMED_PATHS):
            self._set_timeout("upload_timeout_s", self._limiter.limits.upload_timeout_s)
        else:
            self._set_timeout("body_timeout_s", self._limiter.limits.body_timeout_s)
            if _is_post(start_line, MESSAGE_PATHS):
                self._stream.max_body_bytes = MAX_MESSAGE_BODY_BYTES
            elif _is_post(start_line, LETTER_PATHS):
                self._stream.max_body_bytes = MAX_LETTER_BODY_BYTES
            if content_length(headers) > self._stream.max_body_bytes:
                return self._reject_body()
        self._is_delegated = True
        return self._delegate.headers_received(start_line, headers)

    def data_received(self, chunk: bytes) -> Any:
        self._body_bytes += len(chunk)
        if self._body_bytes > self._stream.max_body_bytes:
            return self._reject_body()
        return self._delegate.data_received(chunk)

    def finish(self) -> None:
        self._stream.has_unread_body = False
        self._stream.received_at = time.monotonic()
        self._set_timeout("answer_timeout_s", self._limiter.limits.answer_timeout_s)
        self._delegate.finish()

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


def _is_post(line: RequestStartLine | ResponseStartLine, prefix_pattern: str) -> bool:
    return isinstance(line, RequestStartLine) and (
        line.method == "POST" and re.match(prefix_pattern, line.path) is not None
    )


def _should_log(record: logging.LogRecord) -> bool:
    """Filter Tornado's log, limiting connection errors to one per minute for each address.

    Client errors are not logged: the response reports them, and rejections appear in the metrics.
    """
    match str(record.msg), record.args:
        case str(message), (int(status), *_) if message.startswith("%d %s: "):
            return status >= 500
        case str(message), _ if message.startswith("Unsatisfiable read"):
            return False
        case str(message), (context, error) if message.startswith("Malformed HTTP message"):
            _throttled_log.warn("invalid HTTP request", str(context), str(error))
            return False
        case str(message), (*_, peer, error) if message.startswith("SSL Error on"):
            reason = error.reason if isinstance(error, ssl.SSLError) else error
            address = peer[0] if isinstance(peer, tuple) else peer
            _throttled_log.warn(f"TLS handshake failed: {reason}", str(address))
            return False
    return True
