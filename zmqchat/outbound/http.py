"""Sends HTTP requests to URLs that users have entered, with protection against SSRF.

The IP address of each connection is checked; see `addresses`. Redirects are not followed.

Connections are reused, and a server may close one just as a request arrives. A *repeatable* request
is then sent again on a new connection. Any other is never sent twice, so it avoids connections that
have been idle for long enough to time out.
"""

from __future__ import annotations

import asyncio
import os
import ssl
from collections.abc import Awaitable, Callable, Mapping
from http.client import responses
from typing import Self
from urllib.parse import urlsplit

from zmqchat.config import OutgoingProxy
from zmqchat.config.formats import Address
from zmqchat.errors import StoreUnavailable
from zmqchat.outbound.addresses import CheckedResolver, NotPublicError
from zmqchat.outbound.connections import describe, open_connection
from zmqchat.outbound.http_connection import HttpConnection
from zmqchat.outbound.http_request import Payload, encode_request
from zmqchat.outbound.http_response import HttpResponse
from zmqchat.outbound.pool import MAX_IDLE_S, ConnectionPool
from zmqchat.outbound.results import NotSent, ObsoleteError, SendResult
from zmqchat.outgoing_tls import get_tls_context
from zmqchat.store.outbound.deliveries import MAX_RESPONSE_CHARS, is_accepted
from zmqchat.timeouts import scaled

__all__ = ["CheckedHttpClient", "HttpFailure", "HttpResponse", "Payload"]

CONNECT_TIMEOUT_S = scaled(5.0)
REQUEST_TIMEOUT_S = scaled(10.0)  # includes the time to connect
UNREPEATABLE_MAX_IDLE_S = 0.5
MAX_RESOLVERS = 64  # each has a thread
MAX_FETCHED_BYTES = 4 * 1024 * 1024
NO_PROXY = OutgoingProxy()


class HttpFailure(Exception):  # noqa: N818
    """A request got no response. The text never contains the URL's path, which may be secret."""

    def __init__(self, text: str, *, has_left: bool, is_not_public: bool = False) -> None:
        super().__init__(text)
        self.has_left = has_left  # then the server may have acted on it
        self.is_not_public = is_not_public

    def to_result(self) -> SendResult:
        if self.is_not_public:
            return SendResult.not_sent(NotSent.NOT_PUBLIC, str(self))
        return SendResult(ok=False, status=None, response=str(self), unreachable=not self.has_left)


