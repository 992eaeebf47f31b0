"""Makes the requests of `CheckedHttpClient` with aiohttp, which is imported only for them.

The proxy gets the IP address that was checked, so a second lookup cannot lead it elsewhere.
Internal addresses, where they are allowed, are contacted directly.
"""

import asyncio
import contextlib
import gzip
import io
import socket
import string
import zlib
from typing import Any, override
from urllib.parse import quote, urlsplit

import aiohttp
from aiohttp.abc import AbstractResolver, ResolveResult
from aiohttp.http import HttpProcessingError
from yarl import URL

from zmqchat import __version__
from zmqchat.config import OutgoingProxy
from zmqchat.config.formats import Address
from zmqchat.config.proxy import proxy_headers
from zmqchat.config.sections.outbound import PROXY_PASSWORD_VARIABLE
from zmqchat.outbound import addresses
from zmqchat.outbound.addresses import CLOSED, CheckedResolver, NotPublicError, describe
from zmqchat.outbound.http_connector import Attempt, Connector
from zmqchat.outbound.http_messages import HttpResponse
from zmqchat.outgoing_tls import get_tls_context

MAX_HEADER_BYTES = 32 * 1024  # of each of aiohttp's at most 128 headers
MAX_DISCARDED_BYTES = 64 * 1024  # of a body that is longer than wanted
DRAIN_TIMEOUT_S = 0.1  # to read those, so that the connection can be reused
_OTHER_CODINGS = ("br", "compress", "deflate", "gzip", "zstd")  # a list may contain gzip
_PROXY_HINTS = {
    403: "; if it allows hosts by name, set outgoing_proxy.send_host_names",
    407: f"; check the user in outgoing_proxy.url, and {PROXY_PASSWORD_VARIABLE}",
}


class _Guard(AbstractResolver):
    """Checks the addresses of names, and of each socket, since aiohttp resolves no literal one."""

    def __init__(self, *, internal: bool) -> None:
        self._internal = internal
        self._resolver = CheckedResolver(internal=internal)

    @override
    async def resolve(self, host: str, port: int = 0, family: int = 0) -> list[ResolveResult]:
        return [
            ResolveResult(hostname=host, host=ip, port=its_port, family=family, proto=0, flags=0)
            for _, (ip, its_port, *_) in await self._resolver.resolve(host, port)
        ]

    def create_socket(self, address: aiohttp.AddrInfoType) -> socket.socket:
        family, kind, protocol, _, (ip, *_) = address
        if not (self._internal or addresses.is_public(ip)):
            raise NotPublicError(ip)
        return socket.socket(family, kind, protocol)

    @override
    async def close(self) -> None:
        self._resolver.close()


class HttpSession:
    """The connections of one client. Clients may allow different addresses: never share it."""

    def __init__(self, *, internal: bool, proxy: OutgoingProxy) -> None:
        self._guard, self._proxy = _Guard(internal=internal), proxy
        # With a proxy, `_list_proxy_targets` checks each request, and the proxy may be internal.
        self._peers = peers = _Guard(internal=True) if proxy.url else self._guard
        self._session = aiohttp.ClientSession(
            connector=Connector(resolver=peers, socket_factory=peers.create_socket),
            cookie_jar=aiohttp.DummyCookieJar(),
            auto_decompress=False,  # aiohttp takes gzip data that is cut off for complete
            max_field_size=MAX_HEADER_BYTES,
            headers={"User-Agent": f"zmqchat/{__version__}", "Accept-Encoding": "gzip"},
        )

    async def exchange(
        self, url_text: str, attempt: Attempt, max_bytes: int, connect_s: float
    ) -> HttpResponse:
        """Send a request at most once; raise `OSError` if there is no valid response."""
        url, target, headers = _parse_url(url_text)
        options: dict[str, Any] = {"headers": headers, "data": attempt, "allow_redirects": False}
        options["timeout"] = aiohttp.ClientTimeout(connect=connect_s, ceil_threshold=connect_s + 1)
        if url.scheme == "https":
            options |= {"ssl": await get_tls_context(), "server_hostname": target.host.rstrip(".")}
        proxy = None
        if self._proxy.url and (hosts := await self._list_proxy_targets(target)):
            proxy = URL(self._proxy.url).origin()
            options |= {"proxy": proxy, "proxy_headers": proxy_headers(self._proxy.url)}
        while True:
            url = url.with_host(hosts.pop(0)) if proxy else url
            try:
                # aiohttp repeats no POST. `Connector` sets the real method.
                async with self._session.post(url, **options) as response:
                    return await _read(response, attempt, max_bytes)
            except (aiohttp.ClientError, HttpProcessingError, ValueError) as error:
                status = error.status if isinstance(error, aiohttp.ClientHttpProxyError) else 0
                if not (status >= 500 and hosts):  # else the proxy may reach another address
                    raise _translate(error, target, proxy, url, attempt) from None

    async def _list_proxy_targets(self, target: Address) -> list[str]:
        """Return the hosts to ask the proxy for, or none to connect directly."""
        try:
            found = [result["host"] for result in await self._guard.resolve(*target)]
        except OSError as error:
            if isinstance(error, NotPublicError) or not self._proxy.send_host_names:
                raise
            found = []  # only the proxy can resolve the name
        if not all(map(addresses.is_public, found)):
            return []
        return [target.host] if self._proxy.send_host_names else found

    async def close(self) -> None:
        await asyncio.gather(self._session.close(), self._guard.close(), self._peers.close())


