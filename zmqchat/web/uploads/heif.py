"""Removes metadata, such as location and camera model, from HEIC and AVIF images.

These files consist of boxes. The ``meta`` box lists the image's items and their offsets, most of
which point into ``mdat``. Items that a decoder needs are kept; the rest are overwritten in place so
that offsets stay valid. Image sequences keep only their first frame. See ISO/IEC 14496-12, 8.11.
"""

import bisect
import itertools
import struct
from collections.abc import Iterator
from typing import NamedTuple

from zmqchat.protocol.file_types import FileFormat
from zmqchat.web.uploads.exif import UPRIGHT, build_exif
from zmqchat.web.uploads.picture import PictureFilter

_IMAGE_ITEM_TYPES = frozenset(
    {b"hvc1", b"av01", b"avc1", b"jpeg", b"j2k1", b"grid", b"iovl", b"iden", b"tmap"}
)
_MAX_META_BYTES = 2**20
_MAX_EXTENTS = 4096
_HEADER_BYTES = 8
_EMPTY_EXIF = bytes(4) + build_exif(UPRIGHT)  # starts with the offset of the TIFF header


class _Extent(NamedTuple):
    """A byte range that holds data of one item."""

    item: int
    is_in_meta: bool  # offsets are relative to the idat box inside meta, not to the file
    start: int
    end: int


class HeifFilter(PictureFilter):
    """Removes items with metadata."""

    file_format = FileFormat.HEIC

    def __init__(self) -> None:
        super().__init__()
        self._remaining = 0  # bytes left to read in the current box
        self._is_mdat = False  # whether the current box may contain items
        self._kept_ranges: list[tuple[int, int]] | None = None  # sorted byte ranges to keep
        self._exif_range = (0, 0)

    def finish(self) -> bytes:
        """Accept a truncated image, since part of it can still be displayed."""
        if self._kept_ranges is None:
            raise self._corrupt_error()
        return b""

    def _next_output(self) -> bytes | None:
        if self._remaining:
            return self._read_box_content() if self._buffer else None
        if len(self._buffer) < _HEADER_BYTES:
            return None
        size, kind = struct.unpack_from(">I4s", self._buffer)
        header_bytes = _HEADER_BYTES
        if size == 1:
            header_bytes += 8
            if len(self._buffer) < header_bytes:
                return None
            (size,) = struct.unpack_from(">Q", self._buffer, _HEADER_BYTES)
        elif size == 0:
            size = 2**63  # up to the end of the file
        if size < header_bytes or (self._offset == 0) != (kind == b"ftyp"):
            raise self._corrupt_error()
        if kind in {b"ftyp", b"meta"}:
            return self._read_box(size, kind)
        self._count_element()
        self._remaining = size - header_bytes
        self._is_mdat = kind == b"mdat"
        header = self._take(header_bytes)
        return header if self._is_mdat else header[:4] + b"free" + header[8:]

    def _read_box(self, size: int, kind: bytes) -> bytes | None:
        if size > _MAX_META_BYTES or (kind == b"meta" and self._kept_ranges is not None):
            raise self._corrupt_error()
        if len(self._buffer) < size:
            return None
        box = self._take(size)
        return box if kind == b"ftyp" else self._read_meta(box)

    def _read_meta(self, box: bytes) -> bytes:
        """Find the ranges of the file to keep, and return the filtered box."""
        try:
            children = {
                kind: (start, end) for kind, start, end in _boxes(box, _HEADER_BYTES + 4, len(box))
            }
            kinds = _item_kinds(box, *children[b"iinf"])
            extents = list(itertools.islice(_extents(box, *children[b"iloc"]), _MAX_EXTENTS + 1))
        except KeyError, IndexError, struct.error:
            raise self._corrupt_error() from None
        if len(extents) > _MAX_EXTENTS:
            raise self._corrupt_error()
        image_extents = [
            extent for extent in extents if kinds.get(extent.item) in _IMAGE_ITEM_TYPES
        ]
        exif = [
            extent
            for extent in extents
            if kinds.get(extent.item) == b"Exif" and not extent.is_in_meta
        ]
        self._kept_ranges = _merge_ranges(
            (extent.start, extent.end) for extent in image_extents if not extent.is_in_meta
        )
        self._exif_range = (exif[0].start, exif[0].end) if exif else (0, 0)
        start, end = children.get(b"idat", (0, 0))
        idat_ranges = _merge_ranges(
            (start + extent.start, start + extent.end)
            for extent in image_extents
            if extent.is_in_meta
        )
        return box[:start] + _mask(box[start:end], start, idat_ranges) + box[end:]

    def _read_box_content(self) -> bytes:
        if self._kept_ranges is None and self._is_mdat:  # cannot filter mdat before meta
            raise self._corrupt_error()
        offset = self._offset
        data = self._take(min(self._remaining, len(self._buffer)))
        self._remaining -= len(data)
        # Any box before the meta box is non-image data, such as a uuid box with C2PA provenance.
        return _blank_exif(_mask(data, offset, self._kept_ranges or []), offset, *self._exif_range)


