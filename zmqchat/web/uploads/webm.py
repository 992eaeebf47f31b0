"""Distinguishes WebM videos from WebM sound recordings, which start with the same bytes."""

import re

from zmqchat.web.uploads.picture import Filter

_SEARCHED_BYTES = 16 * 1024  # the list of tracks precedes their data
# A CodecID element: its id, its length in one to eight bytes, and a name such as V_VP9 or A_OPUS.
_CODEC = re.compile(rb"\x86.{1,8}?([AV])_(?:VP[89]|AV1|MPEG|OPUS|VORBIS)", re.DOTALL)


class WebmFilter(Filter):
    """Passes all data through unchanged."""

    def __init__(self) -> None:
        self._start = bytearray()

    def feed(self, data: bytes) -> bytes:
        self._start += data[: _SEARCHED_BYTES - len(self._start)]
        return data

    def finish(self) -> bytes:
        if kinds := _CODEC.findall(self._start):
            self.has_video = b"V" in kinds
        return b""
