"""Removes metadata from WebP pictures: Exif, XMP, and unknown chunks.

Metadata chunks are replaced with padding of the same length, because the file header with the total
size has already been written. The orientation is removed too, since browsers ignore it in WebP.
"""

import struct

from zmqchat.protocol.file_types import FileFormat
from zmqchat.web.uploads.picture import ChunkFilter, keep_all

_FILE_HEADER_BYTES, _CHUNK_HEADER_BYTES = 12, 8
_EXTENDED = b"VP8X"  # the first chunk in the extended file format
_EXTENDED_BYTES = 10
_EXIF_FLAG, _XMP_FLAG = 0x08, 0x04
_IMAGE_CHUNKS = frozenset({b"VP8 ", b"VP8L", b"ANMF"})
_ALLOWED_CHUNKS = _IMAGE_CHUNKS | {_EXTENDED, b"ALPH", b"ANIM", b"ICCP"}
_PADDING = b"JUNK"  # RIFF's padding chunk


class WebpFilter(ChunkFilter):
    """Replaces metadata chunks with padding."""

    file_format = FileFormat.WEBP

    def __init__(self) -> None:
        super().__init__(_FILE_HEADER_BYTES)
        self._kind = b""  # type of the current chunk
        self._file_remaining = 0  # bytes left for further chunks, according to the file header

    def _on_file_header(self, header: bytes) -> bytes:
        riff, size, webp = struct.unpack("<4sI4s", header)
        if (riff, webp) != (b"RIFF", b"WEBP"):
            raise self._corrupt_error()
        self._file_remaining = _pad_to_even(size) - len(webp)
        return header

    def _on_chunk_header(self, header: bytes) -> bytes:
        kind, length = struct.unpack("<4sI", header)
        is_first = not self._kind
        self._kind = kind
        self._remaining = _pad_to_even(length)
        self._file_remaining -= _CHUNK_HEADER_BYTES + self._remaining
        self._is_last_chunk = self._file_remaining == 0
        is_misplaced = is_first and kind not in _IMAGE_CHUNKS | {_EXTENDED}
        if is_misplaced or (not self._is_last_chunk and self._file_remaining < _CHUNK_HEADER_BYTES):
            raise self._corrupt_error()
        if kind == _EXTENDED:
            if length < _EXTENDED_BYTES:
                raise self._corrupt_error()
            self._transform = self._clear_flags
            return header
        self._transform = keep_all if kind in _ALLOWED_CHUNKS else _zeros
        return header if kind in _ALLOWED_CHUNKS else _PADDING + header[4:]

    def _is_in_pixel_data(self) -> bool:
        return self._kind in _IMAGE_CHUNKS

    def _clear_flags(self, part: bytes) -> bytes:
        """Clear the flags for Exif and XMP, in the first byte of the body."""
        self._transform = keep_all
        return bytes((part[0] & ~(_EXIF_FLAG | _XMP_FLAG),)) + part[1:]


def _zeros(part: bytes) -> bytes:
    return bytes(len(part))


def _pad_to_even(size: int) -> int:
    return size + size % 2
