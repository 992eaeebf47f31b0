"""Makes the layout of a mail. A node runs this in the worker process.

The desk never shows a mail's HTML. It shows the stored plain text, and the *layout* says which
ranges of it are bold, links or table cells, and where pictures go. There are three steps:

1. `read_outline` lists the HTML's visible characters, and the *runs* of them that have a style.
2. `Matching` finds the offset of each of these characters in the stored text.
3. `_Builder` turns each run into a *mark* at those offsets. Marks of the kind ``syntax`` hide what
   only imitates formatting in plain text, such as asterisks and a link's URL.

>>> from zmqchat.features.email.layout.records import Markup
>>> from zmqchat.features.email.text.html import read_outline
>>> html = 'The <b>blue</b> <a href="https://a.example">lamp</a>, please'
>>> text = "The *blue* lamp <https://a.example>, please"
>>> source = LayoutSource(Markup(html, files={}), body=text, text=text)
>>> for mark in make_layout(source, read_outline(html), clean=str).marks:
...     (mark.kind, mark.start, text[mark.start : mark.end], mark.value)
('syntax', 9, '*', '')
('syntax', 4, '*', '')
('bold', 5, 'blue', '')
('syntax', 15, ' <https://a.example>', '')
('link', 11, 'lamp', (17, 34))

The agent reads "The blue lamp, please", and the link leads to ``text[17:34]``. If the HTML said
"red", there would be no layout, and the desk would show the text as it is.
"""

import bisect
import functools
import re
import zlib
from collections import defaultdict, deque
from collections.abc import Callable
from urllib.parse import unquote

from zmqchat.features.email.layout import grids, pictures
from zmqchat.features.email.layout.matching import (
    ABSENT,
    STRIKE_DELIMITER,
    Insertion,
    Matching,
    NoLayoutError,
)
from zmqchat.features.email.layout.records import (
    MAX_IMAGES,
    MAX_LAYOUT_BYTES,
    ONLY_LINK,
    Cell,
    Grid,
    Layout,
    LayoutSource,
    Mark,
    Picture,
    Target,
)
from zmqchat.features.email.text.html import split_hidden
from zmqchat.features.email.text.outline import Box, Image, Outline, Run
from zmqchat.features.email.text.typesetting import SYMBOLS
from zmqchat.protocol.formatted_text import MARK

# A user name in a URL can disguise its host.
_TARGET = re.compile(r"https?://[^/?#@\\]++(?:[/?#].*)?|(?:mailto|tel):.+", re.IGNORECASE)
_URL_NOISE = re.compile(r"[\t\r\n]")  # browsers ignore it
_ADDRESS = re.compile(r"^(?:mailto|tel):([^?]*).*")
_ASTRAL = re.compile("[\U00010000-\U0010ffff]")
STRUCK = re.compile(f"{MARK}~~([^{MARK}\n]*)~~{MARK}")
_LINE = re.compile(r"[^\s>](?:.*\S)?")
_EMPHASIS = "*_/"  # plain text has *bold*, _underlined_ and /italic/
_DISPENSABLE = ("size", "font", "aligned", "level", "bullet")  # the plain card lacks them too
_MAX_URL_CHARS = 8000
_MAX_PREFIX_CHARS = 40  # of an indent and a list label


def make_layout(source: LayoutSource, outline: Outline, clean: Callable[[str], str]) -> Layout:
    """Return the layout, or raise `NoLayoutError`. ``clean`` removes secrets from a text."""
    layout = _Builder(source, outline, clean).build()
    _convert_to_utf_16(layout, source.text)
    if len(layout.encode()) > MAX_LAYOUT_BYTES:
        layout.marks = [mark for mark in layout.marks if mark.kind not in _DISPENSABLE]
    if len(layout.encode()) > MAX_LAYOUT_BYTES:
        raise NoLayoutError("it is too large")
    return layout


