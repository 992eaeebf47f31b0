"""Cleans every part of a mail, before anything is read from it or rebuilt."""

import base64
import html
import re
from collections.abc import Sequence
from urllib.parse import quote

from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.charsets import decode_text
from zmqchat.features.email.reading.embedded_pictures import EMBEDDED_PICTURE
from zmqchat.features.email.reading.headers import (
    decode_words,
    read_addresses,
    read_keyword,
    read_parameters,
)
from zmqchat.features.email.reading.mime import Part
from zmqchat.features.email.reading.quoted_links import QuotedLinks
from zmqchat.features.email.reading.sign_in_links import (
    destroy_compressed_text,
    overwrite_tokens,
    remove_links,
)
from zmqchat.features.email.reading.transfer import unflow
from zmqchat.features.email.text.html import html_to_text
from zmqchat.protocol.card_numbers import mask_card_numbers
from zmqchat.protocol.file_types import HEADER_BYTES, FileFormat, detect_format
from zmqchat.protocol.formatted_text import MARK
from zmqchat.protocol.names import one_line
from zmqchat.protocol.text_decoding import find_utf_16

_META_CHARSET = re.compile(rb"<meta[^<>]{0,200}charset=[\"']?([\w-]+)", re.IGNORECASE)
# Other headers are not masked: the digits in ids are no card numbers.
_TEXT_HEADER = re.compile(
    "subject|thread-topic|comments|keywords|organization|content-(?:description|location)"
)
_ADDRESS_HEADER = re.compile("(?!.*in-reply-to)(?:.*-)?(?:from|sender|to|b?cc)")
_FILE_HEADERS = ("content-type", "content-disposition")
_FILE_NAMES = ("name", "filename")


class Cleaner:
    """Removes sign-in links from parts, and masks card numbers in their texts and names."""

    def __init__(self, *, mask_cards: bool, hosts: Sequence[str]) -> None:
        self._mask_cards = mask_cards
        self._hosts = hosts
        self.had_token = False
        self.links = QuotedLinks()
        self.texts: dict[Part, str] = {}  # of the body parts, as plain text

    def clean(self, mail: Part) -> None:
        for part in mail.walk():
            self.clean_headers(part)
            if part.is_body:
                self._clean_body(part)
            elif part.content:
                self._clean_file(part)
        if self.had_token:
            for part in mail.walk():
                part.content = destroy_compressed_text(part.content)

    def clean_headers(self, part: Part) -> None:
        for index, (name, value) in enumerate(part.headers):
            text = decode_words(part.decode(value))
            cleaned = self._remove_links(text)
            if cleaned != text:
                part.headers[index] = name, f" {one_line(cleaned)}".encode()
            if self._mask_cards:
                masked = _mask_header(name.lower(), part.decode(part.headers[index][1]))
                if masked is not None:
                    part.headers[index] = name, f" {masked}".encode()

    def clean_text(self, text: str) -> str:
        return self._mask(self._remove_links(text))

    def _clean_body(self, part: Part) -> None:
        source = read_source(part)
        if part.mime == "text/html":
            cleaned, text = self._clean_html(source)
        else:
            cleaned = text = self.clean_text(source.replace(MARK, ""))
        self.texts[part] = _shorten(text)
        if cleaned != source:
            part.content = cleaned.encode()
            part.replace("Content-Type", f"{part.mime}; charset=utf-8")
        else:  # the sender's bytes stay, in case they were decoded with the wrong charset
            part.content = overwrite_tokens(part.content)

    def _clean_html(self, source: str) -> tuple[str, str]:
        """Return the cleaned HTML and its text."""
        cleaned = self._mask_around_pictures(self._remove_links(source))
        shown = html_to_text(_shorten(EMBEDDED_PICTURE.sub("", cleaned)))
        text = self.clean_text(shown)
        if text != shown:  # markup hid a link or a number from the first search
            pictures = "".join(
                f'<img src="{one[0]}">' for one in EMBEDDED_PICTURE.finditer(cleaned)
            )
            cleaned = f'<pre style="white-space: pre-wrap">{html.escape(text)}</pre>{pictures}'
        return cleaned, text

    def _mask_around_pictures(self, source: str) -> str:
        """Mask HTML, except for the data of embedded pictures, which that would damage."""
        pieces: list[str] = []
        position = 0
        for picture in EMBEDDED_PICTURE.finditer(source):
            pieces += self._mask(source[position : picture.start("data")]), picture["data"]
            position = picture.end()
        return "".join(pieces) + self._mask(source[position:])

    def _clean_file(self, part: Part) -> None:
        content = part.content
        is_declared_text = part.mime.startswith(("text/", "message/"))
        file_format = detect_format(content[:HEADER_BYTES])
        if file_format is FileFormat.TEXT or (is_declared_text and file_format is FileFormat.OTHER):
            codec = find_utf_16(content, part.charset) or "latin-1"  # retains every byte
            text = content.decode(codec, "replace")
            if (cleaned := self._remove_links(text)) != text:
                content = cleaned.encode(codec)
        content = overwrite_tokens(content)
        self.had_token |= content != part.content
        part.content = content

    def _remove_links(self, text: str) -> str:
        cleaned = remove_links(text, self._hosts, self.links.add)
        self.had_token |= cleaned != text
        return cleaned

    def _mask(self, text: str) -> str:
        return mask_card_numbers(text) if self._mask_cards else text


def _mask_header(name: str, value: str) -> str | None:
    """Return a header's new value, or None if it needs no masking."""
    if _TEXT_HEADER.fullmatch(name) and _has_card_number(value):
        return one_line(mask_card_numbers(decode_words(value)))
    if _ADDRESS_HEADER.fullmatch(name):
        found = read_addresses(value)
        if _has_card_number(value, *(one.name for one in found)):
            return ", ".join(f"{_write_name(one.name)}<{one.address}>" for one in found)
    if name in _FILE_HEADERS:
        parameters = read_parameters(value)
        names = [parameters[key] for key in _FILE_NAMES if key in parameters]
        if names and _has_card_number(value, *names):
            written = (_write_parameter(key, text) for key, text in parameters.items())
            return "; ".join((read_keyword(value), *written))
    return None


def _has_card_number(*values: str) -> bool:
    return any(mask_card_numbers(text) != text for text in map(decode_words, values))


def _write_name(name: str) -> str:
    """Mask and encode a display name, so that no part of it can be read as an address."""
    encoded = base64.b64encode(mask_card_numbers(name).encode()).decode()
    return encoded and f"=?utf-8?b?{encoded}?= "


def _write_parameter(key: str, text: str) -> str:
    if key in _FILE_NAMES:
        text = mask_card_numbers(one_line(decode_words(text)))
    encoded = quote(text, safe="")
    return f'{key}="{text}"' if encoded == text else f"{key}*=utf-8''{encoded}"


def read_source(part: Part) -> str:
    charset = part.charset
    if not charset and part.mime == "text/html" and (meta := _META_CHARSET.search(part.content)):
        charset = meta[1].decode()
    text = decode_text(part.content, charset, part.detect)
    text = text.replace("\r\n", "\n").replace("\r", "\n")
    is_flowed = part.mime == "text/plain" and part.parameters.get("format", "").lower() == "flowed"
    if is_flowed and len(text) <= limits.MAX_BODY_CHARS:
        return unflow(text, delete_space=part.parameters.get("delsp", "").lower() == "yes")
    return text


def _shorten(text: str) -> str:
    return text if len(text) <= limits.MAX_BODY_CHARS else f"{text[: limits.MAX_BODY_CHARS]}\n[…]"
