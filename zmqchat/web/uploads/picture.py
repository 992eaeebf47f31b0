"""Base classes for filters that remove metadata from pictures."""

from __future__ import annotations

import abc
from collections.abc import Callable

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.file_types import FileFormat

_HEADER_BYTES = 8
_FREE_PARTS = 300  # each costs time: further parts must have 1 KiB on average


def keep_all(part: bytes) -> bytes:
    return part


def drop_all(_part: bytes) -> bytes:
    return b""


class Filter:
    """Processes a file in pieces, and returns the filtered bytes; this one keeps everything."""

    def feed(self, piece: bytes) -> bytes:
        return piece

    def finish(self) -> bytes:
        return b""


class PictureFilter(Filter, abc.ABC):
    """Parses a picture; raises `Refused` if it is damaged."""

    file_format: FileFormat

    def __init__(self) -> None:
        self._buffer = bytearray()  # received and not processed
        self._offset = 0  # number of processed bytes
        self._parts = 0

    def feed(self, piece: bytes) -> bytes:
        self._buffer += piece
        return b"".join(iter(self._next, None))

    @abc.abstractmethod
    def _next(self) -> bytes | None:
        """Return the next filtered part; None if more data is needed."""

    def _take(self, size: int) -> bytes:
        taken = bytes(self._buffer[:size])
        del self._buffer[:size]  # cheap at the start of a bytearray
        self._offset += size
        return taken

    def _count_part(self) -> None:
        """Refuse a picture with far more parts than any program writes."""
        self._parts += 1
        if self._parts > _FREE_PARTS + self._offset // 1024:
            raise self._damaged()

    def _damaged(self) -> Refused:
        text = f"damaged {self.file_format.value} picture"
        return Refused(ErrorCode.FILE_TYPE, text)


class ChunkFilter(PictureFilter):
    """Filters by chunks: a header of eight bytes, with the kind and the length of the body.

    Data after the last chunk is removed. Only one piece and one header are in memory.
    """

    def __init__(self, start_bytes: int) -> None:
        super().__init__()
        self._start_bytes = start_bytes  # before the first chunk; 0 after reading them
        self._remaining = 0  # missing bytes of the current body
        self._transform: Callable[[bytes], bytes] = keep_all  # filters each part of that body
        self._is_last = False  # whether this is the last chunk

    def finish(self) -> bytes:
        """Accept a truncated picture: it can still be shown."""
        if not (self._is_last and not self._remaining) and not self._has_picture():
            raise self._damaged()
        return b""

    @abc.abstractmethod
    def _on_start(self, start: bytes) -> bytes:
        """Filter the bytes before the first chunk."""

    @abc.abstractmethod
    def _on_header(self, header: bytes) -> bytes:
        """Filter the header of a chunk; set ``_remaining`` and ``_transform`` for its body."""

    @abc.abstractmethod
    def _has_picture(self) -> bool:
        """Whether the last chunk contains pixels."""

    def _next(self) -> bytes | None:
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
        kept = self._on_header(self._take(_HEADER_BYTES))
        self._count_part()
        return kept
