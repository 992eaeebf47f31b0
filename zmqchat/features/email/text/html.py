"""Converts the HTML of an e-mail to text, in linear time and without loading anything.

It has its own tokenizer, because `html.parser` takes quadratic time for unclosed tags, and raises
an error for some declarations, in Python versions that we support.
"""

from __future__ import annotations

import html
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field

from zmqchat.features.email.text import lists
from zmqchat.features.email.text.looks import SEE_THROUGH, Look, read_hue, read_look
from zmqchat.features.email.text.outline import Box, Outline
from zmqchat.features.email.text.styles import ZERO, StyleSheet, hides_content
from zmqchat.features.email.text.tables import Table, read_span
from zmqchat.features.email.text.typesetting import add_typesetting
from zmqchat.protocol.formatted_text import MARK, strike

MAX_DEPTH = 500  # deeper elements get the state of their ancestor
_MAX_INDENT = 8  # levels of quotes or lists; more would make the output quadratic

# Each alternative consumes all that it scans, also if its end is missing. No repetition in
# `attributes` may fail halfway: Python before 3.11.5 would mismatch the possessive group.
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
_INVISIBLE = re.compile(f"[\x00\u00ad\u034f\u200b\ufeff{MARK}]")
_STRUCK = re.compile("\0([^\0]*+)\0")  # until a line is complete, NUL surrounds such text
_STRUCK_GAP = re.compile(r"\0(\s*+)\0")
_RELATIVE_SIZE = ("em", "%", "inherit")
_HIDDEN_START, _HIDDEN_END = "[hidden text]", "[end of hidden text]"
_HIDDEN = re.compile(
    rf"^{re.escape(_HIDDEN_START)}\n.*?(?:^{re.escape(_HIDDEN_END)}$|\Z)", re.DOTALL | re.MULTILINE
)
_EXPONENT = re.compile(r"[-+\u2212]?\d")
_LINK = re.compile(r"(https?://|mailto:|tel:)(.+)", re.IGNORECASE)

