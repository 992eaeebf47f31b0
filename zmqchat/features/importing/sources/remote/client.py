"""Reads JSON and attachments from a help desk. Only API requests carry the token."""

import re
from collections.abc import Mapping
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import urlencode, urljoin, urlsplit

import msgspec

from zmqchat.config import OutgoingProxy
from zmqchat.features.importing.format.errors import BadImport, FileUnavailable
from zmqchat.features.importing.sources.remote.transport import RetryingTransport, is_temporary
from zmqchat.features.importing.sources.request import MAX_TOKEN_CHARS
from zmqchat.outbound.http import HttpFailure, HttpResponse

MAX_RESPONSE_BYTES = 64 * 1024 * 1024
MAX_REDIRECTS = 5
_REDIRECTS = (301, 302, 303, 307, 308)
_LATER = "run the import again later, and it continues"
_ADVICE = {
    **dict.fromkeys(_REDIRECTS, "the address redirects; enter the final address"),
    401: "the access token was rejected, or lacks a permission",
    403: "the access token lacks a permission",
    404: "not found; check the address",
    429: f"the rate limit is still exceeded; {_LATER}",
}


class RemoteError(BadImport):
    """A response that cannot be used."""

    def __init__(self, cause: str, service: str, path: str, status: int) -> None:
        super().__init__(cause, file=service, record=f"GET {path}")
        self.status = status
        self.is_missing = status in (HTTPStatus.NOT_FOUND, HTTPStatus.GONE)
        self.is_denied = status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN)
        # Unlike an outage, these may concern a single record, and forever.
        self.is_broken = status in (HTTPStatus.OK, HTTPStatus.INTERNAL_SERVER_ERROR)


def parse_token(token: str) -> str:
    if not re.fullmatch(rf"[!-~]{{1,{MAX_TOKEN_CHARS}}}", token := token.strip()):
        raise BadImport(
            f"expected an access token of 1 to {MAX_TOKEN_CHARS} ASCII characters without spaces"
        )
    return token


def parse_origin(url: str) -> str | None:
    """Return the scheme, host and port of a valid HTTP URL that has no password.

    >>> parse_origin("https://Desk.example:443/app"), parse_origin("https://a:b@desk.example")
    ('https://desk.example', None)
    """
    with suppress(ValueError):
        parts = urlsplit(url)
        default_port = {"http": 80, "https": 443}.get(parts.scheme)
        is_plain = not re.search(r"[\s@\\]", parts.netloc)
        if default_port and parts.hostname and parts.port != 0 and is_plain:
            return f"{parts.scheme}://{parts.netloc.lower().removesuffix(f':{default_port}')}"
    return None


class RemoteClient:
    """``allow_internal`` applies only to the service's own address and to its redirects."""

    def __init__(
        self,
        service: str,
        url: str,
        headers: Mapping[str, str],
        *,
        allow_internal: bool,
        proxy: OutgoingProxy,
    ) -> None:
        origin = parse_origin(url.strip() if "://" in url else f"https://{url.strip()}")
        if origin is None or not (allow_internal or origin.startswith("https:")):
            expected = "expected an address that starts with https:// and has no password"
            raise BadImport(f"{expected}; http:// needs --allow-internal", file=service)
        self.service, self.origin = service, origin
        self.transport = RetryingTransport(proxy)
        self._headers = {"Accept": "application/json", **headers}
        self._allows_internal = allow_internal
        self._has_responded = False  # until then, a wrong address fails at once

    def get[T](
        self,
        path: str,
        shape: type[T],
        query: Mapping[str, str | int] | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> T:
        """Errors never quote the response, which may contain personal data or the token."""
        response = self._request(f"{path}?{urlencode(query)}" if query else path, headers or {})
        status = response.status
        if status != HTTPStatus.OK:
            default = _LATER if is_temporary(status) else "the request was rejected"
            cause = f"HTTP {status}: {_ADVICE.get(status, default)}"
        elif response.is_truncated:
            cause = f"the response exceeds {MAX_RESPONSE_BYTES} bytes"
        else:
            try:
                return msgspec.json.decode(response.body, type=shape, strict=False)
            except msgspec.ValidationError as error:
                cause = f"unexpected response: {error}"
            except msgspec.DecodeError, UnicodeError, RecursionError:
                cause = "the response is not JSON; check the address"
        raise RemoteError(cause, self.service, path, status)

    def download(self, url: str, max_bytes: int, *, is_own: bool) -> bytes:
        """Return at most ``max_bytes``.

        An outage of the service's own storage ends the import, since a placeholder is permanent.
        """
        try:
            response = self._follow(url, max_bytes, retry=is_own)
        except HttpFailure as failure:
            cause, is_outage = str(failure), not failure.is_not_public
        else:
            if (status := response.status) == HTTPStatus.OK:
                return response.body
            cause = f"HTTP {status}"
            is_outage = is_temporary(status) and status != HTTPStatus.INTERNAL_SERVER_ERROR
        if is_own and is_outage:
            raise BadImport(f"cannot download an attachment: {cause}; {_LATER}", file=self.service)
        raise FileUnavailable(cause)

    def _request(self, target: str, headers: Mapping[str, str]) -> HttpResponse:
        try:
            response = self.transport.get(
                self.origin + target,
                {**self._headers, **headers},
                MAX_RESPONSE_BYTES,
                internal=self._allows_internal,
                retry=self._has_responded,
            )
        except HttpFailure as failure:
            advice = _LATER if self._has_responded else "check the address"
            if failure.is_not_public:
                advice = "for an internal server, use the command with --allow-internal"
            raise BadImport(f"{failure}; {advice}", file=self.service) from None
        was_first, self._has_responded = not self._has_responded, True
        if was_first and is_temporary(response.status):
            return self._request(target, headers)
        return response

    def _follow(self, url: str, max_bytes: int, *, retry: bool) -> HttpResponse:
        internal = self._allows_internal
        previous = url
        for _ in range(MAX_REDIRECTS + 1):
            if parse_origin(url) is None:
                break
            internal &= parse_origin(previous) == self.origin
            response = self.transport.get(url, {}, max_bytes, internal=internal, retry=retry)
            if response.status not in _REDIRECTS:
                return response
            try:
                previous, url = url, urljoin(url, response.headers["location"])
            except KeyError, ValueError:
                break
        raise FileUnavailable("invalid address, or too many redirects")
