"""Finds the parts of a stored original without reading its files.

This knows only the form that `write_mail` produces. In it, a boundary names its depth, and occurs
in no header and no encoded content.
"""

import dataclasses
import re

from zmqchat.features.email.intake import originals
from zmqchat.features.email.intake.packing import PieceKind
from zmqchat.store.messages.file_reader import FileReader

_BOUNDARY = re.compile(rb"\n--=_part_(\d\d)(--)?\r\n")
_BOUNDARY_BYTES = len(b"\n--=_part_00--\r\n")
_MULTIPART = re.compile(rb'^Content-Type: multipart/[^;]+; boundary="=_part_', re.MULTILINE)


@dataclasses.dataclass
class Section:
    """A part, or the closing boundary of one. An attached mail is a single section."""

    boundary: bytes  # the line before it; empty for the mail itself
    head: bytes = b""  # with the blank line
    start: int = 0  # of the encoded content, in the original
    end: int = 0


class _Scanner:
    def __init__(self) -> None:
        self.sections = [Section(b"")]
        self._is_in_head = True
        self._is_in_content = False  # of a part that is not multipart
        self._depth = -1  # of the last boundary
        self._buffer, self._offset = b"", 0

    @property
    def is_in_attached_mail(self) -> bool:
        return self._is_in_content and self.sections[-1].head.endswith(b": 8bit\r\n\r\n")

    def feed(self, offset: int, data: bytes) -> None:
        if offset != self._offset + len(self._buffer):
            self._buffer, self._offset = b"", offset
        self._buffer += data
        while self._read_head() if self._is_in_head else self._read_boundary():
            pass

    def _read_head(self) -> bool:
        if (blank_line := self._buffer.find(b"\r\n\r\n")) < 0:
            return False
        section, end = self.sections[-1], blank_line + 4
        section.head = self._buffer[:end].removeprefix(b"\n")
        section.start = self._offset + end
        self._is_in_head, self._is_in_content = False, not _MULTIPART.search(section.head)
        self._drop(end - 1)
        return True

    def _read_boundary(self) -> bool:
        for line in _BOUNDARY.finditer(self._buffer):
            if self._is_in_content and int(line[1]) > self._depth:
                continue
            self.end_section(self._offset + line.start() - 1)
            self.sections.append(Section(line[0][1:]))
            self._depth, self._is_in_head, self._is_in_content = int(line[1]), not line[2], False
            self._drop(line.end() - 1)
            return True
        self._drop(max(0, len(self._buffer) - _BOUNDARY_BYTES))
        return False

    def end_section(self, offset: int) -> None:
        section = self.sections[-1]
        section.end = offset if self._is_in_content else section.start

    def _drop(self, count: int) -> None:
        self._buffer, self._offset = self._buffer[count:], self._offset + count


async def read_outline(reader: FileReader, row: originals.MailRow, size: int) -> list[Section]:
    scanner = _Scanner()
    async for piece in originals.list_pieces(reader, row, 0, size):
        is_attached = piece.kind is PieceKind.FILE and scanner.is_in_attached_mail
        if piece.kind is not PieceKind.BASE64 and not is_attached:
            scanner.feed(piece.start, await originals.restore(reader, piece))
    scanner.end_section(size)
    return scanner.sections
