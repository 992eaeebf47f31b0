"""Splits a text into lines, and reads their quote marks."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from zmqchat.features.email.text import vocabulary

MAX_LINES = 10_000  # the rest of a text is treated as one line, which no rule matches
MAX_CHARS = 400  # that rules read of a line, which bounds the time of each pattern

_MARKS = re.compile(r" {0,3}>[> \t]*")
_OPEN_ADDRESS = re.compile(r"<(?:[^<>\s@]*+@[^<>\s]*+)?\Z")
_ADDRESS_REST = re.compile(r"[^<>@]*+@|>|mailto:")
_DIRECTION_MARKS = re.compile("[\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]")
_DATED_START = re.compile(r"(?:On|Am|Le|El|Em|Il|Op|Den) (?:[^\s\d@<]{1,12} ){0,3}\d|在 ?20\d\d")
_INNER_TITLE = re.compile(r"(?<!-)-{4,}+ ?([^\W\d][\w' -]{2,30}?) ?-{4}")
_ENTITIES = {"&nbsp;": " ", "&lt;": "<", "&gt;": ">"}  # QQ and Zoho leave them in plain text


class Line(NamedTuple):
    """A line, or several if they were wrapped inside ``<an address>``."""

    source: str
    text: str  # without quote marks and repeated spaces; shortened
    is_quoted: bool
    is_code: bool = False


def read_lines(text: str) -> list[Line]:
    sources = text.replace("\r\n", "\n").split("\n", MAX_LINES)
    rest = [Line(sources.pop(), "", False, is_code=True)] if len(sources) > MAX_LINES else []
    fences = sum(source.startswith("```") for source in sources) // 2 * 2
    lines: list[Line] = []
    in_code, joined = False, 0
    for source in (piece for whole in sources for piece in _detach_introduction(whole)):
        is_fence = fences > 0 and source.startswith("```")
        fences -= is_fence
        in_code ^= is_fence
        if in_code or is_fence:
            lines.append(Line(source, _clean(source), is_quoted=False, is_code=True))
        elif lines and joined < 2 and _continues_address(lines[-1], source):
            last = lines[-1]
            whole = _clean(last.text + source)
            lines[-1] = Line(f"{last.source}\n{source}", whole, is_quoted=False)
            joined += 1
        else:
            marks = _MARKS.match(source)
            lines.append(Line(source, _clean(source[marks.end() if marks else 0 :]), bool(marks)))
            joined = 0
    return lines + rest


def next_text(lines: list[Line], start: int, reach: int = 6) -> int | None:
    """Return the index of the first line from ``start`` that is not blank, if it is near."""
    return next((i for i in range(start, min(start + reach, len(lines))) if lines[i].text), None)


def _detach_introduction(source: str) -> Iterator[str]:
    """Split a line in which an introduction follows new text, as some phones write it."""
    start = 0
    title = _INNER_TITLE.search(source) if "----" in source else None
    if title and vocabulary.ORIGINAL_MESSAGE.fullmatch(title[1]):
        start = title.start()
    elif source.rstrip().endswith((":", "\uff1a", "<", ">")):
        dated = [*_DATED_START.finditer(source, max(0, len(source) - MAX_CHARS))]
        rest = source[dated[-1].start() :] if dated else ""
        is_early = source.count(" ") - rest.count(" ") <= 3  # later, it is a typed sentence
        if "<" in rest or (vocabulary.WROTE.search(rest) and ("@" in rest or is_early)):
            start = len(source) - len(rest)
    above = _clean(source[:start])
    if any(map(str.isalnum, above)) and not (
        _MARKS.match(source) or vocabulary.ON.fullmatch(above)
    ):
        yield source[:start]
        source = source[start:]
    yield source


def _continues_address(last: Line, source: str) -> bool:
    if last.is_quoted or last.is_code or "<" not in last.text:
        return False
    is_open = _OPEN_ADDRESS.search(last.text) or last.text.count("<") > last.text.count(">") > 0
    return bool(is_open and "@" in last.text + source and _ADDRESS_REST.match(source))


def _clean(text: str) -> str:
    if "&" in text:
        for entity, character in _ENTITIES.items():
            text = text.replace(entity, character)
    return " ".join(_DIRECTION_MARKS.sub("", text).split())[:MAX_CHARS]