_VOID = {"area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "wbr"}
_HEADINGS = {"h1", "h2", "h3", "h4", "h5", "h6"}
_PARAGRAPHS = {"p", "pre", *_HEADINGS}
_BLOCKS = _PARAGRAPHS | {
    *("address", "article", "aside", "blockquote", "caption", "center", "dd", "div", "dl", "dt"),
    *("fieldset", "figure", "footer", "form", "header", "hr", "li", "main", "nav", "ol"),
    *("section", "table", "tr", "ul"),
}
_STRIKING = {"del", "s", "strike"}
_CELLS = {"td", "th"}
_ROW_GROUPS = {"caption", "colgroup", "tbody", "tfoot", "thead"}
_TABLE_PARTS = {"tr", *_CELLS, *_ROW_GROUPS}
_TABLE_FRAME = {"table", *_TABLE_PARTS} - {"caption", *_CELLS}  # its text is moved out of the table
_OWN_FONT = {"button", "select", "table", "textarea"}  # they may not inherit the font size
# The open elements that a start tag closes, since their end tags are optional.
_CLOSES = {tag: {"p"} for tag in _BLOCKS} | {
    **{tag: {"p", *_HEADINGS} for tag in _HEADINGS},
    **{tag: {"p", "dd", "dt"} for tag in ("dd", "dt")},
    **{tag: {"p", "caption", "colgroup", *_CELLS} for tag in _CELLS},
    **{tag: {"p", *_TABLE_PARTS} for tag in _ROW_GROUPS},
    **{tag: {tag} for tag in ("a", "button", "option")},
    "li": {"p", "li"},
    "tr": {"p", "caption", "colgroup", "tr", *_CELLS},
}
_CLOSABLE = set[str]().union(*_CLOSES.values())
# The open elements that no start tag inside of an element closes.
_SHIELDS = {tag: {"a"} for tag in _BLOCKS} | {
    **{tag: {"a", "li", "dd", "dt"} for tag in ("blockquote", "dl", "ol", "ul")},
    "table": _CLOSABLE,
}


def html_to_text(markup: str) -> str:
    """Return the text. Quotes start with ``>``, and a link is ``label (target)``.

    Data tables and struck-out text have the marks of `formatted_text`.
    Text that seems invisible comes last, between two marker lines; see `split_hidden`.
    """
    return _convert(markup).finish()


def read_outline(markup: str) -> Outline:
    converter = _convert(markup)
    converter.finish()
    return converter.outline


def _convert(markup: str) -> _Converter:
    sheets = (one[0] for one in _MARKUP.finditer(markup) if (one["raw"] or "").lower() == "style")
    converter = _Converter(StyleSheet(sheet.partition(">")[2] for sheet in sheets))
    position = 0
    for match in _MARKUP.finditer(markup):
        converter.add_text(_unescape(markup[position : match.start()]))
        position = match.end()
        if match["end"]:
            converter.close(match["tag"].lower())
        elif match["tag"]:
            converter.open(match["tag"].lower(), _read_attributes(match["attributes"]))
    converter.add_text(_unescape(markup[position:]))
    return converter


def mark_hidden(text: str) -> str:
    return f"{_HIDDEN_START}\n{text}\n{_HIDDEN_END}"


def split_hidden(text: str) -> tuple[str, str]:
    """Return the visible text, and the hidden text with its markers."""
    hidden = _HIDDEN.findall(text)
    return (_HIDDEN.sub("", text).strip("\n") if hidden else text), "\n".join(hidden)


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


def _link_suffix(label: str, href: str) -> str:
    """Return the target as it follows the label, or nothing if the label already shows it."""
    match = _LINK.fullmatch("".join(_INVISIBLE.sub("", href).split()))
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


def _mark_struck(line: str) -> str:
    return _STRUCK.sub(lambda run: strike(run[1]), _STRUCK_GAP.sub(r"\1", line))


@dataclass(slots=True)
class _Element:
    """An open element, with the state that it passes on to its content."""

    tag: str = ""
    is_hidden: bool = False
    is_tiny: bool = False  # layouts set a font size of 0, and reset it further inside
    is_invisible: bool = False  # by ``visibility``, which the content can reset too
    closable: frozenset[str] = frozenset()  # the open elements that a start tag can close
    outside: _Element | None = None  # for the frame of a table: the table's parent
    keeps_spaces: bool = False
    is_struck: bool = False
    has_border: bool = False
    quotes: int = 0
    lists: int = 0
    breaks: int = 0  # before and after it: 1 starts a line, and 2 a paragraph
    number: int | None = None  # of the next item, in a numbered list
    numbering: str = ""
    style: dict[str, str] = field(default_factory=dict)
    look: Look = field(default_factory=dict)
    hue: str = ""  # of the background of a row or a cell
    box: Box | None = None


class _Converter:
    def __init__(self, sheet: StyleSheet) -> None:
        self.outline = Outline()
        self._follows_digit = False  # in this line, and not a raised one
        self._sheet = sheet
        self._hidden: list[str] = []
        self._stack = [_Element()]
        self._open: Counter[str] = Counter()  # within the innermost table, which end tags stay in
        self._tables: list[tuple[Table, Counter[str]]] = []  # with the elements open around each
        self._output: list[str] = []  # all pieces and line ends, from which cells are cut
        self._lines: list[str] = []
        self._pieces: list[str] = []  # of the current line
        self._prefix = ""  # its quote marks
        self._bullet = ""
        self._wants_gap = False
        self._href = ""
        self._label: list[str] = []

    def open(self, tag: str, attributes: dict[str, str]) -> None:
        if tag in _TABLE_PARTS and not self._open["table"]:
            attributes = {}  # browsers ignore the tag
        if tag == "table" and self._stack[-1].tag in _TABLE_FRAME:
            self.close("table")
        while not self._stack[-1].closable.isdisjoint(_CLOSES.get(tag, ())):
            self._pop()
        parent = self._stack[-1]
        element = self._inherit(parent, tag, attributes)
        if element.breaks or tag == "br" or tag in _CELLS:
            self._hidden.append(" " if tag in _CELLS else "\n")
        if not element.is_hidden:
            self._break(element.breaks)
            self._start(element, parent, attributes)
        if tag not in _VOID and len(self._stack) <= MAX_DEPTH:
            self._stack.append(element)
            self._enter_table_part(element, attributes)
            self._open[tag] += 1

    def close(self, tag: str) -> None:
        if tag in _HEADINGS:  # each of their end tags closes any heading
            tag = next((one for one in _HEADINGS if self._open[one]), tag)
        if self._open[tag]:
            while self._pop() != tag:
                pass
        elif tag in {"br", "p"}:  # browsers add the start tag
            self._break(1)

    def add_text(self, text: str) -> None:
        element = self._stack[-1].outside or self._stack[-1]
        if not (text := _INVISIBLE.sub("", text)):
            return
        if element.is_hidden or element.is_tiny or element.is_invisible:
            self._hidden.append(text if element.keeps_spaces else _SPACES.sub(" ", text))
            return
        self._hidden.append(" ")
        if self._href:
            self._label.append(text)
        self.outline.add_text(
            text, element.look | {"link": self._href} if self._href else element.look
        )
        is_raised = "raised" in element.look
        if is_raised and self._follows_digit and _EXPONENT.match(text):
            text = f"^{text}"  # or 19 with a raised 99 would read as 1999
        self._follows_digit = not is_raised and text[-1].isdigit()
        if element.keeps_spaces:
            first, *others = text.replace("\r\n", "\n").split("\n")
            self._write(first, is_struck=element.is_struck)
            for line in others:
                self._end_line()
                self._write(line, is_struck=element.is_struck)
        else:
            text = _SPACES.sub(" ", text)
            follows_space = not self._pieces or self._pieces[-1].endswith(" ")
            self._write(text.lstrip(" ") if follows_space else text, is_struck=element.is_struck)

    def finish(self) -> str:
        while len(self._stack) > 1:
            self._pop()
        self._break(1)
        while self._lines and not self._lines[-1].strip("> "):
            self._lines.pop()
        lines = (" ".join(line.split()) for line in "".join(self._hidden).split("\n"))
        if hidden := [line for line in lines if line.strip(" \u200c")]:
            self._add_line("", "")
            self._lines.append(mark_hidden("\n".join(hidden)))
        return "\n".join(self._lines)

    def _inherit(self, parent: _Element, tag: str, attributes: dict[str, str]) -> _Element:
        closable = parent.closable.difference(_SHIELDS.get(tag, ())) | _CLOSABLE & {tag}
        outside = parent.outside or parent
        parent = parent if tag in _TABLE_PARTS else outside
        style = self._sheet.apply(tag, attributes)
        display = "block" if tag in _BLOCKS - _TABLE_FRAME else "inline"
        has_size = tag in _OWN_FONT or (tag == "font" and "size" in attributes)
        size = style.get("font-size", "medium" if has_size else "inherit")
        visibility = style.get("visibility", "hidden" if parent.is_invisible else "visible")
        is_relative = size.endswith(_RELATIVE_SIZE) and not size.endswith("rem")
        # Gmail indents new text with a blockquote that has no border.
        is_indent = style.get("border") == "none" and "border-left" not in style
        is_quote = tag == "blockquote" and (attributes.get("type") == "cite" or not is_indent)
        # Outlook writes each line as a paragraph without margins.
        is_line = attributes.get("class", "").startswith("Mso") or ZERO.fullmatch(
            style.get("margin", style.get("margin-bottom", ""))
        )
        decoration = style.get("text-decoration", "line-through" if tag in _STRIKING else "")
        is_block = tag in _BLOCKS or (style.get("display") == "block" and tag not in _VOID)
        is_inline = not (is_block or tag in _TABLE_PARTS or tag in {"html", "body"})
        hue = ""
        if tag in _TABLE_PARTS:
            background = style.get("background", attributes.get("bgcolor", ""))
            hue = parent.hue if background in SEE_THROUGH else read_hue(background)
        look = read_look(parent.look, tag, attributes, style, is_inline=is_inline)
        add_typesetting(look, tag, attributes, style)
        return _Element(
            tag,
            is_hidden=parent.is_hidden
            or tag == "template"
            or hides_content(style, "none" if "hidden" in attributes else display),
            is_tiny=bool(ZERO.fullmatch(size)) or (parent.is_tiny and is_relative),
            is_invisible=visibility == "hidden",
            closable=closable,
            outside=outside if tag in _TABLE_FRAME else None,
            keeps_spaces=parent.keeps_spaces
            or tag == "pre"
            or style.get("white-space", "").startswith("pre"),
            is_struck=parent.is_struck or "line-through" in decoration,
            has_border="solid" in style.get("border", ""),
            quotes=min(parent.quotes + is_quote, _MAX_INDENT),
            lists=min(parent.lists + (tag in {"ol", "ul"}), _MAX_INDENT),
            breaks=2 if tag in _PARAGRAPHS and not is_line else int(is_block),
            style=style,
            look=look,
            hue=hue,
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
                element.number = lists.read_number(attributes.get("start", ""), 1)
                element.numbering = lists.read_numbering(attributes, element.style)
            case "li":
                self._start_item(element, parent, attributes)
            case "a":
                self._end_link()
                self._href = attributes.get("href", "")
            case "img":
                self._add_image(element, attributes)

    def _start_item(self, item: _Element, parent: _Element, attributes: dict[str, str]) -> None:
        mark = "-"
        if parent.number is not None:
            number = lists.read_number(attributes.get("value", ""), parent.number)
            numbering = lists.read_numbering(attributes, item.style) or parent.numbering
            mark = f"{lists.write_label(number, numbering)}."
            parent.number = number + 1
        self._bullet = f"{'  ' * (item.lists - 1)}{mark} "
        self.outline.items.add(self.outline.length)

    def _add_image(self, image: _Element, attributes: dict[str, str]) -> None:
        alt = attributes.get("alt", "")
        if not any(map(str.isalnum, alt)):
            self.add_text(alt)  # an emoji that was sent as a picture
            if alt.strip():
                return
        if not image.is_invisible:
            self.outline.add_image(attributes, image.style, self._href, is_quoted=image.quotes > 0)

    def _pop(self) -> str:
        element = self._stack[-1]
        if element.breaks:
            self._hidden.append("\n")
        if not element.is_hidden:
            if element.tag == "a":
                self._end_link()
            elif element.tag == "li":
                self._bullet = ""
            self._break(element.breaks)
        self._open[self._stack.pop().tag] -= 1
        if self._tables:
            self._leave_table_part(element)
        return element.tag

    def _enter_table_part(self, element: _Element, attributes: dict[str, str]) -> None:
        tag, position = element.tag, len(self._output)
        if tag == "table":
            has_border = not ZERO.fullmatch(attributes.get("border", "0"))
            self._tables.append((Table(len(self._lines), position, has_border), self._open))
            self._open = Counter()
        elif self._tables and not element.is_hidden:
            table = self._tables[-1][0]
            table.is_layout |= tag == "blockquote" or len(self._stack) > MAX_DEPTH
            if tag == "tr":
                table.end_row()
            elif tag in _ROW_GROUPS:
                table.end_group()
            elif tag in _CELLS:
                element.box = Box(
                    start=self.outline.length,
                    first_image=len(self.outline.images),
                    hue=element.hue,
                    is_heading=tag == "th",
                    columns=read_span(attributes.get("colspan", "")),
                    rows=read_span(attributes.get("rowspan", "")),
                )
                table.start_cell(position, element.box, has_border=element.has_border)

    def _leave_table_part(self, element: _Element) -> None:
        table = self._tables[-1][0]
        if element.tag == "table":
            self._open = self._tables.pop()[1]
            if not element.is_hidden:
                self._end_table(table, "> " * element.quotes)
        elif element.tag in _ROW_GROUPS:
            table.end_group()
        elif element.tag == "tr" and not element.is_hidden:
            table.end_row(even_if_empty=True)
        elif element.box:
            element.box.end = self.outline.length
            element.box.end_image = len(self.outline.images)
            table.end_cell(len(self._output))

    def _end_table(self, table: Table, prefix: str) -> None:
        """Replace the prose that was written for a table, if it has turned out to have data."""
        if lines := table.write(self._output):
            self.outline.tables.append(table.list_boxes())
            del self._lines[table.first_line :]
            self._add_line(prefix, "")
            self._lines += (prefix + _mark_struck(line) for line in lines)
            self._wants_gap = True
        if self._tables:
            outer = self._tables[-1][0]
            outer.is_layout |= table.is_layout or bool(lines)
            outer.inner_levels = max(outer.inner_levels, table.inner_levels + 1)

    def _end_link(self) -> None:
        suffix = _link_suffix("".join(self._label).strip(), self._href)
        self._href, self._label = "", []
        self.outline.end_link()
        self._write(suffix if self._pieces else suffix.lstrip())

    def _write(self, text: str, *, is_struck: bool = False) -> None:
        if not text:
            return
        if is_struck and (words := text.strip()):
            text = text.replace(words, f"\0{words}\0", 1)
        if not self._pieces:
            self._prefix = "> " * self._stack[-1].quotes
            if self._wants_gap:
                was_quoted = bool(self._lines) and self._lines[-1].startswith(">")
                self._add_line(self._prefix if was_quoted else "", "")
            text, self._bullet, self._wants_gap = self._bullet + text, "", False
        self._pieces.append(text)
        self._output.append(text)

    def _break(self, count: int) -> None:
        if count and self._pieces:
            self._end_line()
        elif count:
            self.outline.end_line()
        self._wants_gap |= count == 2

    def _end_line(self) -> None:
        prefix = self._prefix if self._pieces else "> " * self._stack[-1].quotes
        self._add_line(prefix, _mark_struck("".join(self._pieces).replace("\xa0", " ")))
        self._output.append("\n")
        self.outline.end_line()
        self._follows_digit = False
        self._pieces = []

    def _add_line(self, prefix: str, text: str) -> None:
        """Add the line, unless it is blank and the first, or follows a blank one."""
        if text.strip(" \t\u200c"):  # newsletters pad their preview with that character
            self._lines.append(prefix + text.rstrip())
        elif self._lines and self._lines[-1].strip("> "):
            self._lines.append(prefix.rstrip())
