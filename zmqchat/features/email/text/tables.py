"""Places the cells of an HTML table, and decides whether it has data or is only a layout."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field

from zmqchat.features.email.text.outline import Box
from zmqchat.protocol.formatted_text import write_table

MAX_COLUMNS = 100  # a wider table becomes prose
_MAX_PLACES = 20  # per cell, since short rows are padded
_MAX_INNER_LEVELS = 2  # of layout tables within a cell
_MAX_CELL_CHARS = 300  # without links; a longer text needs another sign of data
_LINK = re.compile(r"https?://\S+")
_SPAN = re.compile(r"\s*0*([1-9][0-9]{0,4})")


@dataclass(slots=True)
class _Cell:
    column: int
    box: Box
    has_border: bool
    start: int  # in the converter's output
    end: int = 0


@dataclass
class Table:
    """An open table. The text of a spanning cell stays in its first row and column."""

    first_line: int
    start: int  # in the converter's output
    has_border: bool
    is_layout: bool = False
    inner_levels: int = 0
    _rows: list[list[_Cell]] = field(default_factory=lambda: [[]])
    _column: int = 0
    _spanned: dict[int, int] = field(default_factory=dict)  # the last row, by column

    def start_cell(self, start: int, box: Box, *, has_border: bool) -> None:
        row = len(self._rows)
        while self._spanned.get(self._column, 0) >= row:
            self._column += 1
        self.is_layout |= self._column >= MAX_COLUMNS
        self._rows[-1].append(_Cell(self._column, box, has_border, start))
        end = min(self._column + box.columns, MAX_COLUMNS)
        if box.rows > 1:
            self._spanned |= dict.fromkeys(range(self._column, end), row + box.rows - 1)
        self._column = end

    def end_cell(self, end: int) -> None:
        if self._rows[-1]:
            self._rows[-1][-1].end = end

    def end_row(self, *, even_if_empty: bool = False) -> None:
        if even_if_empty or self._rows[-1]:
            self._rows.append([])
            self._column = 0

    def end_group(self) -> None:
        self.end_row()
        self._spanned.clear()

    def list_boxes(self) -> list[list[Box]]:
        rows = [[cell.box for cell in row] for row in self._rows]
        return rows if rows[-1] else rows[:-1]

    def write(self, output: Sequence[str]) -> list[str]:
        """Return the lines of a data table, below its caption; none for a layout."""
        if self.is_layout or self.inner_levels > _MAX_INNER_LEVELS:
            return []
        filled = [(row, found) for row in self._rows if (found := _read_row(row, output))]
        rows, texts = [row for row, _ in filled], [one for _, one in filled]
        columns = sorted(set[int]().union(*texts))
        if len(rows) * len(columns) > _MAX_PLACES * sum(map(len, rows)):
            return []
        if not self._has_data(rows, texts, columns):
            return []
        outside, position = list[str](), self.start
        for cell in (cell for row in rows for cell in row):
            outside += output[position : cell.start]
            position = cell.end
        grid = [[row.get(column, "") for column in columns] for row in texts]
        table = write_table(grid, has_header=any(cell.box.is_heading for cell in rows[0][1:]))
        return [*_read_lines([*outside, *output[position:]]), *table.split("\n")]

    def _has_data(
        self, rows: list[list[_Cell]], texts: list[dict[int, str]], columns: list[int]
    ) -> bool:
        if all(len(row) < 2 for row in texts):
            return False
        labels = (row[columns[0]] for row in texts if len(row) > 1)
        if len(columns) == 2 and all(one.endswith((":", "\uff1a", "•")) for one in labels):
            return False  # the fields of a form or a copied header, or a list
        divided = [row for row in rows if len(row) > 1]
        if self.has_border or all(cell.has_border for row in divided for cell in row):
            return True
        if (
            len(texts[0]) > 1
            and rows[0][-1].box.is_heading
            and not all(row[-1].box.is_heading for row in rows)
        ):
            return True
        if len(divided) < 2:
            return False
        longest = max(len(_LINK.sub("", text)) for row in texts for text in row.values())
        return longest <= _MAX_CELL_CHARS or sum(len(row) > 2 for row in texts) > 1


def read_span(value: str) -> int:
    return int(number[1]) if (number := _SPAN.match(value)) else 1


def _read_row(row: list[_Cell], output: Sequence[str]) -> dict[int, str]:
    """Return the texts by column. Lines get a separator, since "2 100" would read as a number."""
    texts = {cell.column: " · ".join(_read_lines(output[cell.start : cell.end])) for cell in row}
    return {column: text for column, text in texts.items() if text}


def _read_lines(pieces: Sequence[str]) -> list[str]:
    lines = (" ".join(line.split()) for line in "".join(pieces).split("\n"))
    return [line for line in lines if line.strip(" \u200c")]