def _parse_url(text: str) -> tuple[URL, Address, dict[str, str]]:
    """Keep the path's escapes as they are, because it may be signed."""
    try:
        parts, origin = urlsplit(text), URL(text).origin()
        if origin.scheme not in ("http", "https") or not origin.raw_host:
            raise ValueError  # noqa: TRY301
    except ValueError:
        raise OSError("the URL must start with http:// or https://, and a valid host") from None
    headers = {"Host": origin.host_port_subcomponent or ""}
    if parts.username is not None:
        headers["Authorization"] = aiohttp.encode_basic_auth(parts.username, parts.password or "")
    path = quote(parts.path + (parts.query and f"?{parts.query}"), string.punctuation)
    return URL(f"{origin}{path}", encoded=True), Address(origin.raw_host, origin.port or 0), headers


async def _read(response: aiohttp.ClientResponse, attempt: Attempt, max_bytes: int) -> HttpResponse:
    """Read the start of the body. Without ``max_bytes``, the status is enough."""
    headers = {
        name.lower().decode("latin-1"): value.strip().decode(errors="replace")
        for name, value in response.raw_headers
    }
    coding, body = headers.get("content-encoding", "").lower(), b""
    is_gzip = coding in ("gzip", "x-gzip")
    if max_bytes:
        if not is_gzip and any(name in coding for name in _OTHER_CODINGS):
            raise OSError("the response has a Content-Encoding that was not asked for")
        # Compression can add a few bytes.
        limit = max_bytes + (max_bytes // 100 + MAX_DISCARDED_BYTES if is_gzip else 1)
        try:
            body = await response.content.readexactly(limit)
        except asyncio.IncompleteReadError as end:
            body, closed = end.partial, attempt.closed
            has_length = "content-length" in headers or "transfer-encoding" in headers
            # A server resets the connection if it has left a request's body unread. A GET has none.
            if response.method == "GET" and not has_length and closed and closed.done():
                closed.result()
        if is_gzip:
            body = await asyncio.to_thread(_gunzip, body, max_bytes + 1)
    if not response.content.is_eof():
        with contextlib.suppress(EOFError, OSError, aiohttp.ClientError, HttpProcessingError):
            async with asyncio.timeout(DRAIN_TIMEOUT_S):
                await response.content.readexactly(MAX_DISCARDED_BYTES)
    return HttpResponse(response.status, headers, body[:max_bytes], len(body) > max_bytes)


def _gunzip(data: bytes, max_bytes: int) -> bytes:
    try:
        with gzip.open(io.BytesIO(data)) as file:
            return file.read(max_bytes)
    except OSError, EOFError, zlib.error:
        raise OSError("malformed HTTP response: invalid or incomplete gzip data") from None


def _translate(
    error: Exception, target: Address, proxy: URL | None, url: URL, attempt: Attempt
) -> OSError:
    """Name the cause. aiohttp's own texts may contain the URL or a header, which may be secret."""
    peer = f"the proxy {Address(proxy.raw_host or '', proxy.port or 0)}" if proxy else target
    match error:
        case aiohttp.ClientHttpProxyError(status=status):
            text = f"{peer} refused to connect to {url.host_subcomponent}:{url.port}"
            text += f" with status {status}{_PROXY_HINTS.get(status, '')}"
        case aiohttp.ConnectionTimeoutError():
            text = f"timeout while connecting to {target}"
        case aiohttp.ClientSSLError():
            text = f"TLS handshake with {target} failed: {describe(error.__cause__ or error)}"
        case aiohttp.ClientConnectorError(os_error=cause):
            is_named = isinstance(error, aiohttp.ClientConnectorDNSError) and not proxy
            if is_named or isinstance(cause, NotPublicError):
                return cause
            text = f"cannot connect to {peer}: {describe(cause)}"
        case ValueError():
            text = "the URL's host or a request header is invalid"
        case _ if proxy and not attempt.has_left:
            text = f"{peer} sent no HTTP response"
        case aiohttp.ClientConnectionError() | aiohttp.ClientPayloadError():
            number = getattr(error.__cause__, "errno", None) or getattr(error, "errno", None)
            return ConnectionError("the connection was reset" if number else CLOSED)
        case _:
            text = "malformed HTTP response"
    return OSError(text)
