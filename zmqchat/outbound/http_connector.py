"""Limits the reuse of aiohttp's connections, and builds a request once its connection is open."""

from __future__ import annotations

import asyncio
import contextlib
import io
import select
import time
import weakref
from collections.abc import Awaitable, Callable
from typing import Any, cast

import aiohttp
from aiohttp.client_proto import ResponseHandler
from aiohttp.connector import Connection

from zmqchat.outbound.http_messages import Payload, Upload
from zmqchat.tasks import retrieve_exception

MAX_IDLE_CONNECTIONS = 64
MAX_IDLE_S = 4.0  # many servers close an idle connection after 5 s
MAX_AGE_S = 300.0  # then the host is resolved, and its certificate verified, again
OVERDUE_AFTER_S = 1.0  # for the response on a new connection
_LARGE_BYTES = 64 * 1024  # such a body is written in pieces, and may be refused before its end
_FILENAME_ESCAPES = str.maketrans({'"': "%22", "\r": "%0D", "\n": "%0A", "\\": "%5C"})


class Attempt(aiohttp.BytesPayload):
    """Stands for a request's body until `Connector` has a connection, and records what happened."""

    def __init__(self, build: Callable[[], Awaitable[Payload]], max_idle_s: float) -> None:
        super().__init__(b"")
        self.build, self.max_idle_s = build, max_idle_s
        self.is_reused = self.has_left = False
        self.closed: asyncio.Future[None] | None = None  # fails if the connection is reset


class Connector(aiohttp.TCPConnector):
    """Carries requests whose body is an `Attempt`."""

    def __init__(self, **options: Any) -> None:
        super().__init__(keepalive_timeout=MAX_IDLE_S, limit=0, use_dns_cache=False, **options)
        self._opened_at = weakref.WeakKeyDictionary[ResponseHandler, float]()
        self._idle = weakref.WeakKeyDictionary[ResponseHandler, tuple[object, float]]()
        self._overdue: dict[Attempt, object] = {}

    async def connect(self, req: aiohttp.ClientRequest, *args: Any, **options: Any) -> Connection:
        attempt, origin = cast("Attempt", req.body), (req.host, req.port)
        with contextlib.ExitStack() as on_failure:
            timer = req.loop.call_later(OVERDUE_AFTER_S, self._make_room, attempt, origin)

            @on_failure.callback
            def stop_waiting() -> None:
                timer.cancel()
                self._overdue.pop(attempt, None)

            while True:
                connection = await super().connect(req, *args, **options)
                protocol = cast("ResponseHandler", connection.protocol)
                attempt.is_reused = protocol in self._opened_at
                if not attempt.is_reused or self._take(protocol, attempt.max_idle_s):
                    break
                _discard(connection)
            on_failure.callback(_discard, connection)
            attempt.closed = protocol.closed
            if attempt.is_reused:
                stop_waiting()
            elif attempt.closed:
                attempt.closed.add_done_callback(retrieve_exception)
            self._opened_at.setdefault(protocol, time.monotonic())
            if req.proxy and not req.is_ssl():
                await _open_tunnel(req, protocol)
            attempt.has_left = True
            is_large = await _fill(req, await attempt.build())
            on_failure.pop_all()
        connection.add_callback(stop_waiting)
        connection.add_callback(lambda: self._on_release(protocol, origin, is_large=is_large))
        return connection

    def _on_release(self, protocol: ResponseHandler, origin: object, *, is_large: bool) -> None:
        if is_large or protocol.should_close or origin in self._overdue.values():
            protocol.abort()  # closing would wait for a server that may have stopped reading
            return
        self._idle[protocol] = origin, time.monotonic()
        if len(self._idle) > MAX_IDLE_CONNECTIONS:
            self._idle.pop(oldest := next(iter(self._idle)))
            oldest.abort()

    def _take(self, protocol: ResponseHandler, max_idle_s: float) -> bool:
        """Whether an idle connection is fresh and silent, even before the event loop looks."""
        now, (_, idle_since) = time.monotonic(), self._idle.pop(protocol, (None, 0))
        is_spent = now >= min(idle_since + max_idle_s, self._opened_at[protocol] + MAX_AGE_S)
        if is_spent or protocol.should_close or protocol.transport is None:
            return False
        readable = select.poll()
        readable.register(protocol.transport.get_extra_info("socket").fileno(), select.POLLIN)
        return not readable.poll(0)

    def _make_room(self, attempt: Attempt, origin: object) -> None:
        """Some servers accept a connection only when the previous one has been closed."""
        self._overdue[attempt] = origin
        for protocol, (its_origin, _) in list(self._idle.items()):
            if its_origin == origin:
                protocol.abort()


def _discard(connection: Connection) -> None:
    if connection.transport:
        connection.transport.abort()
    connection.close()


async def _open_tunnel(req: aiohttp.ClientRequest, protocol: ResponseHandler) -> None:
    """Aiohttp tunnels only HTTPS. A proxy that forwards would put the IP address into Host."""
    target = f"{req.url.host_subcomponent}:{req.port}"
    headers = {**(req.proxy_headers or {}), "Host": target}
    lines = [f"CONNECT {target} HTTP/1.1", *map(": ".join, headers.items()), "", ""]
    if protocol.transport is not None:
        protocol.transport.write("\r\n".join(lines).encode())
    protocol.set_response_params(skip_payload=True)
    response, _ = await protocol.read()
    if response.code != 200:
        raise aiohttp.ClientHttpProxyError(req.request_info, (), status=response.code)
    protocol.force_close()  # so no request finds a tunnel that is already open
    req.proxy = None


async def _fill(req: aiohttp.ClientRequest, payload: Payload) -> bool:
    """Give a request its method, headers and body; return whether it is large."""
    body, headers, method = payload
    req.method = method or ("GET" if body is None else "POST")
    del req.headers["Content-Type"]
    if isinstance(body, bytes):
        req.headers["Content-Type"] = "application/x-www-form-urlencoded"
    req.headers.update(headers)
    if isinstance(body, Upload):
        form = aiohttp.FormData(dict(body.fields), quote_fields=False)
        name, file = body.filename.translate(_FILENAME_ESCAPES), io.BytesIO(body.content)
        form.add_field(body.field, file, filename=name, content_type=body.content_type)
        await req.update_body(form)
        return len(body.content) > _LARGE_BYTES
    is_large = len(body or b"") > _LARGE_BYTES
    await req.update_body(aiohttp.BytesIOPayload(io.BytesIO(body)) if body and is_large else body)
    return is_large
