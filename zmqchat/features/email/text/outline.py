"""Records where an e-mail's HTML has marks, links, cells and pictures, while it is converted.

A position counts the visible characters before it, without white space.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from zmqchat.features.email.text.looks import Look

_LENGTH = re.compile(r"([0-9]{1,5}(?:\.[0-9]{1,9})?|\.[0-9]{1,9}) ?(px|pt|in|)")
_SWATCH = re.compile(r"[\s█▇■▉●⬤]+")
_PIXELS = {"": 1, "px": 1, "pt": 4 / 3, "in": 96}


@dataclass(slots=True)
class Run:
    """Characters with one mark, or the label of a link."""

    start: int
    end: int
    kind: str
    value: str


@dataclass(slots=True)
class Image:
    """An ``img`` element, with its declared size."""

    position: int
    source: str
    alt: str
    href: str
    width: int | None
    height: int | None
    is_quoted: bool
    follows_text: bool  # in its line
    precedes_text: bool = False


@dataclass(slots=True)
class Box:
    """A cell of a table."""

    start: int
    first_image: int
    hue: str
    is_heading: bool
    columns: int
    rows: int
    end: int = 0
    end_image: int = 0


@dataclass
class Outline:
    """The visible characters of the HTML, and what lies over them."""

    words: list[str] = field(default_factory=list)
    length: int = 0
    runs: list[Run] = field(default_factory=list)
    images: list[Image] = field(default_factory=list)
    tables: list[list[list[Box]]] = field(default_factory=list)  # only those with data
    items: set[int] = field(default_factory=set)  # the starts of list items
    urls: dict[int, int] = field(default_factory=dict)  # the ends of spelled-out URLs, by start
    _latest: dict[str, Run] = field(default_factory=dict)  # by kind
    _line_start: int = 0
    _waiting: list[Image] = field(default_factory=list)  # in this line, after its last text

    def add_text(self, text: str, look: Look) -> None:
        start = self.length
        for word in text.split():
            if (offset := word.find("http")) >= 0 and "://" in word:
                self.urls[self.length + offset] = self.length + len(word)
            self.words.append(word)
            self.length += len(word)
        if self.length == start:
            return
        while self._waiting:
            self._waiting.pop().precedes_text = True
        for kind, value in look.items():
            if kind == "swatch" and not _SWATCH.fullmatch(text):  # words must stay readable
                continue
            run = self._latest.get(kind)
            if run is None or run.end != start or run.value != value:
                run = self._latest[kind] = Run(start, start, kind, value)
                self.runs.append(run)
            run.end = self.length

    def add_image(
        self, attributes: Mapping[str, str], style: Mapping[str, str], href: str, *, is_quoted: bool
    ) -> None:
        image = Image(
            position=self.length,
            source=attributes.get("src", "").strip(),
            alt=attributes.get("alt", ""),
            href=href,
            width=read_pixels(style.get("width", ""), attributes.get("width", "")),
            height=read_pixels(style.get("height", ""), attributes.get("height", "")),
            is_quoted=is_quoted,
            follows_text=self.length > self._line_start,
        )
        self.images.append(image)
        self._waiting.append(image)

    def end_line(self) -> None:
        self._line_start = self.length
        self._waiting.clear()

    def end_link(self) -> None:
        self._latest.pop("link", None)


def read_pixels(*lengths: str) -> int | None:
    for length in lengths:
        if found := _LENGTH.fullmatch(length):
            return round(float(found[1]) * _PIXELS[found[2]])
    return None
