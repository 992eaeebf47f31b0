"""An e-mail that is ready to send, and whose files are encoded piece by piece.

Python's `email` package would hold five copies of each file, so it writes only the rest.
"""

import base64
import math
from collections.abc import Iterator, Sequence
from typing import NamedTuple

_LINE_BYTES = 57  # 76 characters of Base64
PIECE_BYTES = 1024 * _LINE_BYTES


class OutgoingMail(NamedTuple):
    """If there are ``files``, ``text`` is multipart and ends with an empty part for each."""

    to: str
    text: bytes
    copies: Sequence[str] = ()  # further recipients; it is sent even if they are refused
    files: Sequence[memoryview] = ()  # `MailGateway.send` releases them

    @property
    def size(self) -> int:
        """The bytes of all `pieces`."""
        return len(self.text) + sum(
            4 * math.ceil(len(file) / 3) + 2 * math.ceil(len(file) / _LINE_BYTES)
            for file in self.files
        )

    def pieces(self) -> Iterator[bytes]:
        """Yield the complete e-mail."""
        if not self.files:
            yield self.text
            return
        delimiter = self.text[self.text.rindex(b"\r\n--") :].removesuffix(b"--\r\n")
        start, *heads, end = self.text.rsplit(delimiter, len(self.files) + 1)
        yield start
        for head, file in zip(heads, self.files, strict=True):
            yield delimiter + head
            for offset in range(0, len(file), PIECE_BYTES):
                lines = base64.encodebytes(file[offset : offset + PIECE_BYTES])
                yield lines.replace(b"\n", b"\r\n")
        yield delimiter + end
