"""Splits a long text at the places where a reader expects a break."""

import re
import unicodedata
from collections.abc import Iterator
from typing import Literal

TextUnit = Literal["utf16", "utf8"]

_ENCODINGS = {"utf16": ("utf-16-le", 2), "utf8": ("utf-8", 1)}  # with the bytes per unit
_BREAKS = (  # the best first
    re.compile(r"(?=\n\r?\n)"),
    re.compile(r"(?=\n)"),
    re.compile(r"[.!?\u061f\u0964](?= )|[\u3002\uff01\uff1f]+[\u201d\u300d\uff09]?"),
    re.compile(r"(?=[ \t])|[\u3001\uff0c\uff1b]"),
)
_LINK = re.compile(r"https?://[!-~]+")
# Joiners, skin tones, the tags of flags, Hangul vowels and finals, and the Thai and Lao vowel AM.
_EXTENDER = re.compile(
    r"[\u200c\u200d\U0001f3fb-\U0001f3ff\U000e0020-\U000e007f\u1160-\u11ff\u0e33\u0eb3]"
)
_FLAG_LETTERS = "".join(map(chr, range(0x1F1E6, 0x1F200)))
_VIRAMA = 9  # a combining class
_MAX_GRAPHEME_CHARS = 32


def measure(text: str, unit: TextUnit) -> int:
    encoding, size = _ENCODINGS[unit]
    return len(text.encode(encoding)) // size


def split_text(text: str, limit: int, unit: TextUnit = "utf8") -> Iterator[str]:
    r"""Yield pieces of at most ``limit`` units. Only the white space around them is lost.

    >>> list(split_text("one two\nthree 四五六七", 10))
    ['one two', 'three', '四五六', '七']
    """
    encoding, size = _ENCODINGS[unit]
    while text := text.strip():
        fitting = text[:limit].encode(encoding)[: limit * size].decode(encoding, errors="ignore")
        end = max(len(fitting), 1)
        if end < len(text):
            end = _find_break(text, end)
        yield text[:end].rstrip()
        text = text[end:]


def _find_break(text: str, end: int) -> int:
    for pattern in _BREAKS:
        places = (match.end() for match in pattern.finditer(text, end // 2, end + 2))
        if place := max((place for place in places if place <= end), default=0):
            return place
    for link in _LINK.finditer(text, 0, end + len("https://")):
        if 0 < link.start() < end < link.end():
            return link.start()
    nearby = range(end, max(0, end - _MAX_GRAPHEME_CHARS), -1)
    return next((place for place in nearby if _starts_grapheme(text, place)), end)


def _starts_grapheme(text: str, place: int) -> bool:
    before, after = text[place - 1], text[place]
    if after in _FLAG_LETTERS:
        return (place - len(text[:place].rstrip(_FLAG_LETTERS))) % 2 == 0
    is_joined = before == "\N{ZERO WIDTH JOINER}" or unicodedata.combining(before) == _VIRAMA
    return not (is_joined or unicodedata.category(after)[0] == "M" or _EXTENDER.match(after))
