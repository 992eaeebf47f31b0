"""The content of an HTTP request, and its response."""

import calendar
import time
from collections.abc import Awaitable, Callable, Mapping
from email.utils import parsedate_to_datetime
from typing import NamedTuple


class Upload(NamedTuple):
    """A form with the text ``fields``, and one file under the name ``field``."""

    fields: Mapping[str, str]
    field: str
    filename: str
    content_type: str
    content: bytes


class Payload(NamedTuple):
    """The content of a POST request, or of a GET request if ``body`` is None."""

    body: bytes | Upload | None
    headers: dict[str, str]
    method: str = ""  # replaces GET or POST


type Builder = Callable[[], Awaitable[Payload]]


class HttpResponse(NamedTuple):
    """A response with any status."""

    status: int
    headers: dict[str, str]  # with names in lower case
    body: bytes
    is_truncated: bool  # the rest of the body was discarded

    @property
    def retry_after_s(self) -> int | None:
        header = self.headers.get("retry-after")
        return None if header is None else parse_retry_after(header, time.time())


def parse_retry_after(header: str, now_s: float) -> int | None:
    """Return the delay in seconds that a Retry-After header asks for. Its dates are in UTC.

    >>> [parse_retry_after(h, 0) for h in ("30", "Thu, 01 Jan 1970 00:02:00 GMT", "soon", "")]
    [30, 120, None, None]
    """
    try:
        if header.isdecimal():
            return int(header)
        return max(0, round(calendar.timegm(parsedate_to_datetime(header).utctimetuple()) - now_s))
    except ValueError, OverflowError:
        return None
