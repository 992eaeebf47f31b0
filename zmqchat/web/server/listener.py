"""The HTTP server of a node: accepts connections within the limits, a few at a time.

Stock Tornado accepts up to a hundred new connections before serving existing ones.
"""

import asyncio
import contextlib
import logging
import socket
from collections.abc import Callable, Iterable
from typing import Any, override

from tornado.http1connection import HTTP1Connection
from tornado.httpserver import HTTPServer
from tornado.httputil import (
    HTTPConnection,
    HTTPMessageDelegate,
    ParseBodyConfig,
    ParseMultipartConfig,
    ParseUrlEncodedConfig,
    set_parse_body_config,
)
from tornado.log import gen_log
from tornado.netutil import ssl_wrap_socket
from tornado.web import Application

from zmqchat.log import RateLimitedLog
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.server.client_stream import ClientStream, ClientTlsStream
from zmqchat.web.server.http import MAX_ARGUMENTS, MAX_BODY_BYTES, MAX_HEADER_BYTES, LimitedRequest
from zmqchat.web.server.lingering import LingeringSockets
from zmqchat.web.server.proxy_queue import BATCH_SIZE, Accepted, ProxyQueue
from zmqchat.web.server.tls import Certificate
from zmqchat.web.server.tornado_log import should_log

log = logging.getLogger("zmqchat.web.server.http")  # logger names are public
_throttled_log = RateLimitedLog(log)

PROXY_BATCH_SIZE = 128  # a proxy's connections are only queued, which costs little
ACCEPT_BACKOFF_S = 1.0  # back-off after accept() fails
HALF_OPEN_PAUSE_S = 0.01  # back-off while all half-open slots are in use
FINISH_TIMEOUT_S = 1.0  # time for the last requests when the node stops


class Server(HTTPServer):
    """Serves an application with the configured limits, over TLS if there is a certificate."""

    @override
    def initialize(  # type: ignore[override]  # Tornado passes on these arguments
        self, app: Application, limiter: Limiter, certificate: Certificate | None
    ) -> None:
        """Tornado calls this instead of a constructor."""
        # `LimitedRequest` limits the body, since Tornado would respond with a bare 400.
        super().initialize(app, max_body_size=2**63, max_header_size=MAX_HEADER_BYTES)
        self._limiter = limiter
        self._find_max_body = app.settings.get("find_max_body", lambda _: MAX_BODY_BYTES)
        self._certificate = certificate
        self._all_closed = asyncio.Event()
        self._backlog_since: dict[socket.socket, float] = {}  # by listener, until it is drained
        self._proxy_queue = ProxyQueue(self._serve, limiter.now)
        self._lingering = LingeringSockets()
        self._lingering_proxies = LingeringSockets()  # other clients cannot displace these
        gen_log.addFilter(should_log)
        # Limit form parsing: Tornado does it for all routes, though only SSO logout needs it.
        set_parse_body_config(
            ParseBodyConfig(
                multipart=ParseMultipartConfig(enabled=False),
                urlencoded=ParseUrlEncodedConfig(max_arguments=MAX_ARGUMENTS),
            )
        )

    @override
    def add_sockets(self, sockets: Iterable[socket.socket]) -> None:
        """Accept a few connections at a time, so that existing clients are served in between."""
        for listener in sockets:
            self._sockets[listener.fileno()] = listener
            self._listen(listener)

    @override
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

    @override
    async def close_all_connections(self) -> None:
        await super().close_all_connections()
        self._lingering.close_all()
        self._lingering_proxies.close_all()

    @override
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

    @override
    def start_request(
        self, server_conn: object, request_conn: HTTPConnection
    ) -> HTTPMessageDelegate:
        delegate = super().start_request(server_conn, request_conn)
        assert isinstance(request_conn, HTTP1Connection)  # noqa: S101 - only HTTP/1 is served
        return LimitedRequest(delegate, request_conn, self._limiter, self._find_max_body)
