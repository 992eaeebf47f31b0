"""Collects the HTML of a cleaned mail and the files that it shows, for its layout."""

import contextlib
import re
import struct
from collections.abc import Iterator, Sequence
from urllib.parse import unquote

from zmqchat.features.email.layout.records import Markup, PictureFile
from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.document import has_html, list_bodies, to_html
from zmqchat.features.email.reading.embedded_pictures import EMBEDDED_PICTURE, decode_picture
from zmqchat.features.email.reading.mail import MailFile
from zmqchat.features.email.reading.mime import Part
from zmqchat.features.email.text.tokenizer import find_elements

_JPEG_FRAMES = (0xFFC0, 0xFFC1, 0xFFC2)
_MAX_JPEG_SEGMENTS = 100


def read_markup(root: Part, files: Sequence[MailFile]) -> Markup | None:
    """Return None if the mail has only plain text. Too much HTML is left out."""
    bodies = list_bodies(root)
    parts = list(root.walk(attached_mails=False))
    between = [picture for part in parts for picture in _list_between(part, bodies)]
    if not (has_html(bodies) or between):
        return None
    indexes = {file.content: index for index, file in reversed(list(enumerate(files)))}
    by_url = {f"part:{index}": index for index in indexes.values()}

    def name_embedded(picture: re.Match[str]) -> str:
        return f"part:{indexes.get(decode_picture(picture))}"

    pieces = []
    for part in parts:
        if part in bodies:
            source = to_html(part)
            if not has_html([part]):  # its sender chose no fixed font
                source = source.replace("<pre>", '<pre style="font-family:inherit">', 1)
            pieces.append(EMBEDDED_PICTURE.sub(name_embedded, source, limits.MAX_PARTS))
        elif (index := indexes.get(part.content)) is not None:
            by_url[f"cid:{part.get('content-id').strip('<>').lower()}"] = index
            if part in between:
                pieces.append(f'<img src="part:{index}">')
    if sum(map(len, pieces)) > limits.MAX_BODY_CHARS:
        return Markup("", {})
    html = "<br>".join(pieces)
    images = find_elements(html, "img") if files else ()
    urls = dict.fromkeys(unquote(image.get("src", "").strip()).lower() for image in images)
    return Markup(html, {url: _describe(files, by_url[url]) for url in urls if url in by_url})


def _list_between(part: Part, bodies: list[Part]) -> Iterator[Part]:
    """Apple Mail places pictures by cutting the text into several parts."""
    if part.mime == "multipart/mixed" and sum(child in bodies for child in part.children) > 1:
        for child in part.children:
            if child.mime.startswith("image/") and child.disposition != "attachment":
                yield child


def _describe(files: Sequence[MailFile], index: int) -> PictureFile:
    file = files[index]
    width, height = _read_size(file.content)
    return PictureFile(index, file.name, len(file.content), width, height)


def _read_size(data: bytes) -> tuple[int, ...]:
    """Return the width and the height in a picture's header, or zeros."""
    with contextlib.suppress(struct.error):
        if data.startswith(b"\x89PNG"):
            return struct.unpack_from(">II", data, 16)
        if data.startswith(b"GIF8"):
            return struct.unpack_from("<HH", data, 6)
        if data.startswith(b"\xff\xd8"):
            offset = 2
            for _ in range(_MAX_JPEG_SEGMENTS):
                marker, length, height, width = struct.unpack_from(">HHxHH", data, offset)
                if marker in _JPEG_FRAMES:
                    return width, height
                offset += 2 + length
    return 0, 0
