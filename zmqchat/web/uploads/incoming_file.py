"""Processes a streaming upload: validates it, removes metadata and splits it into chunks.

Memory use is limited to roughly one chunk, regardless of the file size.
"""

import contextlib
from collections.abc import Collection, Iterator

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.file_types import (
    HEADER_BYTES,
    OTHER_TYPE,
    FileFormat,
    FileType,
    check_file_type,
    check_tracks,
)
from zmqchat.store.messages.files import CHUNK_BYTES
from zmqchat.web.uploads.heif import AvifFilter, HeifFilter
from zmqchat.web.uploads.jpeg import JpegFilter
from zmqchat.web.uploads.mp4 import Mp4Filter
from zmqchat.web.uploads.picture import Filter
from zmqchat.web.uploads.png import PngFilter
from zmqchat.web.uploads.webm import WebmFilter
from zmqchat.web.uploads.webp import WebpFilter


class IncomingFile:
    """An upload with a client-declared ``content_type``. Methods raise `Refused` to reject it.

    With ``prefers_known_type``, a file such as route.gpx becomes text instead of `OTHER_TYPE`.
    """

    def __init__(
        self,
        content_type: str,
        name: str,
        allowed: Collection[str],
        max_bytes: int,
        *,
        prefers_known_type: bool = False,
    ) -> None:
        self.file_type: FileType | None = None  # detected from the first bytes
        self.output_bytes = 0  # total size of the chunks yielded so far
        self._content_type = content_type
        self._name = name
        self._allowed = allowed
        self._max_bytes = max_bytes
        self._prefers_known_type = prefers_known_type
        self._received_bytes = 0
        self._first_bytes = b""
        self._filter: Filter | None = None
        self._output = bytearray()

    def feed(self, data: bytes) -> Iterator[bytes]:
        """Add received bytes; yield complete chunks."""
        self._received_bytes += len(data)
        if self._received_bytes > self._max_bytes:
            raise too_large_error(self._received_bytes, self._max_bytes)
        if self._filter is not None:
            self._output += self._filter.feed(data)
        else:
            self._first_bytes += data
            if len(self._first_bytes) < HEADER_BYTES:
                return
            self._start_filter()
        while len(self._output) >= CHUNK_BYTES:
            yield self._take(CHUNK_BYTES)

    def finish(self) -> Iterator[bytes]:
        """Yield the remaining chunks."""
        if not self._received_bytes:
            raise Refused(ErrorCode.FILE_TYPE, "the file is empty")
        file_filter = self._filter or self._start_filter()
        self._output += file_filter.finish()
        if self.file_type is not None and file_filter.has_video is not None:
            self.file_type = check_tracks(
                self.file_type, self._allowed, has_video=file_filter.has_video
            )
        while self._output:
            yield self._take(CHUNK_BYTES)

    def _detect_type(self) -> FileType:
        file = (self._content_type, self._name, self._first_bytes[:HEADER_BYTES])
        if self._prefers_known_type:
            with contextlib.suppress(Refused):
                return check_file_type(*file, set(self._allowed) - {OTHER_TYPE.mime})
        return check_file_type(*file, self._allowed)

    def _start_filter(self) -> Filter:
        self.file_type = self._detect_type()
        self._filter = file_filter = _FILTERS.get(self.file_type.file_format, Filter)()
        self._output += file_filter.feed(self._first_bytes)
        self._first_bytes = b""
        return file_filter

    def _take(self, size: int) -> bytes:
        chunk = bytes(self._output[:size])
        del self._output[:size]
        self.output_bytes += len(chunk)
        return chunk


_FILTERS: dict[FileFormat, type[Filter]] = {
    FileFormat.JPEG: JpegFilter,
    FileFormat.PNG: PngFilter,
    FileFormat.WEBP: WebpFilter,
    FileFormat.AVIF: AvifFilter,
    FileFormat.HEIC: HeifFilter,
    FileFormat.MP4: Mp4Filter,
    FileFormat.MOV: Mp4Filter,
    FileFormat.WEBM: WebmFilter,
}


def too_large_error(size: int, max_bytes: int) -> Refused:
    return Refused(
        ErrorCode.FILE_TOO_LARGE,
        f"the file has {size} bytes; the limit is {max_bytes}"
        " (limits.file_bytes, or limits.mail_file_bytes for agents)",
    )
