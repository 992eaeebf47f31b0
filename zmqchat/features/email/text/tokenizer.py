"""Splits HTML into tags and text, in linear time.

Unlike `html.parser`, it also replaces single tags, and leaves the rest of the markup as it is.
"""

import html
import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

# Each alternative consumes all that it scans, also if its end is missing.
_MARKUP = re.compile(
    r"<!--(?:-?>|.*?(?:--!?>|\Z))"
    r"|<(?P<raw>script|style|title|iframe)(?=[\s/>])(?:[^>]*+(?<=/)>|.*?(?:</(?P=raw)[^>]*+>?|\Z))"
    r"|<(?P<end>/?)(?P<tag>[a-z][^\s/>]*+)"
    r"""(?P<attributes>(?:[^>=]++|=\s*+(?:"[^"]*+"?|'[^']*+'?)?)*+)>?"""
    r"|<[!?/][^>]*+>?",
    re.DOTALL | re.IGNORECASE,
)
_ATTRIBUTE = re.compile(r"""([^\s=/]++)(?:\s*+=\s*+(?:"([^"]*+)"?|'([^']*+)'?|(\S*+)))?""")
_HUGE_REFERENCE = re.compile(r"&#[0-9]{20,};?")  # `html.unescape` raises an error for some


class HtmlTag(NamedTuple):
    """A start tag or an end tag."""

    name: str
    attributes: dict[str, str]
    is_end: bool


def read_tokens(markup: str) -> Iterator[HtmlTag | str]:
    """Yield the tags and the texts between them, without comments, scripts and style sheets."""
    position = 0
    for match in _MARKUP.finditer(markup):
        yield unescape(markup[position : match.start()])
        position = match.end()
        if match["tag"]:
            attributes = {} if match["end"] else _read_attributes(match["attributes"])
            yield HtmlTag(match["tag"].lower(), attributes, bool(match["end"]))
    yield unescape(markup[position:])


def find_style_sheets(markup: str) -> Iterator[str]:
    for match in _MARKUP.finditer(markup):
        if (match["raw"] or "").lower() == "style":
            yield match[0].partition(">")[2]


def find_elements(markup: str, tag: str) -> Iterator[dict[str, str]]:
    """Yield the attributes of each element with this lower-case name."""
    for match in _MARKUP.finditer(markup):
        if not match["end"] and (match["tag"] or "").lower() == tag:
            yield _read_attributes(match["attributes"])


def replace_tags(markup: str, tag: str, write: Callable[[dict[str, str]], str]) -> str:
    """Replace each start tag with this lower-case name, given its attributes."""

    def replace(match: re.Match[str]) -> str:
        is_wanted = not match["end"] and (match["tag"] or "").lower() == tag
        return write(_read_attributes(match["attributes"])) if is_wanted else match[0]

    return _MARKUP.sub(replace, markup)


def unescape(text: str) -> str:
    return html.unescape(_HUGE_REFERENCE.sub("\ufffd", text)) if "&" in text else text


def _read_attributes(source: str) -> dict[str, str]:
    found: dict[str, str] = {}
    for match in _ATTRIBUTE.finditer(source):
        found.setdefault(match[1].lower(), unescape(match[2] or match[3] or match[4] or ""))
    return found
