"""Finds the cells of a data table in the stored text."""

import itertools
import re
from collections.abc import Iterator

from zmqchat.features.email.layout.matching import RULE, Matching, NoLayoutError
from zmqchat.features.email.layout.records import Cell, Grid, Mark
from zmqchat.features.email.text.outline import Box

_BARS = rf"(?:{RULE}|\n[> ]*|[| ])*"
_SEPARATOR = re.compile(rf" (?=\|){_BARS}")
_FIELD_SEPARATOR = re.compile(r"\n\s*|\s?\Z")  # in the plain text of a form
_TOP = re.compile(rf"(?:(?:> )*\|{_BARS})?")
_EMPTY_HEADER = re.compile(rf"^(?:> )*\|[ |]*+\n(?:> )*{RULE}\n\Z", re.MULTILINE)
_BOTTOM = re.compile(rf" \|[ |]*+(?:\n(?:> )*{RULE})?|$", re.MULTILINE)
_MAX_HEADER_CHARS = 1000
_CELL_SYNTAX = re.compile(r"(?<= )· |\\(?=\|)")


def make_grid(boxes: list[list[Box]], matching: Matching) -> Grid | None:
    """Return a cell for each box, or None if the table is folded."""
    text = matching.text
    rows = [[_make_cell(box, matching) for box in row] for row in boxes]
    filled = [cell for row in rows for cell in row if cell.end]
    if not filled:
        return None
    if len(filled) < sum(box.end > box.start for row in boxes for box in row):
        raise NoLayoutError("a table is partly folded")
    # Each cell grows up to the separators, so that nothing else is left out.
    for left, right in itertools.pairwise(filled):
        gap = (text, left.end, right.start)
        if found := _SEPARATOR.search(*gap) or _FIELD_SEPARATOR.search(*gap):
            left.end, right.start = found.span()
    first, last = filled[0], filled[-1]
    start = text.rfind("\n", 0, first.start) + 1
    if top := _TOP.match(text, start, first.start):
        first.start = top.end()
    if header := _EMPTY_HEADER.search(text, max(0, start - _MAX_HEADER_CHARS), start):
        start = header.start()
    end = last.end
    if bottom := _BOTTOM.search(text, last.end):
        last.end, end = bottom.span()
    return Grid(start, end, rows)


def _make_cell(box: Box, matching: Matching) -> Cell:
    start, end = matching.locate(box.start, box.end) or (0, 0)
    return Cell(start, end, box.hue, box.is_heading, box.columns, box.rows)


def list_cell_syntax(cell: Cell, matching: Matching) -> Iterator[Mark]:
    """Yield the signs that stand for a line break, or escape a bar."""
    for found in _CELL_SYNTAX.finditer(matching.text, cell.start, cell.end):
        if not matching.is_matched[found.start()]:
            yield Mark(*found.span(), "syntax" if found[0] == "\\" else "break")
