"""Gzip compression of responses."""

from __future__ import annotations

import asyncio
import functools
import gzip

from tornado.httputil import (
    HTTPHeaders,
    HTTPServerRequest,
)
from tornado.web import GZipContentEncoding

MIN_THREADED_BYTES = 16 * 1024  # compressing more takes over half a millisecond
PAGE_TYPES = frozenset({"text/html", "text/javascript", "text/css", "image/svg+xml"})


class Compression(GZipContentEncoding):
    """Compresses responses, except streamed ones, which are files of any size.

    Pages and their files are compressed once and cached; long responses are compressed before.
    """

    MIN_LENGTH = 200  # most files of the pages are small
    GZIP_LEVEL = 1  # for long texts nearly as good as 6, in half the time

    def transform_first_chunk(
        self, status_code: int, headers: HTTPHeaders, chunk: bytes, finishing: bool
    ) -> tuple[int, HTTPHeaders, bytes]:
        """Compress page files here; Tornado skips responses that have a Content-Encoding."""
        self._gzipping &= finishing
        kind = headers.get("Content-Type", "").partition(";")[0]
        if self._gzipping and kind in PAGE_TYPES and len(chunk) >= self.MIN_LENGTH:
            chunk = compressed(chunk)
            headers["Content-Encoding"] = "gzip"
            headers["Content-Length"] = str(len(chunk))
        return super().transform_first_chunk(status_code, headers, chunk, finishing)


@functools.lru_cache(maxsize=256)  # more than there are files and rendered pages
def compressed(text: bytes) -> bytes:
    return gzip.compress(text, mtime=0)


async def compress_in_thread(text: bytes, request: HTTPServerRequest) -> bytes | None:
    """Compress a long response in another thread; return None if it must be sent uncompressed."""
    if len(text) < MIN_THREADED_BYTES or "gzip" not in request.headers.get("Accept-Encoding", ""):
        return None
    return await asyncio.to_thread(gzip.compress, text, Compression.GZIP_LEVEL, mtime=0)