class AvifFilter(HeifFilter):
    """A `HeifFilter` for AVIF."""

    file_format = FileFormat.AVIF


def _boxes(data: bytes, offset: int, end: int) -> Iterator[tuple[bytes, int, int]]:
    """Yield the kind of each box, with the start and end of its content."""
    while offset < end:
        size, kind = struct.unpack_from(">I4s", data, offset)
        if size < _HEADER_BYTES or offset + size > end:
            raise IndexError
        yield kind, offset + _HEADER_BYTES, offset + size
        offset += size


def _item_kinds(data: bytes, start: int, end: int) -> dict[int, bytes]:
    kinds = {}
    for _, offset, _ in _boxes(data, start + (6 if data[start] == 0 else 8), end):
        if data[offset] >= 2:  # box versions before 2 have no item type
            item, _, kind = struct.unpack_from(
                ">HH4s" if data[offset] == 2 else ">IH4s", data, offset + 4
            )
            kinds[item] = kind
    return kinds


def _extents(data: bytes, start: int, end: int) -> Iterator[_Extent]:
    """Yield the extents of all items, from the content of an ``iloc`` box."""
    offset = start + 4

    def read_int(size: int) -> int:
        nonlocal offset
        offset += size
        if offset > end:
            raise IndexError
        return int.from_bytes(data[offset - size : offset], "big")

    version, sizes = data[start], read_int(2)
    offset_size, length_size, base_size = sizes >> 12, sizes >> 8 & 15, sizes >> 4 & 15
    index_size = sizes & 15 if version else 0
    for _ in range(read_int(2 if version < 2 else 4)):
        item = read_int(2 if version < 2 else 4)
        method = read_int(2) & 15 if version else 0
        read_int(2)  # skip data_reference_index, since all data is in this file
        base = read_int(base_size)
        for _ in range(read_int(2)):
            read_int(index_size)
            first = base + read_int(offset_size)
            yield _Extent(item, method == 1, first, first + read_int(length_size))


def _merge_ranges(ranges: Iterator[tuple[int, int]]) -> list[tuple[int, int]]:
    """Sort ranges and merge those that overlap."""
    merged: list[tuple[int, int]] = []
    for start, end in sorted(ranges):
        if merged and start <= merged[-1][1]:
            merged[-1] = (merged[-1][0], max(end, merged[-1][1]))
        else:
            merged.append((start, end))
    return merged


def _mask(data: bytes, offset: int, ranges: list[tuple[int, int]]) -> bytes:
    """Zero all bytes outside ``ranges``; ``offset`` is the position of ``data`` in the file."""
    masked = bytearray(len(data))
    first = max(bisect.bisect(ranges, (offset, 0)) - 1, 0)
    for start, end in itertools.islice(ranges, first, None):
        if start >= offset + len(data):
            break
        begin, stop = max(start - offset, 0), max(end - offset, 0)
        masked[begin:stop] = data[begin:stop]
    return bytes(masked)


def _blank_exif(data: bytes, offset: int, start: int, end: int) -> bytes:
    """Write an empty Exif block, because some programs reject images with invalid Exif."""
    if end - start < len(_EMPTY_EXIF) or not offset - len(_EMPTY_EXIF) < start < offset + len(data):
        return data
    begin = max(start - offset, 0)
    replacement = _EMPTY_EXIF[max(offset - start, 0) :][: len(data) - begin]
    return data[:begin] + replacement + data[begin + len(replacement) :]
