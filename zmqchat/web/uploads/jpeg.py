"""Removes metadata, such as location and camera model, from JPEG images.

A JPEG consists of segments: a two-byte marker, usually followed by a length and content. Only
segments that a decoder needs are kept, including the JFIF, colour profile and Adobe application
segments. Comments are removed, as is everything after the end marker, where phones store videos and
extra images. Exif data is reduced to the orientation tag. Files with stray data between segments
are rejected, since that data could contain anything.
"""

import enum
import re

from zmqchat.protocol.file_types import FileFormat
from zmqchat.web.uploads.exif import UPRIGHT, build_exif, read_orientation
from zmqchat.web.uploads.picture import PictureFilter

_SOI, _EOI, _SOS = 0xD8, 0xD9, 0xDA
_APP0, _APP1, _APP2, _APP14, _APP15, _COM = 0xE0, 0xE1, 0xE2, 0xEE, 0xEF, 0xFE
_STANDALONE = frozenset({0x01, *range(0xD0, 0xD8)})  # markers without a length
_ALLOWED_SEGMENTS = {
    _APP0: b"JF",
    _APP2: b"ICC_PROFILE\0",
    _APP14: b"Adobe",
}  # marker -> content prefix
_EXIF = b"Exif\0\0"
# Within scan data, 0xff starts a new segment unless it is followed by 0 or a restart marker.
_END_OF_SCAN = re.compile(b"\xff[^\x00\xd0-\xd7\xff]")
_FILL_BYTES = re.compile(b"\xff*")  # fill bytes before a marker


class _JpegState(enum.Enum):
    START = enum.auto()
    SEGMENT = enum.auto()
    SCAN = enum.auto()
    END = enum.auto()


class JpegFilter(PictureFilter):
    """Removes segments with metadata."""

    file_format = FileFormat.JPEG

    def __init__(self) -> None:
        super().__init__()
        self._state = _JpegState.START

    def finish(self) -> bytes:
        """Accept a picture without an end marker: some cameras omit it."""
        if self._state is _JpegState.END:
            return b""
        if self._state is not _JpegState.SCAN:
            raise self._corrupt_error()
        return bytes(self._buffer)

    def _next_output(self) -> bytes | None:
        if self._state is _JpegState.START:
            return self._read_start()
        if self._state is _JpegState.SEGMENT:
            if (segment := self._read_segment()) is not None:
                self._count_element()
            return segment
        if self._state is _JpegState.SCAN:
            return self._read_scan()
        self._buffer.clear()
        return None

    def _read_start(self) -> bytes | None:
        if len(self._buffer) < 2:
            return None
        if self._buffer[:2] != bytes((0xFF, _SOI)):
            raise self._corrupt_error()
        self._state = _JpegState.SEGMENT
        return self._take(2)

    def _read_segment(self) -> bytes | None:
        if (padding := _FILL_BYTES.match(self._buffer)) is not None and padding.end() > 1:
            del self._buffer[: padding.end() - 1]
        if len(self._buffer) < 2:
            return None
        first, marker = self._buffer[:2]
        if first != 0xFF or marker in (0, _SOI):
            raise self._corrupt_error()
        if marker == _EOI:
            self._state = _JpegState.END
            return self._take(2)
        if marker in _STANDALONE:
            return self._take(2)
        if len(self._buffer) < 4:
            return None
        length = int.from_bytes(self._buffer[2:4], "big")
        if length < 2:
            raise self._corrupt_error()
        if len(self._buffer) < 2 + length:
            return None
        segment = self._take(2 + length)
        if marker == _SOS:
            self._state = _JpegState.SCAN
        return _filter_segment(marker, segment)

    def _read_scan(self) -> bytes | None:
        if (end := _END_OF_SCAN.search(self._buffer)) is not None:
            self._state = _JpegState.SEGMENT
            return self._take(end.start())
        # A trailing 0xff must wait for the next byte.
        size = len(self._buffer) - self._buffer.endswith(b"\xff")
        return self._take(size) if size else None


def _filter_segment(marker: int, segment: bytes) -> bytes:
    content = segment[4:]
    if marker == _APP1 and content.startswith(_EXIF):
        orientation = read_orientation(content[len(_EXIF) :])
        return (
            b""
            if orientation == UPRIGHT
            else _build_segment(_APP1, _EXIF + build_exif(orientation))
        )
    if marker == _COM or _APP0 <= marker <= _APP15:
        prefix = _ALLOWED_SEGMENTS.get(marker)
        return segment if prefix is not None and content.startswith(prefix) else b""
    return segment


def _build_segment(marker: int, content: bytes) -> bytes:
    return bytes((0xFF, marker)) + (2 + len(content)).to_bytes(2, "big") + content
