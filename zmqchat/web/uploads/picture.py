"""Base classes for filters that remove metadata from pictures."""

import abc
from collections.abc import Callable

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.file_types import FileFormat

_CHUNK_HEADER_BYTES = 8
# To bound CPU time, a file is limited to this many elements (segments, chunks or boxes), plus one
# for each KiB of its size.
_BASE_ELEMENT_LIMIT = 300


def keep_all(part: bytes) -> bytes:
    return part


def drop_all(_part: bytes) -> bytes:
    return b""


class Filter:
    """A streaming file filter. This base class passes all data through unchanged."""

    has_video: bool | None = None  # known after `finish`, for a format that has tracks

    def feed(self, data: bytes) -> bytes:
        return data

    def finish(self) -> bytes:
        return b""


class PictureFilter(Filter, abc.ABC):
    """Parses a picture. Methods raise `Refused` if the file is corrupt."""

    file_format: FileFormat

    def __init__(self) -> None:
        self._buffer = bytearray()  # bytes received but not yet processed
        self._offset = 0  # number of processed bytes
        self._element_count = 0

    def feed(self, data: bytes) -> bytes:
        self._buffer += data
        return b"".join(iter(self._next_output, None))

    @abc.abstractmethod
    def _next_output(self) -> bytes | None:
        """Filter the next bytes of the buffer; return None if more input is needed."""

    def _take(self, size: int) -> bytes:
        data = bytes(self._buffer[:size])
        del self._buffer[:size]  # cheap at the start of a bytearray
        self._offset += size
        return data

    def _count_element(self) -> None:
        """Count an element, and reject the image if it has too many for its size."""
        self._element_count += 1
        if self._element_count > _BASE_ELEMENT_LIMIT + self._offset // 1024:
            raise self._corrupt_error()

    def _corrupt_error(self) -> Refused:
        text = f"damaged {self.file_format.name} picture"
        return Refused(ErrorCode.FILE_TYPE, text)


class ChunkFilter(PictureFilter):
    """Filters formats whose chunks have an 8-byte header with the type and body length.

    Data after the last chunk is removed. Chunk bodies are streamed rather than buffered.
    """

    def __init__(self, file_header_bytes: int) -> None:
        super().__init__()
        self._file_header_bytes = file_header_bytes  # 0 once the header has been read
        self._remaining = 0  # bytes left to read in the current chunk body
        self._transform: Callable[[bytes], bytes] = keep_all  # filters each part of that body
        self._is_last_chunk = False

    def finish(self) -> bytes:
        """Accept a truncated picture: it can still be shown."""
        if not (self._is_last_chunk and not self._remaining) and not self._is_in_pixel_data():
            raise self._corrupt_error()
        return b""

    @abc.abstractmethod
    def _on_file_header(self, header: bytes) -> bytes:
        """Filter the bytes before the first chunk."""

    @abc.abstractmethod
    def _on_chunk_header(self, header: bytes) -> bytes:
        """Filter a chunk header. Must set ``_remaining`` and ``_transform`` for the chunk body."""

    @abc.abstractmethod
    def _is_in_pixel_data(self) -> bool:
        """Whether the most recent chunk contains pixel data."""

    def _next_output(self) -> bytes | None:
        if self._remaining:
            if not self._buffer:
                return None
            part = self._take(min(self._remaining, len(self._buffer)))
            self._remaining -= len(part)
            return self._transform(part)
        if self._is_last_chunk:
            self._buffer.clear()
            return None
        if len(self._buffer) < (self._file_header_bytes or _CHUNK_HEADER_BYTES):
            return None
        if self._file_header_bytes:
            header, self._file_header_bytes = self._take(self._file_header_bytes), 0
            return self._on_file_header(header)
        header = self._on_chunk_header(self._take(_CHUNK_HEADER_BYTES))
        self._count_element()
        return header
