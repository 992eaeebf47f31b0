"""Opens outgoing HTTP connections to checked addresses, directly or through an HTTP proxy.

The proxy gets the IP address that was checked, so a second lookup cannot lead it elsewhere.
Internal addresses, where they are allowed, are contacted directly.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
import ssl
from collections.abc import Sequence
from typing import Any
from urllib.parse import urlsplit

from tornado.iostream import IOStream, StreamClosedError
from tornado.netutil import Resolver
from tornado.tcpclient import TCPClient

from zmqchat.config import OutgoingProxy
from zmqchat.config.formats import Address
from zmqchat.config.proxy import proxy_headers
from zmqchat.config.sections.outbound import PROXY_PASSWORD_VARIABLE
from zmqchat.outbound import addresses
from zmqchat.outbound.addresses import CheckedResolver, NotPublicError
from zmqchat.outbound.http_connection import CLOSED, HttpConnection

_MAX_HEADER_BYTES = 16 * 1024
_STATUS_LINE = re.compile(rb"HTTP/1\.[01] (\d{3})\b")


class _Resolved(Resolver):
    """Returns addresses that have already been checked."""

    def initialize(self, checked: Sequence[tuple[int, Any]]) -> None:
        self._checked = list(checked)

    async def resolve(self, *_: Any, **__: Any) -> list[tuple[int, Any]]:
        return self._checked


class _RecordingTcpClient(TCPClient):
    """Lists its streams: Tornado leaves one open if its caller is cancelled as it connects."""

    def __init__(self, resolver: Resolver) -> None:
        super().__init__(resolver)
        self.streams: list[IOStream] = []

    def _create_stream(
        self, *args: Any, **options: Any
    ) -> tuple[IOStream, asyncio.Future[IOStream]]:
        stream, connected = super()._create_stream(*args, **options)
        self.streams.append(stream)
        return stream, connected


async def open_connection(
    target: Address, resolver: CheckedResolver, proxy: OutgoingProxy, tls: ssl.SSLContext | None
) -> HttpConnection:
    """Connect, and verify the host's certificate if ``tls`` is given; raise `OSError` on failure.

    The caller must set a time limit.
    """
    try:
        checked = await resolver.resolve(*target)
    except OSError as error:
        if isinstance(error, NotPublicError) or not (proxy.url and proxy.send_host_names):
            raise
        checked = []  # only the proxy can resolve the name
    if proxy.url and all(addresses.is_public(address[0]) for _, address in checked):
        by_address = [Address(address[0], target.port) for _, address in checked]
        stream = await _open_tunnel(proxy.url, [target] if proxy.send_host_names else by_address)
    else:
        stream = await _connect(target, _Resolved(checked), str(target))
    with contextlib.closing(stream):
        if stream.closed():
            raise OSError(f"cannot connect to {target}: {CLOSED}")
        stream.set_nodelay(True)
        connected = stream.socket.dup()
    try:
        _, connection = await asyncio.get_running_loop().create_connection(
            HttpConnection, sock=connected, ssl=tls, server_hostname=target.host if tls else None
        )
    except OSError as error:
        failure = f"TLS handshake with {target} failed" if tls else f"cannot connect to {target}"
        raise OSError(f"{failure}: {describe(error)}") from error
    return connection


async def _connect(address: Address, resolver: Resolver, name: str) -> IOStream:
    client = _RecordingTcpClient(resolver)
    try:
        return await client.connect(*address)
    except asyncio.CancelledError:
        for stream in client.streams:
            stream.close()
        raise
    except OSError as error:
        raise OSError(f"cannot connect to {name}: {describe(error)}") from error


async def _open_tunnel(proxy_url: str, targets: Sequence[Address]) -> IOStream:
    """Return a tunnel (RFC 9110, section 9.3.6) to the first target that the proxy can reach."""
    url = urlsplit(proxy_url)
    proxy = Address(url.hostname or "", url.port or 80)
    authorization = "".join(
        f"{name}: {text}\r\n" for name, text in proxy_headers(proxy_url).items()
    )
    for target in targets:
        with contextlib.ExitStack() as on_failure:
            stream = await _connect(proxy, Resolver(), f"the proxy {proxy}")
            on_failure.callback(stream.close)
            status = await _request_tunnel(stream, target, authorization)
            if status is None:
                raise OSError(f"the proxy {proxy} sent no HTTP response")
            if 200 <= status < 300:
                on_failure.pop_all()
                return stream
        if status < 500:  # the next address would be refused too
            break
    hint = {
        403: "; if it allows hosts by name, set outgoing_proxy.send_host_names",
        407: f"; check the user in outgoing_proxy.url, and {PROXY_PASSWORD_VARIABLE}",
    }.get(status or 0, "")
    raise OSError(f"the proxy {proxy} refused to connect to {target} with status {status}{hint}")


async def _request_tunnel(stream: IOStream, target: Address, authorization: str) -> int | None:
    request = f"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{authorization}\r\n"
    try:
        await stream.write(request.encode())
        response = await stream.read_until_regex(rb"\r?\n\r?\n", _MAX_HEADER_BYTES)
    except OSError:
        return None
    match = _STATUS_LINE.match(response)
    return None if match is None else int(match[1])


def describe(error: BaseException) -> str:
    """Return the cause of a network error; Tornado's own message is only "Stream closed"."""
    if isinstance(error, StreamClosedError):
        return describe(error.real_error) if error.real_error else CLOSED
    if isinstance(error, ConnectionError) and not error.args:
        return CLOSED
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"invalid certificate: {error.verify_message}"
    return getattr(error, "strerror", None) or str(error) or type(error).__name__
