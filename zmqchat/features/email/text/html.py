"""Converts the HTML of an e-mail to text, in linear time and without loading anything."""

import re
from collections import Counter

from zmqchat.features.email.text import lists, spacing, ticks
from zmqchat.features.email.text.elements import (
    CELLS,
    CLOSES,
    HEADINGS,
    ROW_GROUPS,
    TABLE_FRAME,
    TABLE_PARTS,
    VOID,
    OpenElement,
    make_element,
)
from zmqchat.features.email.text.outline import Box, Outline
from zmqchat.features.email.text.styles import ZERO, StyleSheet
from zmqchat.features.email.text.tables import Table, read_span
from zmqchat.features.email.text.tokenizer import find_style_sheets, read_tokens
from zmqchat.protocol.formatted_text import MARK, strike

MAX_DEPTH = 500  # deeper elements get the state of their ancestor


_SPACES = re.compile(r"[ \t\r\n\f]+")
_INVISIBLE = re.compile(f"[\x00\u00ad\u034f\u200b\ufeff{MARK}]")
_STRUCK = re.compile("\0([^\0]*+)\0")  # until a line is complete, NUL surrounds such text
_STRUCK_GAP = re.compile(r"\0(\s*+)\0")
_HIDDEN_START, _HIDDEN_END = "[hidden text]", "[end of hidden text]"
_HIDDEN = re.compile(
    rf"^{re.escape(_HIDDEN_START)}\n.*?(?:^{re.escape(_HIDDEN_END)}$|\Z)", re.DOTALL | re.MULTILINE
)
_EXPONENT = re.compile(r"[-+\u2212]?\d")
_LINK = re.compile(r"(https?://|mailto:|tel:)(.+)", re.IGNORECASE)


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
    converter = _Converter(StyleSheet(find_style_sheets(markup)))
    for token in read_tokens(markup):
        if isinstance(token, str):
            converter.add_text(token)
        elif token.is_end:
            converter.close(token.name)
        else:
            converter.open(token.name, token.attributes)
    return converter


def mark_hidden(text: str) -> str:
    return f"{_HIDDEN_START}\n{text}\n{_HIDDEN_END}"


def split_hidden(text: str) -> tuple[str, str]:
    """Return the visible text, and the hidden text with its markers."""
    hidden = _HIDDEN.findall(text)
    return (_HIDDEN.sub("", text).strip("\n") if hidden else text), "\n".join(hidden)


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


class _Converter:
    def __init__(self, sheet: StyleSheet) -> None:
        self.outline = Outline()
        self._follows_digit = False  # in this line, and not a raised one
        self._follows_edge = False  # of an element that stands apart
        self._sheet = sheet
        self._hidden: list[str] = []
        self._stack = [OpenElement()]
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
        if tag in TABLE_PARTS and not self._open["table"]:
            attributes = {}  # browsers ignore the tag
        if tag == "table" and self._stack[-1].tag in TABLE_FRAME:
            self.close("table")
        while not self._stack[-1].closable.isdisjoint(CLOSES.get(tag, ())):
            self._pop()
        parent = self._stack[-1]
        element = make_element(self._sheet, parent, tag, attributes)
        if element.breaks or tag == "br" or tag in CELLS:
            self._hidden.append(" " if tag in CELLS else "\n")
        if not element.is_hidden:
            self._break(element.breaks)
            self._follows_edge |= element.is_apart
            self._start(element, parent, attributes)
        if tag not in VOID and len(self._stack) <= MAX_DEPTH:
            self._stack.append(element)
            self._enter_table_part(element, attributes)
            self._open[tag] += 1

    def close(self, tag: str) -> None:
        if tag in HEADINGS:  # each of their end tags closes any heading
            tag = next((one for one in HEADINGS if self._open[one]), tag)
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
        text = ticks.write_font_boxes(text, element.look.get("symbol", ""))
        if self._href:
            self._label.append(text)
        self.outline.add_text(
            text, element.look | {"link": self._href} if self._href else element.look
        )
        is_raised = "raised" in element.look
        if is_raised and self._follows_digit and _EXPONENT.match(text):
            text = f"^{text}"  # or 19 with a raised 99 would read as 1999
        elif self._follows_edge and self._pieces and spacing.needs_space(self._pieces[-1], text):
            self._write(" ")
        self._follows_edge = False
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

    def _start(self, element: OpenElement, parent: OpenElement, attributes: dict[str, str]) -> None:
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
            case "input" if not element.is_invisible:
                self.add_text(ticks.write_input(attributes))
                self._follows_edge = True
            case "img":
                self._add_image(element, attributes)

    def _start_item(
        self, item: OpenElement, parent: OpenElement, attributes: dict[str, str]
    ) -> None:
        mark = "-"
        if parent.number is not None:
            number = lists.read_number(attributes.get("value", ""), parent.number)
            numbering = lists.read_numbering(attributes, item.style) or parent.numbering
            mark = f"{lists.write_label(number, numbering)}."
            parent.number = number + 1
        self._bullet = f"{'  ' * (item.lists - 1)}{mark} "
        self.outline.items.add(self.outline.length)

    def _add_image(self, image: OpenElement, attributes: dict[str, str]) -> None:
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
            self._follows_edge |= element.is_apart
            self._break(element.breaks)
        self._open[self._stack.pop().tag] -= 1
        if self._tables:
            self._leave_table_part(element)
        return element.tag

    def _enter_table_part(self, element: OpenElement, attributes: dict[str, str]) -> None:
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
            elif tag in ROW_GROUPS:
                table.end_group()
            elif tag in CELLS:
                element.box = Box(
                    start=self.outline.length,
                    first_image=len(self.outline.images),
                    hue=element.hue,
                    is_heading=tag == "th",
                    columns=read_span(attributes.get("colspan", "")),
                    rows=read_span(attributes.get("rowspan", "")),
                )
                table.start_cell(position, element.box, has_border=element.has_border)

    def _leave_table_part(self, element: OpenElement) -> None:
        table = self._tables[-1][0]
        if element.tag == "table":
            self._open = self._tables.pop()[1]
            if not element.is_hidden:
                self._end_table(table, "> " * element.quotes)
        elif element.tag in ROW_GROUPS:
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
