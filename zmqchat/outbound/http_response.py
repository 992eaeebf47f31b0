"""Parses an HTTP/1.1 response, and keeps a limited part of its body.

This uses httptools, because Tornado's parser costs as much as storing and delivering a message.
"""

from __future__ import annotations

import time
import zlib
from email.utils import parsedate_to_datetime
from typing import NamedTuple

import httptools

MAX_HEADER_BYTES = 64 * 1024
MAX_DISCARDED_BYTES = 64 * 1024  # of a body that is longer than wanted
_MAX_BYTES_PER_BODY_BYTE = 8  # a chunk of one byte takes six
_MIN_FINAL_STATUS = 200
_GZIP = 16 + zlib.MAX_WBITS
_GZIP_START = b"\x1f"
_MALFORMED = "malformed HTTP response"


class HttpResponse(NamedTuple):
    """A response with any status."""

    status: int
    headers: dict[str, str]  # with names in lower case
    body: bytes
    is_truncated: bool  # the rest of the body was discarded

    @property
    def retry_after_s(self) -> int | None:
        if "retry-after" not in self.headers:
            return None
        return parse_retry_after(self.headers["retry-after"], time.time())


class ResponseParser:
    """Parses one response, after any interim ones. The ``on_`` methods are for httptools."""

    def __init__(self, max_bytes: int) -> None:
        self.is_finished = False  # no more data is needed
        self.is_reusable = False  # the connection can carry another request
        self._max_bytes = max_bytes
        self._received_bytes = self._body_bytes = 0
        self._status = 0  # set once the final headers are complete
        self._headers: dict[str, str] = {}
        self._body = bytearray()
        self._gzip: zlib._Decompress | None = None
        self._parser = httptools.HttpResponseParser(self)
        # RFC 9112 lets clients accept folded headers, and lines that end without CR.
        self._parser.set_dangerous_leniencies(
            lenient_headers=True, lenient_optional_cr_before_lf=True
        )

    @property
    def is_truncated(self) -> bool:
        return self._body_bytes > self._max_bytes

    @property
    def ends_with_connection(self) -> bool:
        """Whether a body without a stated length has begun."""
        has_length = "content-length" in self._headers or "transfer-encoding" in self._headers
        return bool(self._status) and not has_length

    def feed(self, data: bytes) -> None:
        """Parse more data; raise `OSError` if it is invalid and was needed."""
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserError, httptools.HttpParserUpgrade:
            self._status = self._status or self._parser.get_status_code()
            is_status_enough = not self._max_bytes and self._status >= _MIN_FINAL_STATUS
            if not (self.is_finished or is_status_enough):
                raise OSError(_MALFORMED) from None
            self.is_finished, self.is_reusable = True, False
        self._received_bytes += len(data)
        if self._received_bytes > MAX_HEADER_BYTES + _MAX_BYTES_PER_BODY_BYTE * self._body_bytes:
            raise OSError(_MALFORMED)

    def take_response(self) -> HttpResponse:
        del self._parser  # it refers to this object, which would delay freeing the body
        return HttpResponse(self._status, self._headers, bytes(self._body), self.is_truncated)

    def on_message_begin(self) -> None:
        if self.is_finished:
            raise ValueError("a second response")
        self._headers.clear()  # those of an interim response

    def on_header(self, name: bytes, value: bytes) -> None:
        if not self._status:
            self._headers[name.lower().decode("latin-1")] = value.strip().decode("latin-1")

    def on_headers_complete(self) -> None:
        if (status := self._parser.get_status_code()) >= _MIN_FINAL_STATUS:
            self._status = status
            if self._max_bytes and self._headers.get("content-encoding", "").lower() == "gzip":
                self._gzip = zlib.decompressobj(_GZIP)

    def on_body(self, data: bytes) -> None:
        while data and self._gzip is not None and not self.is_truncated:
            if self._gzip.eof:
                if not data.startswith(_GZIP_START):  # padding, not another member
                    return
                self._gzip = zlib.decompressobj(_GZIP)
            self._add(self._gzip.decompress(data, self._max_bytes - self._body_bytes + 1))
            data = self._gzip.unused_data
        self._add(data)

    def _add(self, data: bytes) -> None:
        self._body += data[: self._max_bytes - len(self._body)]
        self._body_bytes += len(data)
        self.is_finished = self._body_bytes > self._max_bytes + MAX_DISCARDED_BYTES

    def on_message_complete(self) -> None:
        if self._gzip is not None and self._body and not (self._gzip.eof or self.is_truncated):
            raise ValueError("incomplete compressed data")
        if self._status and not self.is_finished:
            self.is_finished, self.is_reusable = True, self._parser.should_keep_alive()


def parse_retry_after(header: str, now_s: float) -> int | None:
    """Return the delay in seconds that a Retry-After header asks for.

    >>> [parse_retry_after(h, 0) for h in ("30", "Thu, 01 Jan 1970 00:02:00 GMT", "soon", "")]
    [30, 120, None, None]
    """
    try:
        if header.isdecimal():
            return int(header)
        return max(0, round(parsedate_to_datetime(header).timestamp() - now_s))
    except ValueError, OverflowError:
        return None
