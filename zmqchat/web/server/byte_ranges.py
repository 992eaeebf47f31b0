"""The Range and If-Range headers of RFC 9110, sections 14 and 13.1.5."""

import re

from tornado.httputil import HTTPServerRequest

_SINGLE_RANGE = re.compile(r"bytes=[ \t,]*([0-9]*)-([0-9]*)[ \t,]*", re.IGNORECASE)
_MAX_HEADER_CHARS = 100  # bounds the cost of parsing the numbers


def requested_range(request: HTTPServerRequest, size: int, etag: str) -> range | None:
    """Return the offsets that a request asks for, or None to send all ``size`` bytes.

    The range is empty if it cannot be satisfied. As the RFC allows, a header with several ranges,
    or an invalid one, is ignored.
    """
    header = request.headers.get("Range", "")
    is_current = request.headers.get("If-Range", etag) == etag
    if request.method != "GET" or not is_current or len(header) > _MAX_HEADER_CHARS:
        return None
    if (match := _SINGLE_RANGE.fullmatch(header)) is None:
        return None
    first, last = match.groups()
    if not first:
        return range(max(size - int(last), 0), size) if last else None
    if not last:
        return range(int(first), size)
    return range(int(first), min(int(last) + 1, size)) if int(first) <= int(last) else None
