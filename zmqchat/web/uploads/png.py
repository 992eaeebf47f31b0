"""Removes metadata, such as location, camera model and comments, from PNG images.

Only chunks that a decoder needs are kept, including animation and colour chunks. Trailing data is
removed, since some editors leave cropped-out content there. Exif data is reduced to the orientation
tag.
"""

import struct
import zlib

from zmqchat.protocol.file_types import FileFormat
from zmqchat.web.uploads.exif import UPRIGHT, build_exif, read_orientation
from zmqchat.web.uploads.picture import ChunkFilter, drop_all, keep_all

_SIGNATURE = b"\x89PNG\r\n\x1a\n"
_IHDR, _IEND, _EXIF = b"IHDR", b"IEND", b"eXIf"
_IMAGE_CHUNKS = frozenset({b"IDAT", b"fdAT"})
_COLOURS = frozenset({b"tRNS", b"gAMA", b"cHRM", b"sRGB", b"iCCP", b"cICP", b"mDCV", b"cLLI"})
_RENDERING = frozenset({b"PLTE", b"sBIT", b"bKGD", b"pHYs", b"acTL", b"fcTL"})
_ALLOWED_CHUNKS = _IMAGE_CHUNKS | _COLOURS | _RENDERING | {_IHDR, _IEND}
_CRC_BYTES = 4  # size of the checksum after each chunk body
_MAX_CHUNK_BYTES = 2**31 - 1  # maximum chunk body size
_MAX_EXIF_BYTES = 64 * 1024  # parse at most this much Exif data, the same limit as in JPEG


class PngFilter(ChunkFilter):
    """Removes chunks with metadata."""

    file_format = FileFormat.PNG

    def __init__(self) -> None:
        super().__init__(len(_SIGNATURE))
        self._kind = b""  # type of the current chunk
        self._exif = b""

    def _on_file_header(self, header: bytes) -> bytes:
        if header != _SIGNATURE:
            raise self._corrupt_error()
        return header

    def _on_chunk_header(self, header: bytes) -> bytes:
        length, kind = struct.unpack(">I4s", header)
        is_first = not self._kind
        if length > _MAX_CHUNK_BYTES or not kind.isalpha() or is_first != (kind == _IHDR):
            raise self._corrupt_error()
        self._kind = kind
        self._remaining = length + _CRC_BYTES
        self._is_last_chunk = kind == _IEND
        if kind == _EXIF:
            self._exif = b""
            self._transform = self._read_exif
            return b""
        self._transform = keep_all if kind in _ALLOWED_CHUNKS else drop_all
        return header if kind in _ALLOWED_CHUNKS else b""

    def _is_in_pixel_data(self) -> bool:
        return self._kind in _IMAGE_CHUNKS

    def _read_exif(self, part: bytes) -> bytes:
        self._exif += part[: _MAX_EXIF_BYTES - len(self._exif)]
        if self._remaining:
            return b""
        orientation = read_orientation(self._exif)
        return b"" if orientation == UPRIGHT else _build_chunk(_EXIF, build_exif(orientation))


def _build_chunk(kind: bytes, body: bytes) -> bytes:
    crc = zlib.crc32(kind + body)
    return struct.pack(">I", len(body)) + kind + body + struct.pack(">I", crc)
