"""Base classes for filters that remove metadata from pictures."""

from __future__ import annotations

import abc
from collections.abc import Callable

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.file_types import FileFormat

_HEADER_BYTES = 8
# To bound CPU time, a file may have this many parts (segments, chunks or boxes) plus 1 per KiB.
_BASE_PART_LIMIT = 300


def keep_all(part: bytes) -> bytes:
    return part


def drop_all(_part: bytes) -> bytes:
    return b""


class Filter:
    """A streaming file filter. This base class passes all data through unchanged."""

    def feed(self, piece: bytes) -> bytes:
        return piece

    def finish(self) -> bytes:
        return b""


class PictureFilter(Filter, abc.ABC):
    """Parses a picture. Methods raise `Refused` if the file is corrupt."""

    file_format: FileFormat

    def __init__(self) -> None:
        self._buffer = bytearray()  # bytes received but not yet processed
        self._offset = 0  # number of processed bytes
        self._part_count = 0

    def feed(self, piece: bytes) -> bytes:
        self._buffer += piece
        return b"".join(iter(self._next_part, None))

    @abc.abstractmethod
    def _next_part(self) -> bytes | None:
        """Return the next filtered part, or None if more data is needed."""

    def _take(self, size: int) -> bytes:
        data = bytes(self._buffer[:size])
        del self._buffer[:size]  # cheap at the start of a bytearray
        self._offset += size
        return data

    def _count_part(self) -> None:
        """Count a part, and reject the image if it has too many parts for its size."""
        self._part_count += 1
        if self._part_count > _BASE_PART_LIMIT + self._offset // 1024:
            raise self._corrupt_error()

    def _corrupt_error(self) -> Refused:
        text = f"damaged {self.file_format.name} picture"
        return Refused(ErrorCode.FILE_TYPE, text)


class ChunkFilter(PictureFilter):
    """Filters formats whose chunks have an 8-byte header with the type and body length.

    Data after the last chunk is removed. Chunk bodies are streamed rather than buffered.
    """

    def __init__(self, start_bytes: int) -> None:
        super().__init__()
        self._start_bytes = start_bytes  # size of the file header; 0 once it has been read
        self._remaining = 0  # bytes left to read in the current chunk body
        self._transform: Callable[[bytes], bytes] = keep_all  # filters each part of that body
        self._is_last = False  # whether this is the last chunk

    def finish(self) -> bytes:
        """Accept a truncated picture: it can still be shown."""
        if not (self._is_last and not self._remaining) and not self._is_in_pixel_data():
            raise self._corrupt_error()
        return b""

    @abc.abstractmethod
    def _on_start(self, start: bytes) -> bytes:
        """Filter the bytes before the first chunk."""

    @abc.abstractmethod
    def _on_header(self, header: bytes) -> bytes:
        """Filter a chunk header. Must set ``_remaining`` and ``_transform`` for the chunk body."""

    @abc.abstractmethod
    def _is_in_pixel_data(self) -> bool:
        """Whether the most recent chunk contains pixel data."""

    def _next_part(self) -> bytes | None:
        if self._remaining:
            if not self._buffer:
                return None
            part = self._take(min(self._remaining, len(self._buffer)))
            self._remaining -= len(part)
            return self._transform(part)
        if self._is_last:
            self._buffer.clear()
            return None
        if len(self._buffer) < (self._start_bytes or _HEADER_BYTES):
            return None
        if self._start_bytes:
            start, self._start_bytes = self._take(self._start_bytes), 0
            return self._on_start(start)
        header = self._on_header(self._take(_HEADER_BYTES))
        self._count_part()
        return header
