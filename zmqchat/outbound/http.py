"""Sends HTTP requests to URLs that users have entered, with protection against SSRF.

The IP address of each connection is checked; see `addresses`. Redirects are not followed,
no cookies are kept, and neither proxy variables nor .netrc are read.

Connections are reused, and a server may close one just as a request arrives. A *repeatable* request
is then sent again on a new connection. Any other is never sent twice, so it avoids connections that
have been idle for long enough to time out.
"""

from __future__ import annotations

import asyncio
import importlib
import math
import os
from collections.abc import Awaitable, Callable, Mapping
from http.client import responses
from typing import TYPE_CHECKING, Self

from zmqchat.config import OutgoingProxy
from zmqchat.errors import StoreUnavailable
from zmqchat.outbound.addresses import NotPublicError, describe
from zmqchat.outbound.http_messages import HttpResponse, Payload, Upload
from zmqchat.outbound.results import NotSent, ObsoleteError, SendResult
from zmqchat.store.outbound.deliveries import MAX_RESPONSE_CHARS, is_accepted
from zmqchat.timeouts import scaled

if TYPE_CHECKING:
    from zmqchat.outbound.http_session import HttpSession

__all__ = ["CheckedHttpClient", "HttpFailure", "HttpResponse", "Payload", "Upload"]

CONNECT_TIMEOUT_S = scaled(5.0)
REQUEST_TIMEOUT_S = scaled(10.0)  # includes the time to connect
UNREPEATABLE_MAX_IDLE_S = 0.5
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
        self._session: HttpSession | None = None
        self._requests = 0  # in progress
        self._is_closed = False

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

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
        body: bytes | Upload | None = None,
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
        if self._session is None:  # aiohttp is slow to import
            await asyncio.to_thread(importlib.import_module, "zmqchat.outbound.http_session")
        from zmqchat.outbound.http_connector import Attempt  # noqa: PLC0415
        from zmqchat.outbound.http_session import HttpSession  # noqa: PLC0415

        self._session = session = self._session or HttpSession(
            internal=self._allows_internal, proxy=self._proxy
        )
        first = Attempt(build, math.inf if is_repeatable else UNREPEATABLE_MAX_IDLE_S)
        self._requests += 1
        try:
            async with asyncio.timeout(timeout_s):
                try:
                    return await session.exchange(url, first, max_bytes, CONNECT_TIMEOUT_S)
                except ConnectionError:
                    if not (is_repeatable and first.is_reused):
                        raise
                return await session.exchange(url, Attempt(build, 0), max_bytes, CONNECT_TIMEOUT_S)
        except ObsoleteError, StoreUnavailable:
            raise
        except TimeoutError:
            text = f"timeout: no response within {timeout_s:g} s"
            raise HttpFailure(text, has_left=first.has_left) from None
        except Exception as error:  # noqa: BLE001 - a server may return anything
            raise self._to_failure(error, is_connected=first.has_left) from None
        finally:
            self._requests -= 1
            if self._is_closed:
                await self.close()

    async def probe(self, url: str) -> SendResult:
        """Connect and verify the certificate, without sending a request."""

        async def build() -> Payload:
            raise ObsoleteError

        try:
            return await self.send(url, build, is_repeatable=False)
        except ObsoleteError:
            return SendResult(ok=True, status=None, response="connected")

    def _to_failure(self, error: Exception, *, is_connected: bool) -> HttpFailure:
        if isinstance(error, NotPublicError):
            return HttpFailure(str(error), has_left=False, is_not_public=True)
        text = describe(error)
        has_variable = os.environ.get("HTTPS_PROXY") or os.environ.get("https_proxy")
        if has_variable and not (is_connected or self._proxy.url or self._allows_internal):
            text += " (HTTPS_PROXY is not used; set outgoing_proxy.url in nodes.yaml)"
        return HttpFailure(text, has_left=is_connected)

    async def close(self) -> None:
        """Free the connections and the resolvers' threads, now or after the last request."""
        self._is_closed = True
        if self._session is not None and not self._requests:
            session, self._session = self._session, None
            await session.close()
