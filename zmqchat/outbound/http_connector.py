"""Builds a request once aiohttp has a connection for it.

aiohttp's tracing hooks would leak the connection if building fails, so this extends `connect`.
No documented API reports a reset or tunnels plain HTTP. Those two use public members of
`ResponseHandler`: ``closed``, ``set_response_params`` and ``read``. Only the private ``_factory``
selects another handler.
"""

import asyncio
import functools
import io
import weakref
from typing import Any, cast, override

import aiohttp
from aiohttp.client_proto import ResponseHandler
from aiohttp.connector import Connection

from zmqchat.outbound.http_messages import Builder, Payload, Upload
from zmqchat.outbound.http_protocol import SingleResponseHandler
from zmqchat.tasks import retrieve_exception

MAX_IDLE_S = 0.5  # shorter than servers wait, and some serve only one connection at a time
_FILENAME_ESCAPES = str.maketrans({'"': "%22", "\r": "%0D", "\n": "%0A", "\\": "%5C"})


class Attempt(aiohttp.BytesPayload):
    """Stands for a request's body until `Connector` has a connection, and records what happened."""

    def __init__(self, build: Builder) -> None:
        super().__init__(b"")
        self.build = build
        self.is_reused = self.has_left = False
        self.closed: asyncio.Future[None] | None = None  # fails if the connection is reset


class Connector(aiohttp.TCPConnector):
    """Carries requests whose body is an `Attempt`."""

    def __init__(self, **options: Any) -> None:
        super().__init__(keepalive_timeout=MAX_IDLE_S, limit=0, use_dns_cache=False, **options)
        handler: type[ResponseHandler] = SingleResponseHandler
        self._factory = functools.partial(handler, asyncio.get_running_loop())
        self._used = weakref.WeakSet[ResponseHandler]()

    @override
    async def connect(self, req: aiohttp.ClientRequest, *args: Any, **options: Any) -> Connection:
        attempt = cast("Attempt", req.body)
        connection = await super().connect(req, *args, **options)
        connection.add_callback(lambda: _drop_unsent(connection))
        protocol = cast("ResponseHandler", connection.protocol)
        attempt.is_reused, attempt.closed = protocol in self._used, protocol.closed
        self._used.add(protocol)
        if attempt.closed and not attempt.is_reused:
            attempt.closed.add_done_callback(retrieve_exception)
        try:
            if req.proxy and not req.is_ssl() and not attempt.is_reused:
                await _open_tunnel(req, protocol)
            req.proxy, attempt.has_left = None, True
            await _fill(req, await attempt.build())
        except BaseException:
            connection.close()
            raise
        return connection


def _drop_unsent(connection: Connection) -> None:
    """Closing would wait forever for a server that has stopped reading."""
    if connection.transport and connection.transport.get_write_buffer_size():
        connection.transport.abort()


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


async def _fill(req: aiohttp.ClientRequest, payload: Payload) -> None:
    """Give a request its method, headers and body. A `BytesIO` is written in pieces."""
    body, headers, method = payload
    req.method = method or ("GET" if body is None else "POST")
    del req.headers["Content-Type"]
    req.headers.update(headers)
    if isinstance(body, Upload):
        form = aiohttp.FormData(dict(body.fields), quote_fields=False)
        name, file = body.filename.translate(_FILENAME_ESCAPES), io.BytesIO(body.content)
        form.add_field(body.field, file, filename=name, content_type=body.content_type)
        await req.update_body(form)
    else:
        await req.update_body(None if body is None else io.BytesIO(body))
