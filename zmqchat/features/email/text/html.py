"""Converts the HTML of an e-mail to text, in linear time and without loading anything.

It has its own tokenizer, because `html.parser` takes quadratic time for unclosed tags, and raises
an error for some declarations, in Python versions that we support. Style sheets are not applied.
"""

from __future__ import annotations

import html
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

MAX_DEPTH = 500  # deeper elements get the state of their ancestor
_MAX_INDENT = 8  # levels of quotes or lists; more would make the output quadratic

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
_SPACES = re.compile(r"[ \t\r\n\f]+")
_INVISIBLE = re.compile("[\x00\u00ad\u034f\u200b\ufeff]")
_ZERO = re.compile(r"(?:0++(?:\.0*+)?|\.0++)(?:[a-z]{2,3}|%)?")
_RELATIVE_SIZE = ("em", "%", "inherit")
_LINK = re.compile(r"(https?://|mailto:|tel:)(.+)", re.IGNORECASE)

_VOID = {"area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "wbr"}
_PARAGRAPHS = {"p", "h1", "h2", "h3", "h4", "h5", "h6", "pre"}
_BLOCKS = _PARAGRAPHS | {
    *("address", "article", "aside", "blockquote", "caption", "center", "dd", "div", "dl", "dt"),
    *("fieldset", "figure", "footer", "form", "header", "hr", "li", "main", "nav", "ol"),
    *("section", "table", "tr", "ul"),
}
_CELLS = {"td", "th"}
# The open elements that a start tag closes, since their end tags are optional.
_CLOSES = {tag: {"p"} for tag in _BLOCKS} | {
    "a": {"a"},
    "li": {"p", "li"},
    "td": {"p", *_CELLS},
    "th": {"p", *_CELLS},
    "tr": {"p", "tr", *_CELLS},
}


def html_to_text(markup: str) -> str:
    """Return the visible text. Quotes start with ``>``, and a link is ``label (target)``."""
    converter, position = _Converter(), 0
    for match in _MARKUP.finditer(markup):
        converter.add_text(_unescape(markup[position : match.start()]))
        position = match.end()
        if match["end"]:
            converter.close(match["tag"].lower())
        elif match["tag"]:
            converter.open(match["tag"].lower(), _read_attributes(match["attributes"]))
    converter.add_text(_unescape(markup[position:]))
    return converter.finish()


def find_elements(markup: str, tag: str) -> Iterator[dict[str, str]]:
    """Yield the attributes of each element with this lower-case name."""
    for match in _MARKUP.finditer(markup):
        if not match["end"] and (match["tag"] or "").lower() == tag:
            yield _read_attributes(match["attributes"])


def _unescape(text: str) -> str:
    return html.unescape(_HUGE_REFERENCE.sub("\ufffd", text)) if "&" in text else text


def _read_attributes(source: str) -> dict[str, str]:
    found: dict[str, str] = {}
    for match in _ATTRIBUTE.finditer(source):
        found.setdefault(match[1].lower(), _unescape(match[2] or match[3] or match[4] or ""))
    return found


def _read_style(source: str) -> Iterator[tuple[str, str]]:
    for declaration in source.lower().split(";"):
        name, _, value = declaration.partition(":")
        yield name.strip(), value.partition("!")[0].strip()


def _is_hidden(style: dict[str, str]) -> bool:
    is_flat = any(_ZERO.fullmatch(style.get(name, "")) for name in ("height", "max-height"))
    return (
        style.get("display") == "none"
        or style.get("visibility") == "hidden"
        or bool(_ZERO.fullmatch(style.get("opacity", "")))
        or (is_flat and style.get("overflow") == "hidden")
    )


def _link_suffix(label: str, href: str) -> str:
    """Return the target as it follows the label, or nothing if the label already shows it."""
    match = _LINK.fullmatch("".join(href.split()))
    if not match or not label:
        return ""
    scheme, target = match[1].lower(), match[2]
    if scheme == "mailto:":
        address = target.partition("?")[0]
        return f" <{address}>" if address and address not in label else ""
    if scheme == "tel:":
        return "" if any(map(str.isdigit, label)) else f" ({target})"
    is_shown = label.rstrip("/") in {target.rstrip("/"), match[0].rstrip("/")}
    return "" if is_shown else f" ({match[0]})"


@dataclass(slots=True)
class _Element:
    """An open element, with the state that it passes on to its content."""

    tag: str = ""
    is_hidden: bool = False
    is_tiny: bool = False  # layouts set a font size of 0, and reset it further inside
    keeps_spaces: bool = False
    quotes: int = 0
    lists: int = 0
    breaks: int = 0  # before and after it: 1 starts a line, and 2 a paragraph
    number: int | None = None  # of the next item, in a numbered list


class _Converter:
    def __init__(self) -> None:
        self._stack = [_Element()]
        self._open: Counter[str] = Counter()
        self._lines: list[str] = []
        self._pieces: list[str] = []  # of the current line
        self._prefix = ""  # its quote marks
        self._bullet = ""
        self._wants_gap = False
        self._href = ""
        self._label: list[str] = []

    def open(self, tag: str, attributes: dict[str, str]) -> None:
        while self._stack[-1].tag in _CLOSES.get(tag, ()):
            self._pop()
        parent = self._stack[-1]
        element = self._inherit(parent, tag, attributes)
        if not element.is_hidden:
            self._break(element.breaks)
            self._start(element, parent, attributes)
        if tag not in _VOID and len(self._stack) <= MAX_DEPTH:
            self._stack.append(element)
            self._open[tag] += 1

    def close(self, tag: str) -> None:
        if self._open[tag]:
            while self._pop() != tag:
                pass

    def add_text(self, text: str) -> None:
        element = self._stack[-1]
        if not text or element.is_hidden or element.is_tiny:
            return
        text = _INVISIBLE.sub("", text)
        if self._href:
            self._label.append(text)
        if element.keeps_spaces:
            first, *others = text.replace("\r\n", "\n").split("\n")
            self._write(first)
            for line in others:
                self._end_line()
                self._write(line)
        else:
            text = _SPACES.sub(" ", text)
            follows_space = not self._pieces or self._pieces[-1].endswith(" ")
            self._write(text.lstrip(" ") if follows_space else text)

    def finish(self) -> str:
        while len(self._stack) > 1:
            self._pop()
        self._break(1)
        while self._lines and not self._lines[-1].strip("> "):
            self._lines.pop()
        return "\n".join(self._lines)

    @staticmethod
    def _inherit(parent: _Element, tag: str, attributes: dict[str, str]) -> _Element:
        style = dict(_read_style(attributes["style"])) if "style" in attributes else {}
        size = style.get("font-size", "inherit")
        is_relative = size.endswith(_RELATIVE_SIZE) and not size.endswith("rem")
        # Gmail indents new text with a blockquote that has no border.
        is_indent = style.get("border") == "none" and "border-left" not in style
        is_quote = tag == "blockquote" and (attributes.get("type") == "cite" or not is_indent)
        # Outlook writes each line as a paragraph without margins.
        is_line = attributes.get("class", "").startswith("Mso") or _ZERO.fullmatch(
            style.get("margin", style.get("margin-bottom", ""))
        )
        return _Element(
            tag,
            is_hidden=parent.is_hidden
            or "hidden" in attributes
            or tag == "template"
            or _is_hidden(style),
            is_tiny=bool(_ZERO.fullmatch(size)) or (parent.is_tiny and is_relative),
            keeps_spaces=parent.keeps_spaces
            or tag == "pre"
            or style.get("white-space", "").startswith("pre"),
            quotes=min(parent.quotes + is_quote, _MAX_INDENT),
            lists=min(parent.lists + (tag in {"ol", "ul"}), _MAX_INDENT),
            breaks=2 if tag in _PARAGRAPHS and not is_line else int(tag in _BLOCKS),
        )

    def _start(self, element: _Element, parent: _Element, attributes: dict[str, str]) -> None:
        match element.tag:
            case "br":
                self._end_line()
            case "hr":
                self._write("---")
                self._end_line()
            case "td" | "th":
                self.add_text(" ")
            case "ol":
                start = attributes.get("start", "")
                element.number = int(start) if re.fullmatch(r"[0-9]{1,6}", start) else 1
            case "li":
                mark = "-"
                if parent.number is not None:
                    mark = f"{parent.number}."
                    parent.number += 1
                self._bullet = f"{'  ' * (element.lists - 1)}{mark} "
            case "a":
                self._end_link()
                self._href = attributes.get("href", "")
            case "img" if not any(map(str.isalnum, attributes.get("alt", ""))):
                self.add_text(attributes.get("alt", ""))  # an emoji that was sent as a picture

    def _pop(self) -> str:
        element = self._stack[-1]
        if not element.is_hidden:
            if element.tag == "a":
                self._end_link()
            elif element.tag == "li":
                self._bullet = ""
            self._break(element.breaks)
        self._open[self._stack.pop().tag] -= 1
        return element.tag

    def _end_link(self) -> None:
        suffix = _link_suffix("".join(self._label).strip(), self._href)
        self._href, self._label = "", []
        self._write(suffix if self._pieces else suffix.lstrip())

    def _write(self, text: str) -> None:
        if not text:
            return
        if not self._pieces:
            self._prefix = "> " * self._stack[-1].quotes
            if self._wants_gap:
                was_quoted = bool(self._lines) and self._lines[-1].startswith(">")
                self._add_line(self._prefix if was_quoted else "", "")
            text, self._bullet, self._wants_gap = self._bullet + text, "", False
        self._pieces.append(text)

    def _break(self, count: int) -> None:
        if count and self._pieces:
            self._end_line()
        self._wants_gap |= count == 2

    def _end_line(self) -> None:
        prefix = self._prefix if self._pieces else "> " * self._stack[-1].quotes
        self._add_line(prefix, "".join(self._pieces).replace("\xa0", " "))
        self._pieces = []

    def _add_line(self, prefix: str, text: str) -> None:
        """Add the line, unless it is blank and the first, or follows a blank one."""
        if text.strip(" \t\u200c"):  # newsletters pad their preview with that character
            self._lines.append(prefix + text.rstrip())
        elif self._lines and self._lines[-1].strip("> "):
            self._lines.append(prefix.rstrip())
