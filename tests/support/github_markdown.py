"""Reads Markdown as GitHub does: its links, heading anchors and blocks."""

import re
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

from markdown_it import MarkdownIt

HEADINGS = {"h1", "h2", "h3", "h4", "h5", "h6"}
BLOCKS = {"blockquote", "li", "ol", "pre", "td", "th", "ul", *HEADINGS}
_PARSER = MarkdownIt("commonmark").enable("table")


class Anchors(list[str]):
    """The anchors of one page's headings."""

    def add(self, heading: str) -> None:
        """Add an anchor: lower case, without punctuation, numbered if it repeats."""
        anchor = base = re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
        repeats = 0
        while anchor in self:
            repeats += 1
            anchor = f"{base}-{repeats}"
        self.append(anchor)


class Document(HTMLParser):
    """The links, anchors and blocks of a rendered page."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self.links: list[str] = []
        self.anchors = Anchors()
        self.blocks: list[tuple[str, str]] = []  # each start or end tag, and the text after it
        self.feed(html)

    @classmethod
    def from_markdown(cls, markdown: str) -> Document:
        return cls(_PARSER.render(markdown))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.links += [value for name, value in attrs if name in {"href", "src"} and value]
        if tag in BLOCKS:
            self.blocks.append((tag, ""))

    def handle_data(self, data: str) -> None:
        if self.blocks:
            tag, text = self.blocks[-1]
            self.blocks[-1] = (tag, text + data)

    def handle_endtag(self, tag: str) -> None:
        if tag in HEADINGS:
            self.anchors.add(self.blocks[-1][1])
        if tag in BLOCKS:
            self.blocks.append((f"/{tag}", ""))


def resolve(page: Path, link: str) -> tuple[Path, str] | None:
    """Return the file and the anchor of a link on a page, or None if it leads to another site."""
    parts = urlsplit(link)
    if parts.scheme or parts.netloc:
        return None
    file = (page.parent / unquote(parts.path)).resolve() if parts.path else page
    return file, unquote(parts.fragment)
