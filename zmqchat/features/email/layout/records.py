"""A layout: ranges over a mail's stored text, which `pages/desk/mail/layout.js` draws.

Positions count UTF-16 units in the mail's text messages, joined by line breaks.
"""

from typing import Literal

import msgspec

MAX_LAYOUT_BYTES = 256_000  # an order of 500 lines needs 45 kB, and more with links and colours
MAX_IMAGES = 1000  # with spacers, and those in quotes
NOT_LOADED = -1  # instead of a file: the mail does not contain the picture
ONLY_LINK = -2  # instead of a file: the picture is decoration with a link

Target = str | tuple[int, int]  # a URL, or the range in which the text spells it out
MarksState = Literal["none", "in_layout", "lost"]


class Mark(msgspec.Struct, array_like=True):
    """A range with a look or a link. ``syntax``, ``break`` and ``symbol`` replace their text."""

    start: int
    end: int
    kind: str
    value: Target = ""  # such as a hue or a target


class Picture(msgspec.Struct, array_like=True):
    """The place of a picture."""

    position: int
    file: int  # the index of an attachment; once stored, its seq minus the mail's
    width: int  # 0 if it is unknown
    height: int
    link: Target


class Cell(msgspec.Struct, array_like=True):
    """A cell of a table."""

    start: int
    end: int
    hue: str = ""
    is_heading: bool = False
    columns: int = 1
    rows: int = 1
    pictures: list[Picture] = []


class Grid(msgspec.Struct, array_like=True):
    """A table. Outside of its cells, its range has only syntax."""

    start: int
    end: int
    rows: list[list[Cell]]


class Layout(msgspec.Struct):
    """It has no prose, HTML or CSS."""

    checksum: int  # Adler-32 of the text in UTF-8
    marks: list[Mark]
    tables: list[Grid]
    pictures: list[Picture]  # those outside of tables

    def encode(self) -> bytes:
        """Return JSON. Most cells are only a range, so their defaults are left out."""
        data = msgspec.json.decode(msgspec.json.encode(self))
        defaults = msgspec.structs.astuple(Cell(-1, -1))
        for cell in (cell for *_, rows in data["tables"] for row in rows for cell in row):
            while cell[-1] == defaults[len(cell) - 1]:
                cell.pop()
        return msgspec.json.encode(data)

    def list_cells(self) -> list[Cell]:
        return [cell for table in self.tables for row in table.rows for cell in row]

    def list_pictures(self) -> list[Picture]:
        return [*self.pictures, *(one for cell in self.list_cells() for one in cell.pictures)]


class Presentation(msgspec.Struct, frozen=True):
    """What a card draws of a mail's HTML, and what it leaves out."""

    layout: Layout | None = None
    marks: MarksState = "none"
    omitted_pictures: int = 0


class PictureFile(msgspec.Struct, frozen=True):
    """An attachment that the HTML shows."""

    index: int
    name: str
    bytes: int
    width: int  # 0 if it is unknown
    height: int


class Markup(msgspec.Struct, frozen=True):
    """The cleaned HTML of a mail, without the data of its pictures."""

    html: str
    files: dict[str, PictureFile]  # by their URL in lower case, in the order of the HTML


class LayoutSource(msgspec.Struct, frozen=True):
    """What a layout is made from."""

    markup: Markup
    body: str  # the complete text
    text: str  # the stored text
    start: int = 0  # in it, after the lines that name the sender and the subject
    allows_layout: bool = True
