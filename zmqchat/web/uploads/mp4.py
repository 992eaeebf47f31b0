"""Removes metadata, such as the location, from MP4, M4A and QuickTime files.

These files consist of nested boxes (ISO/IEC 14496-12). A box with metadata becomes a ``free`` box
of zeros, so that offsets stay valid. Tracks are not changed, not even those with GPS data.
"""

import struct

from zmqchat.web.uploads.picture import Filter

_HEADER_BYTES = 8
_LARGE_HEADER_BYTES = 16
_FIELDS_BYTES = 20  # the start of a box's content, which has its times or its track type
_TOP_LEVEL_KEPT = frozenset({b"ftyp", b"styp", b"sidx", b"ssix", b"moof", b"mdat", b"mfra"})
_NESTED_REMOVED = frozenset({b"udta", b"meta", b"uuid", b"free", b"skip"})
_CONTAINERS = frozenset({b"moov", b"trak", b"mdia"})
_WITH_TIMES = frozenset({b"mvhd", b"tkhd", b"mdhd"})
# To bound CPU time, only this many boxes are read, plus one per KiB. A file with more consists of
# small fragments, which follow its metadata.
_BASE_BOX_LIMIT = 300
_UNBOUNDED = 2**64


class Mp4Filter(Filter):
    """Rejects no file: from the first invalid box on, data passes unchanged."""

    def __init__(self) -> None:
        self._buffer = bytearray()  # bytes received but not yet processed
        self._offset = 0  # number of processed bytes
        self._box_count = 0
        self._movie_end = 0  # offset at which the moov box ends
        self._remaining = 0  # bytes left to read in the current box
        self._is_removed = False  # whether the current box is overwritten
        self._is_m4a = False

    def feed(self, data: bytes) -> bytes:
        self._buffer += data
        return b"".join(iter(self._next_output, None))

    def finish(self) -> bytes:
        size = len(self._buffer)
        return self.feed(bytes(_LARGE_HEADER_BYTES + _FIELDS_BYTES))[:size]  # for a short last box

    def _next_output(self) -> bytes | None:
        if not self._remaining:
            is_complete = len(self._buffer) >= _LARGE_HEADER_BYTES + _FIELDS_BYTES
            return self._start_box() if is_complete else None
        part = self._take(min(self._remaining, len(self._buffer)))
        self._remaining -= len(part)
        return (bytes(len(part)) if self._is_removed else part) or None

    def _start_box(self) -> bytes:
        size, kind, large_size = struct.unpack_from(">I4sQ", self._buffer)
        header_bytes = _LARGE_HEADER_BYTES if size == 1 else _HEADER_BYTES
        size = large_size if size == 1 else size or _UNBOUNDED  # 0: up to the end of the file
        self._box_count += 1
        is_over_limit = self._box_count > _BASE_BOX_LIMIT + self._offset // 1024
        is_nested = self._offset < self._movie_end
        if is_over_limit or size < header_bytes or not kind.decode("latin-1").isprintable():
            self._remaining, self._is_removed = _UNBOUNDED, False
            return b""
        if kind in _CONTAINERS:
            self._movie_end = max(self._movie_end, self._offset + size)
            return self._take(header_bytes)
        header = self._take(header_bytes)
        self._remaining = size - header_bytes
        self._is_removed = kind in _NESTED_REMOVED if is_nested else kind not in _TOP_LEVEL_KEPT
        if self._is_removed:
            return header[:4] + b"free" + header[8:]
        self._read_fields(kind)
        return header

    def _read_fields(self, kind: bytes) -> None:
        fields = self._buffer[: min(self._remaining, _FIELDS_BYTES)]
        if kind == b"ftyp":
            self._is_m4a = fields.startswith(b"M4A ")  # its video track is a cover picture
        elif kind == b"hdlr":
            is_video = fields[8:12] == b"vide" and not self._is_m4a
            self.has_video = self.has_video or is_video
        elif kind in _WITH_TIMES and len(fields) == _FIELDS_BYTES:
            times_bytes = 16 if fields[0] else 8  # of creation and modification, by box version
            self._buffer[4 : 4 + times_bytes] = bytes(times_bytes)

    def _take(self, size: int) -> bytes:
        data = bytes(self._buffer[:size])
        del self._buffer[:size]
        self._offset += size
        return data
