"""Sends HTTP requests to URLs that users have entered, with protection against SSRF.

The IP address of each connection is checked; see `addresses`. Redirects are not followed,
no cookies are kept, and neither proxy variables nor .netrc are read.

Connections are reused, and a server may close one just as a request arrives. A *repeatable* request
is then sent once more. Any other is never sent twice.
"""

import asyncio
import importlib
import os
from collections.abc import Mapping
from http.client import responses
from typing import TYPE_CHECKING, Self

from zmqchat.config import OutgoingProxy
from zmqchat.errors import StoreUnavailable
from zmqchat.outbound.addresses import NotPublicError, describe
from zmqchat.outbound.http_messages import Builder, HttpResponse, Payload, Upload
from zmqchat.outbound.results import NotSent, ObsoleteError, SendResult
from zmqchat.store.outbound.deliveries import MAX_RESPONSE_CHARS, is_accepted
from zmqchat.timeouts import scaled

if TYPE_CHECKING:
    from zmqchat.outbound.http_session import HttpSession

__all__ = ["CheckedHttpClient", "HttpFailure", "HttpResponse", "Payload", "Upload"]

CONNECT_TIMEOUT_S = scaled(5.0)
REQUEST_TIMEOUT_S = scaled(10.0)  # includes the time to connect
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
        self, url: str, body: bytes | Builder | None, headers: dict[str, str], max_bytes: int
    ) -> SendResult:
        """Like `fetch`, but return the status and the start of the response, or the failure."""
        try:
            response = await self.fetch(url, body=body, headers=headers, max_bytes=max_bytes)
        except HttpFailure as failure:
            return failure.to_result()
        status = response.status
        text = response.body.decode(errors="replace").strip() or responses.get(status, "")
        return SendResult(is_accepted(status), status, text, retry_after_s=response.retry_after_s)

    async def send(
        self, url: str, build: Builder, max_bytes: int = MAX_RESPONSE_CHARS
    ) -> SendResult:
        return await self.request(url, build, {}, max_bytes)

    async def fetch(
        self,
        url: str,
        *,
        body: bytes | Upload | Builder | None = None,
        headers: Mapping[str, str] | None = None,
        method: str = "",
        max_bytes: int = MAX_FETCHED_BYTES,
        timeout_s: float | None = None,
    ) -> HttpResponse:
        """POST a body at most once, or else GET; raise `HttpFailure` if there is no response.

        A `Builder` makes the request repeatable. It is called for each attempt, once the connection
        is open, so a text that is withdrawn while connecting is not sent. It may raise
        `ObsoleteError` or `StoreUnavailable`, which are passed on.
        """

        async def build() -> Payload:
            return await body() if callable(body) else Payload(body, dict(headers or {}), method)

        if self._session is None:  # aiohttp is slow to import
            await asyncio.to_thread(importlib.import_module, "zmqchat.outbound.http_session")
        from zmqchat.outbound.http_connector import Attempt  # noqa: PLC0415
        from zmqchat.outbound.http_session import HttpSession  # noqa: PLC0415

        self._session = session = self._session or HttpSession(
            internal=self._allows_internal, proxy=self._proxy
        )
        attempt, timeout_s = Attempt(build), timeout_s or REQUEST_TIMEOUT_S
        self._requests += 1
        try:
            async with asyncio.timeout(timeout_s):
                try:
                    return await session.exchange(url, attempt, max_bytes, CONNECT_TIMEOUT_S)
                except ConnectionError:
                    if not (attempt.is_reused and (body is None or callable(body))):
                        raise
                return await session.exchange(url, attempt, max_bytes, CONNECT_TIMEOUT_S)
        except ObsoleteError, StoreUnavailable:
            raise
        except NotPublicError as error:
            raise HttpFailure(str(error), has_left=attempt.has_left, is_not_public=True) from None
        except TimeoutError:
            text = f"timeout: no response within {timeout_s:g} s"
            raise HttpFailure(text, has_left=attempt.has_left) from None
        except Exception as error:  # noqa: BLE001 - a server may return anything
            text = describe(error)
            has_variable = os.environ.get("HTTPS_PROXY") or os.environ.get("https_proxy")
            if has_variable and not (attempt.has_left or self._proxy.url or self._allows_internal):
                text += " (HTTPS_PROXY is not used; set outgoing_proxy.url in nodes.yaml)"
            raise HttpFailure(text, has_left=attempt.has_left) from None
        finally:
            self._requests -= 1
            if self._is_closed:
                await self.close()

    async def probe(self, url: str) -> SendResult:
        """Connect and verify the certificate, without sending a request."""

        async def build() -> Payload:
            raise ObsoleteError

        try:
            return await self.send(url, build)
        except ObsoleteError:
            return SendResult(ok=True, status=None, response="connected")

    async def close(self) -> None:
        """Free the connections and the resolvers' threads, now or after the last request."""
        self._is_closed = True
        if self._session is not None and not self._requests:
            session, self._session = self._session, None
            await session.close()