class _Builder:
    """Translates the outline's tables, runs and images from HTML positions to text offsets."""

    def __init__(self, source: LayoutSource, outline: Outline, clean: Callable[[str], str]) -> None:
        self._text = source.text
        self._files = source.markup.files
        self._read_url = functools.cache(functools.partial(_read_url, clean))
        self._outline = outline
        body = split_hidden(source.body)[0]
        self._matching = Matching(self._outline, body, source.text, source.start)
        self._layout = Layout(zlib.adler32(source.text.encode()), [], [], [])
        self._cells: dict[int, Cell] = {}  # by the index of each image in them
        # Insertions in brackets that are not hidden yet, by position and normalized content.
        self._insertions: defaultdict[tuple[int, str], deque[Insertion]] = defaultdict(deque)
        for one in self._matching.insertions:
            if self._text[one.start] in "<([":
                name = _normalize(self._text[one.start + 1 : one.end - 1])
                self._insertions[one.position, name].append(one)

    def build(self) -> Layout:
        if len(self._outline.images) > MAX_IMAGES:
            raise NoLayoutError("it is too large")
        for boxes in self._outline.tables:
            self._add_table(boxes)
        for cell in self._layout.list_cells():
            self._layout.marks += grids.list_cell_syntax(cell, self._matching)
        self._add_struck()
        for run in self._outline.runs:
            if run.kind == "symbol":
                self._add_symbols(run)
            elif run.kind == "level":
                self._add_list_marks(run)
            else:
                self._add_run(run)
        for index, image in enumerate(self._outline.images):
            self._add_picture(image, self._cells.get(index))
        return self._layout

    def _add_table(self, boxes: list[list[Box]]) -> None:
        """Add a table unless it is folded, and note which images are in which cell."""
        tables = self._layout.tables
        if (grid := grids.make_grid(boxes, self._matching)) is None:
            return
        if tables and grid.start < tables[-1].end:
            raise NoLayoutError("tables overlap")
        tables.append(grid)
        for row, cells in zip(boxes, grid.rows, strict=True):
            for box, cell in zip(row, cells, strict=True):
                self._cells |= dict.fromkeys(range(box.first_image, box.end_image), cell)

    def _add_struck(self) -> None:
        """Mark struck-out text, which the stored text itself delimits, and hide the delimiters."""
        for found in STRUCK.finditer(self._text):
            self._layout.marks.append(Mark(*found.span(1), "struck"))
            self._hide(found.start(), found.start(1))
            self._hide(found.end(1), found.end())
        # Each remaining MARK ends the rule under a table's header.
        if STRIKE_DELIMITER.sub("", self._text).count(MARK) > len(self._layout.tables):
            raise NoLayoutError("a table is not in the HTML")

    def _add_run(self, run: Run) -> None:
        """Add the mark for a style or a link, and hide its plain-text syntax."""
        if (found := self._matching.locate(run.start, run.end)) is None:
            return
        start, end = found
        value: Target = run.value
        if run.kind == "link":
            if not (value := self._take_target(run.value, run.end)):
                return
            if value == self._text[start:end]:
                value = found
        elif run.kind == "raised" and self._matching.is_unmatched_sign(start - 1, "^"):
            self._hide(start - 1, start)
        elif run.kind in ("bold", "italic", "underlined"):
            self._hide_emphasis(start, end)
        elif run.kind == "font" and (prefix := self._read_prefix(start)).isspace():
            start -= len(prefix)
        elif run.kind == "swatch" and any(map(str.isalnum, self._text[start:end])):
            return  # the plain part has words between the blocks
        self._layout.marks.append(Mark(start, end, run.kind, value))

    def _add_symbols(self, run: Run) -> None:
        """Replace single letters in a symbol font, such as Wingdings, with their symbols."""
        signs = SYMBOLS[run.value]
        for offset in self._matching.offsets[run.start : run.end]:
            if offset == ABSENT or self._text[offset] not in signs:
                continue
            neighbours = self._text[offset - 1 : offset] + self._text[offset + 1 : offset + 2]
            if not any(map(str.isalnum, neighbours)):  # a word keeps its letters
                self._layout.marks.append(
                    Mark(offset, offset + 1, "symbol", signs[self._text[offset]])
                )

    def _add_list_marks(self, run: Run) -> None:
        """Add the indent and the bullets of a list, where the text has none."""
        if (found := self._matching.locate(run.start, run.end)) is None:
            return
        if run.value != "1" and not self._read_prefix(found[0]).startswith((" ", "\t", ">")):
            self._layout.marks.append(Mark(*found, "level", run.value))
        for position in sorted(self._outline.items.intersection(range(run.start, run.end))):
            offset = self._matching.offsets[position]
            if offset != ABSENT and not self._read_prefix(offset):
                self._layout.marks.append(Mark(offset, offset + 1, "bullet"))

    def _read_prefix(self, offset: int) -> str:
        """Return what precedes the offset in its line."""
        return self._text[max(0, offset - _MAX_PREFIX_CHARS) : offset].rpartition("\n")[2]

    def _hide_emphasis(self, start: int, end: int) -> None:
        """Hide the signs around the range, and around each of its lines."""
        before = self._count_emphasis_signs(start - 1, step=-1)
        after = self._count_emphasis_signs(end, step=1)
        if self._text[end : end + 1] == " " and self._is_emphasis_sign(end + 1) and before:
            self._hide(end + 1, end + 2)  # the marked text ends with a space
        elif before and after:
            self._hide(end, end + after)
        else:
            return
        self._hide(start - before, start)
        for line in _LINE.finditer(self._text, start, end):
            for offset in (line.start(), line.end() - 1):
                is_bullet = self._text[offset + 1 : offset + 2] == " "
                if self._matching.is_unmatched_sign(offset, "*") and not is_bullet:
                    self._hide(offset, offset + 1)

    def _count_emphasis_signs(self, offset: int, step: int) -> int:
        """Count consecutive signs in one direction: at most three, as in ``*_/word/_*``."""
        count = 0
        while count < len(_EMPHASIS) and self._is_emphasis_sign(offset + count * step):
            count += 1
        return count

    def _is_emphasis_sign(self, offset: int) -> bool:
        return self._matching.is_unmatched_sign(offset, _EMPHASIS)

    def _add_picture(self, image: Image, cell: Cell | None) -> None:
        """Add a picture at its placeholder, such as ``[cid:a]``, or else beside its text."""
        offset = pictures.find_offset(image, self._matching)
        file = self._files.get(unquote(image.source).lower())
        for name in pictures.list_placeholders(image, file):
            if placeholder := self._hide_insertion(image.position, name):
                offset = placeholder.start
                break
        if cell:
            offset = min(max(offset or 0, cell.start), cell.end)
        if offset is None:
            return
        link = self._take_target(image.href, image.position)
        index = pictures.choose_file(image, file, is_in_cell=cell is not None)
        if index != ONLY_LINK or link:
            siblings = cell.pictures if cell else self._layout.pictures
            offset = max(offset, siblings[-1].position) if siblings else offset
            siblings.append(Picture(offset, index, *pictures.choose_size(image, file), link))

    def _take_target(self, href: str, position: int) -> Target:
        """Return a link's target, and hide it where the text spells it out."""
        url = self._read_url(href)
        if url and (spelled := self._hide_insertion(position, url)):
            start = self._text.find(url, spelled.start, spelled.end)
            if start >= 0:
                return start, start + len(url)
        return url

    def _hide_insertion(self, position: int, name: str) -> Insertion | None:
        """Hide and return the insertion at this position that has the name in brackets, if any."""
        if not (candidates := self._insertions.get((position, _normalize(name)))):
            return None
        insertion = candidates.popleft()
        start, end, _ = insertion
        if self._text[start - 1 : start] == " " and self._text[end : end + 1] in " \n.,;:!?)":
            start -= 1  # or "lamp <URL>, please" would read "lamp , please"
        self._hide(start, end)
        return insertion

    def _hide(self, start: int, end: int) -> None:
        self._layout.marks.append(Mark(start, end, "syntax"))


