"""Writes one HTTP/1.1 request to an open connection, and reads its response."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import string
from typing import NamedTuple
from urllib.parse import quote, urlsplit

from tornado.iostream import IOStream, StreamClosedError

from zmqchat import __version__
from zmqchat.outbound.http_response import HttpResponse, ResponseParser

DRAIN_TIMEOUT_S = 0.1  # to read the unwanted rest of a body, so that its connection can be reused
_READ_BYTES = 64 * 1024
_FIXED_HEADERS = {"User-Agent": f"zmqchat/{__version__}", "Accept-Encoding": "gzip"}


class Payload(NamedTuple):
    """The content of a POST request, or of a GET request if ``body`` is None."""

    body: bytes | None
    headers: dict[str, str]


async def exchange(stream: IOStream, url: str, payload: Payload, max_bytes: int) -> HttpResponse:
    """Raise `OSError` if there is no valid response. The caller must set a time limit.

    After a response, the connection stays open only if it can carry another request.
    """
    stream.write(_encode_request(url, payload))  # not awaited: a refusal may come before its end
    parser = ResponseParser(max_bytes)
    try:
        while not (parser.is_finished or parser.is_truncated):
            parser.feed(await stream.read_bytes(_READ_BYTES, partial=True))
    except StreamClosedError:
        if not parser.ends_with_connection:
            raise
    if not parser.is_finished:
        await _drain(stream, parser)
    if not parser.is_reusable or stream.writing():
        stream.close()
    return parser.take_response()


async def _drain(stream: IOStream, parser: ResponseParser) -> None:
    with contextlib.suppress(OSError):  # includes the timeout
        async with asyncio.timeout(DRAIN_TIMEOUT_S):
            while not parser.is_finished:
                parser.feed(await stream.read_bytes(_READ_BYTES, partial=True))


def _encode_request(url: str, payload: Payload) -> bytes:
    parts = urlsplit(url)
    headers = {"Host": parts.netloc.rpartition("@")[2], **_FIXED_HEADERS}
    if payload.body is not None:
        headers["Content-Length"] = str(len(payload.body))
        headers["Content-Type"] = "application/x-www-form-urlencoded"
    headers |= {name.title(): value for name, value in payload.headers.items()}
    if parts.username is not None:
        credentials = f"{parts.username}:{parts.password or ''}".encode()
        headers["Authorization"] = f"Basic {base64.b64encode(credentials).decode()}"
    path = quote((parts.path or "/") + (parts.query and f"?{parts.query}"), string.punctuation)
    method = "GET" if payload.body is None else "POST"
    lines = [f"{method} {path} HTTP/1.1", *map(": ".join, headers.items())]
    with contextlib.suppress(UnicodeEncodeError):  # its text would quote the header
        if "".join(lines).isprintable():
            return "\r\n".join([*lines, "", ""]).encode("latin-1") + (payload.body or b"")
    raise OSError("a request header has an invalid character")
