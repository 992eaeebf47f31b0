"""Opens outgoing HTTP connections to checked addresses, directly or through an HTTP proxy.

The proxy gets the IP address that was checked, so a second lookup cannot lead it elsewhere.
Internal addresses, where they are allowed, are contacted directly.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
import socket
import ssl
from collections.abc import Iterator, Sequence
from typing import Any
from urllib.parse import urlsplit

from tornado.iostream import IOStream, StreamClosedError
from tornado.netutil import Resolver

from zmqchat.config import OutgoingProxy
from zmqchat.config.formats import Address
from zmqchat.config.proxy import proxy_headers
from zmqchat.config.sections.outbound import PROXY_PASSWORD_VARIABLE
from zmqchat.outbound import addresses
from zmqchat.outbound.addresses import CheckedResolver, NotPublicError
from zmqchat.outbound.http_connection import CLOSED, HttpConnection

_OTHER_FAMILY_DELAY_S = 0.3
_MAX_HEADER_BYTES = 16 * 1024
_STATUS_LINE = re.compile(rb"HTTP/1\.[01] (\d{3})\b")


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
        with _connecting_to(str(target)):
            stream = await _connect(checked)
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


@contextlib.contextmanager
def _connecting_to(name: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise OSError(f"cannot connect to {name}: {describe(error)}") from error


async def _connect(resolved: Sequence[tuple[int, Any]]) -> IOStream:
    """Return a stream to the first address that accepts, or raise the last error.

    Each address family has one attempt at a time, and the second family starts if the first is
    slow (Happy Eyeballs, RFC 6555). Tornado's `TCPClient` does the same, but leaves a stream open
    if its caller is cancelled as it connects.
    """
    untried = list(resolved)
    attempts: dict[asyncio.Future[IOStream], tuple[int, IOStream]] = {}
    last_error: BaseException = OSError("connection failed")
    try:
        while untried or attempts:
            busy = {family for family, _ in attempts.values()}
            if candidate := next((pair for pair in untried if pair[0] not in busy), None):
                untried.remove(candidate)
                family, address = candidate
                try:
                    stream = IOStream(socket.socket(family))
                except OSError as error:  # such as a host without IPv6
                    last_error = error
                    continue
                attempts[stream.connect(address)] = family, stream
            delay_s = _OTHER_FAMILY_DELAY_S if untried else None
            done, _ = await asyncio.wait(
                attempts, timeout=delay_s, return_when=asyncio.FIRST_COMPLETED
            )
            for attempt in done:
                del attempts[attempt]  # a stream that fails closes itself
                if (failure := attempt.exception()) is None:
                    return attempt.result()
                last_error = failure
        raise last_error
    finally:
        for _, stream in attempts.values():
            stream.close()


async def _open_tunnel(proxy_url: str, targets: Sequence[Address]) -> IOStream:
    """Return a tunnel (RFC 9110, section 9.3.6) to the first target that the proxy can reach."""
    url = urlsplit(proxy_url)
    proxy = Address(url.hostname or "", url.port or 80)
    authorization = "".join(
        f"{name}: {text}\r\n" for name, text in proxy_headers(proxy_url).items()
    )
    for target in targets:
        with contextlib.ExitStack() as on_failure:
            with _connecting_to(f"the proxy {proxy}"):
                stream = await _connect(await Resolver().resolve(*proxy))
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