def _read_url(clean: Callable[[str], str], href: str) -> str:
    """Return a link's URL, or "" if it is not allowed or contains a secret."""
    url = _URL_NOISE.sub("", href).strip()
    if len(url) > _MAX_URL_CHARS or not _TARGET.fullmatch(url):
        return ""
    decoded = unquote(url)
    forms = {url, decoded, unquote(decoded), decoded.replace("+", " ")}
    return url if all(clean(form) == form for form in forms) else ""


def _normalize(name: str) -> str:
    """Reduce a URL or a file name to a form in which the HTML and the text agree."""
    return _ADDRESS.sub(r"\1", "".join(name.split())).rstrip("/")


def _convert_to_utf_16(layout: Layout, text: str) -> None:
    """Convert all offsets in place to JavaScript's units, in which most emoji count twice."""
    astral = [found.start() for found in _ASTRAL.finditer(text)]

    def move(offset: int) -> int:
        return offset + bisect.bisect_left(astral, offset)

    def move_target(target: Target) -> Target:
        return target if isinstance(target, str) else (move(target[0]), move(target[1]))

    ranges: list[Mark | Grid | Cell] = [*layout.marks, *layout.tables, *layout.list_cells()]
    for one in ranges:
        one.start, one.end = move(one.start), move(one.end)
    for mark in layout.marks:
        mark.value = move_target(mark.value)
    for picture in layout.list_pictures():
        picture.position = move(picture.position)
        picture.link = move_target(picture.link)