class CheckedHttpClient:
    """Connects to any public host; ``internal`` also allows this machine and private networks."""

    def __init__(self, *, internal: bool, proxy: OutgoingProxy = NO_PROXY) -> None:
        self._allows_internal = internal
        self._proxy = proxy
        self._pool = ConnectionPool()
        self._resolvers: dict[tuple[str, str], CheckedResolver] = {}  # least recently used first

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    async def request(
        self, url: str, body: bytes | None, headers: dict[str, str], max_response_bytes: int
    ) -> SendResult:
        """Return the status and the start of the response. Errors are returned, not raised."""

        async def build() -> Payload:
            return Payload(body, headers)

        return await self.send(url, build, max_response_bytes, is_repeatable=body is None)

    async def send(
        self,
        url: str,
        build: Callable[[], Awaitable[Payload]],
        max_response_bytes: int = MAX_RESPONSE_CHARS,
        *,
        is_repeatable: bool = True,
    ) -> SendResult:
        """Like `request`, but call ``build`` for each attempt, once its connection is open.

        A text that is withdrawn while connecting is therefore not sent. ``build`` may raise
        `ObsoleteError` or `StoreUnavailable`, which are passed on.
        """
        try:
            response = await self._exchange(
                url, build, max_response_bytes, REQUEST_TIMEOUT_S, is_repeatable=is_repeatable
            )
        except HttpFailure as failure:
            return failure.to_result()
        status = response.status
        text = response.body.decode(errors="replace").strip() or responses.get(status, "")
        return SendResult(is_accepted(status), status, text, retry_after_s=response.retry_after_s)

    async def fetch(
        self,
        url: str,
        *,
        body: bytes | None = None,
        headers: Mapping[str, str] | None = None,
        method: str = "",
        max_bytes: int = MAX_FETCHED_BYTES,
        timeout_s: float | None = None,
    ) -> HttpResponse:
        """POST a body at most once, or else GET; raise `HttpFailure` if there is no response."""

        async def build() -> Payload:
            return Payload(body, dict(headers or {}), method)

        return await self._exchange(
            url, build, max_bytes, timeout_s or REQUEST_TIMEOUT_S, is_repeatable=body is None
        )

    async def _exchange(
        self,
        url: str,
        build: Callable[[], Awaitable[Payload]],
        max_bytes: int,
        timeout_s: float,
        *,
        is_repeatable: bool,
    ) -> HttpResponse:
        has_left = False

        async def attempt(connection: HttpConnection) -> HttpResponse:
            nonlocal has_left
            has_left = True
            try:
                response = await connection.exchange(encode_request(url, await build()), max_bytes)
            except BaseException:
                connection.close()
                raise
            self._pool.release(origin, connection)
            return response

        max_idle_s = MAX_IDLE_S if is_repeatable else UNREPEATABLE_MAX_IDLE_S
        try:
            origin = urlsplit(url)[:2]
            async with asyncio.timeout(timeout_s):
                if reused := self._pool.take(origin, max_idle_s):
                    try:
                        return await attempt(reused)
                    except ConnectionError, ssl.SSLError:
                        if not is_repeatable:
                            raise
                with self._pool.making_room(origin):
                    return await attempt(await self._connect(url))
        except ObsoleteError, StoreUnavailable:
            raise
        except TimeoutError:
            text = f"timeout: no response within {timeout_s:g} s"
            raise HttpFailure(text, has_left=has_left) from None
        except Exception as error:  # noqa: BLE001 - a server may return anything
            raise self._to_failure(error, is_connected=has_left) from None

    async def probe(self, url: str) -> SendResult:
        """Connect and verify the certificate, without sending a request."""
        try:
            (await self._connect(url)).close()
        except OSError as error:
            return self._to_failure(error, is_connected=False).to_result()
        return SendResult(ok=True, status=None, response="connected")

    async def _connect(self, url: str) -> HttpConnection:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise OSError("the URL must start with http:// or https://, and a host")
        tls = await get_tls_context() if parts.scheme == "https" else None
        target = Address(parts.hostname, parts.port or (80 if tls is None else 443))
        try:
            async with asyncio.timeout(CONNECT_TIMEOUT_S):
                return await open_connection(target, self._get_resolver(url), self._proxy, tls)
        except TimeoutError:
            raise OSError(f"timeout while connecting to {target}") from None

    def _to_failure(self, error: Exception, *, is_connected: bool) -> HttpFailure:
        if isinstance(error, NotPublicError):
            return HttpFailure(str(error), has_left=False, is_not_public=True)
        text = describe(error)
        has_variable = os.environ.get("HTTPS_PROXY") or os.environ.get("https_proxy")
        if has_variable and not (is_connected or self._proxy.url or self._allows_internal):
            text += " (HTTPS_PROXY is not used; set outgoing_proxy.url in nodes.yaml)"
        return HttpFailure(text, has_left=is_connected)

    def _get_resolver(self, url: str) -> CheckedResolver:
        origin = urlsplit(url)[:2]
        resolver = self._resolvers.pop(origin, None) or CheckedResolver(
            internal=self._allows_internal
        )
        self._resolvers[origin] = resolver
        if len(self._resolvers) > MAX_RESOLVERS:
            self._resolvers.pop(next(iter(self._resolvers))).close()
        return resolver

    def close(self) -> None:
        """Free the connections and the resolvers' threads; requests in progress continue."""
        self._pool.close()
        for resolver in self._resolvers.values():
            resolver.close()
        self._resolvers.clear()
