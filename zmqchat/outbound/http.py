"""Sends HTTP requests to URLs that users have entered, with protection against SSRF.

The IP address of each connection is checked; see `addresses`. Redirects are not followed.
"""

from __future__ import annotations

import contextlib
import time
from email.utils import parsedate_to_datetime
from http.client import responses
from urllib.parse import urlsplit

from tornado.httpclient import HTTPRequest, HTTPResponse
from tornado.simple_httpclient import SimpleAsyncHTTPClient

from zmqchat import __version__
from zmqchat.outbound.addresses import CheckedResolver, NotPublicError
from zmqchat.outbound.sender import NotSent, SendResult
from zmqchat.store.deliveries import MAX_RESPONSE_CHARS, is_accepted

CONNECT_TIMEOUT_S = 5.0
REQUEST_TIMEOUT_S = 10.0  # includes the time to connect
MAX_RESOLVERS = 64  # each has a thread


class CheckedHttpClient:
    """Connects to any public host; ``internal`` also allows this machine and private networks."""

    def __init__(self, *, internal: bool) -> None:
        self._allows_internal = internal
        self._resolvers: dict[tuple[str, str], CheckedResolver] = {}  # least recently used first

    async def post(
        self,
        url: str,
        body: bytes,
        headers: dict[str, str],
        max_response_bytes: int = MAX_RESPONSE_CHARS,
    ) -> SendResult:
        return await self.request(url, body, headers, max_response_bytes)

    async def request(
        self, url: str, body: bytes | None, headers: dict[str, str], max_response_bytes: int
    ) -> SendResult:
        """Return the status and the start of the response. Errors are returned, not raised."""
        excerpt = bytearray()

        def on_chunk(chunk: bytes) -> None:
            excerpt.extend(chunk[: max_response_bytes - len(excerpt)])

        request = HTTPRequest(
            url,
            method="GET" if body is None else "POST",
            headers=headers,
            body=body,
            user_agent=f"zmqchat/{__version__}",
            follow_redirects=False,
            connect_timeout=CONNECT_TIMEOUT_S,
            request_timeout=REQUEST_TIMEOUT_S,
            streaming_callback=on_chunk,
        )
        try:
            response = await self._fetch(request)
        except NotPublicError as error:
            return SendResult.not_sent(NotSent.NOT_PUBLIC, str(error))
        except Exception as error:  # noqa: BLE001 - a server may return anything
            return SendResult(ok=False, status=None, response=str(error) or type(error).__name__)
        text = excerpt.decode(errors="replace").strip() or responses.get(response.code, "")
        delay_s = parse_retry_after(response.headers.get("Retry-After", ""), time.time())
        return SendResult(is_accepted(response.code), response.code, text, retry_after_s=delay_s)

    async def _fetch(self, request: HTTPRequest) -> HTTPResponse:
        client = SimpleAsyncHTTPClient(
            force_instance=True, resolver=self._get_resolver(request.url)
        )
        with contextlib.closing(client):
            return await client.fetch(request, raise_error=False)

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
        """Free the resolvers' threads; requests in progress continue."""
        for resolver in self._resolvers.values():
            resolver.close()
        self._resolvers.clear()


def parse_retry_after(header: str, now_s: float) -> int | None:
    """Return the delay in seconds that a Retry-After header asks for.

    >>> [parse_retry_after(h, 0) for h in ("30", "Thu, 01 Jan 1970 00:02:00 GMT", "soon", "")]
    [30, 120, None, None]
    """
    try:
        if header.isdecimal():
            return int(header)
        return max(0, round(parsedate_to_datetime(header).timestamp() - now_s))
    except (ValueError, OverflowError):
        return None
