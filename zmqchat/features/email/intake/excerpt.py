"""Reduces a stored original to its texts, and puts its pictures into the cleaned page.

In the excerpt that the parser gets, a random marker stands for each file and each large ``data:``
picture. A picture is read only if the page still has its marker, and is then sent in pieces.
"""

import asyncio
import base64
import io
import re
import secrets
from collections.abc import AsyncIterator, Sequence
from typing import NamedTuple

from zmqchat.features.email.intake import originals
from zmqchat.features.email.intake.outline import Section, read_outline
from zmqchat.features.email.intake.packing import LINE_BYTES, LINE_CHARS
from zmqchat.features.email.reading import limits
from zmqchat.store.messages.file_reader import FileReader

MIN_PICTURE_CHARS = 16 * 1024  # a smaller ``data:`` picture stays in the excerpt

_BASE64_CHARS = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="
_OTHER_CHARS = bytes(sorted(set(range(256)) - set(_BASE64_CHARS)))
_DATA_URL = re.compile(rb"""["']data:image/[\w.+-]{1,40};base64,""", re.IGNORECASE)
_DATA_URL_BYTES = 64  # at most
_INCLUDED_PICTURE = re.compile(rb' src="data:[^"]*+')
_DATA = re.compile(rb"[A-Za-z0-9+/=\s]*+")


class Picture(NamedTuple):
    """Where the Base64 of a picture is."""

    section: Section
    chars: int
    in_html: range | None = None  # of the section's decoded content; by default, all of the section


class Excerpt:
    """Serves one view of an original."""

    def __init__(self, row: originals.MailRow, size: int) -> None:
        self._row, self._size = row, size
        self._key = secrets.token_hex(12).translate(str.maketrans("0123456789", "ghijklmnop"))
        self._pictures: list[Picture] = []

    async def read(self, reader: FileReader) -> bytes:
        """Return the mail without its files, or nothing if it has no HTML."""
        self._pictures.clear()
        sections = await read_outline(reader, self._row, self._size)
        types = await asyncio.to_thread(_list_text_types, sections)
        if "text/html" not in types:
            return b""
        mail = io.BytesIO()
        for section, text_type in zip(sections, types, strict=True):
            if section.boundary:
                mail.write(b"\r\n" + section.boundary)
            mail.write(section.head)
            is_base64 = section.head.endswith(b": base64\r\n\r\n")
            if is_base64 and text_type == "text/html":
                mail.write(base64.b64encode(await self._read_html(reader, section)))
            elif text_type:
                async for data in originals.read(reader, self._row, section.end, section.start):
                    mail.write(data)
            elif is_base64:
                lines, rest = divmod(section.end - section.start, LINE_CHARS)
                chars = lines * (LINE_CHARS - 2) + max(0, rest - 2)
                mail.write(self._mark(Picture(section, chars)))
        return mail.getvalue()

    async def _read_html(self, reader: FileReader, section: Section) -> bytes:
        html = io.BytesIO()
        pending, offset = b"", 0  # what is not written yet, and where it starts
        start, chars = None, 0  # of the large picture that is being skipped
        async for data in self._decode(reader, section, range(section.end - section.start)):
            pending += data
            while pending:
                if start is not None:
                    used = _skip_data(pending, 0)
                    chars += len(pending[:used].translate(None, _OTHER_CHARS))
                    if used < len(pending):
                        html.write(self._mark(Picture(section, chars, range(start, offset + used))))
                        start, chars = None, 0
                elif (used := _find_picture(pending)) >= 0:
                    html.write(pending[:used])
                    start = offset + used
                elif (used := len(pending) - MIN_PICTURE_CHARS - _DATA_URL_BYTES) > 0:
                    html.write(pending[:used])
                else:
                    break
                pending, offset = pending[used:], offset + used
        html.write(pending)
        return html.getvalue()

    def _mark(self, picture: Picture) -> bytes:
        """Return a marker. It is valid Base64, and has too few digits to be masked."""
        self._pictures.append(picture)
        return f"{self._key}{len(self._pictures) - 1:04}".encode()

    def place_pictures(self, page: bytes) -> list[bytes | Picture]:
        """Split the cleaned page at its pictures, and leave out those beyond the limit."""
        marker = self._key.encode() + rb"(\d{4})"
        attribute = re.compile(rb'( src="data:[^",]*+,)' + marker + rb'([^"]*+")')
        pieces: list[bytes | Picture] = []
        included = sum(url.end() - url.start() for url in _INCLUDED_PICTURE.finditer(page))
        remaining, position = limits.MAX_PICTURE_CHARS - included, 0
        for source in attribute.finditer(page):
            pieces.append(page[position : source.start()])
            picture, position = self._pictures[int(source[2])], source.end()
            if picture.chars <= remaining:
                remaining -= picture.chars
                pieces += source[1], picture, source[3]
        pieces.append(page[position:])
        return [re.sub(marker, b"", one) if isinstance(one, bytes) else one for one in pieces]

    async def read_picture(self, reader: FileReader, picture: Picture) -> AsyncIterator[bytes]:
        """Yield only the characters of Base64, since no sanitizer has seen these bytes."""
        section = picture.section
        if picture.in_html is None:
            pieces = originals.read(reader, self._row, section.end, section.start)
        else:
            pieces = self._decode(reader, section, picture.in_html)
        async for data in pieces:
            yield data.translate(None, _OTHER_CHARS)

    async def _decode(
        self, reader: FileReader, section: Section, place: range
    ) -> AsyncIterator[bytes]:
        """Yield a range of the decoded content of a section in Base64."""
        first, last = place.start // LINE_BYTES, place.stop // LINE_BYTES + 1
        start, end = (section.start + line * LINE_CHARS for line in (first, last))
        pending, offset = b"", first * LINE_BYTES
        async for data in originals.read(reader, self._row, min(end, section.end), start):
            lines, _, pending = (pending + data).rpartition(b"\n")
            decoded = base64.b64decode(lines)
            yield decoded[max(0, place.start - offset) : max(0, place.stop - offset)]
            offset += len(decoded)


def _list_text_types(sections: Sequence[Section]) -> list[str]:
    """Return the media type of each section that is text to read, and "" for the others."""
    from zmqchat.features.email.reading.mime import read_head  # noqa: PLC0415 - loads the charsets

    parts = (read_head(one.head) if one.end > one.start else None for one in sections)
    return [part.mime if part and part.is_body else "" for part in parts]


def _find_picture(html: bytes) -> int:
    """Return where the data of the first large picture starts, or -1."""
    starts = (url.end() for url in _DATA_URL.finditer(html))
    return next((at for at in starts if _skip_data(html, at) - at >= MIN_PICTURE_CHARS), -1)


def _skip_data(html: bytes, position: int) -> int:
    match = _DATA.match(html, position)
    return match.end() if match else position
