"""Finds the words that a person has highlighted, struck or coloured in a mail's HTML.

Templates and signatures have colours too, so this is a guess. In doubt, words count as marked.
"""

import re
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from zmqchat.features.email.text.elements import CLOSES, VOID, OpenElement, make_element
from zmqchat.features.email.text.html import MAX_DEPTH
from zmqchat.features.email.text.looks import read_hue
from zmqchat.features.email.text.outline import Outline
from zmqchat.features.email.text.styles import StyleSheet
from zmqchat.features.email.text.tokenizer import HtmlTag, find_style_sheets, read_tokens
from zmqchat.features.email.text.vocabulary import SIGN_OFF

# The elements on which the editor of a mail program sets a colour.
_PHRASES = {"span", "font", "mark", "b", "strong", "i", "em", "u", "s", "ins", "del"}
_LINES = {"p", "div", "li"}
_BOX = re.compile(r"(?:padding|border)[\w-]*+:[^;1-9]*+[1-9]")  # a button, a badge or a banner
# From black to #dfdfdf. Paler greys are the ground of pasted text.
_GREY_MARKER = re.compile(
    r"black|silver|(?:light|dark)?gr[ae]y|#([0-9a-d][0-9a-f]?)\1\1"
    r"|rgb\((1?\d?\d|2[01]\d), ?\2, ?\2\)"
)
_PURE_YELLOW = re.compile(r"yellow|#ffff00|rgb\(255, ?255, ?0\)")
_OUTLOOK_REPLY = re.compile(r"#1f497d|rgb\(31, ?73, ?125\)|navy|#000080")  # its default colours
_GMAIL_QUOTE = re.compile(r"#500050|rgb\(80, ?0, ?80\)")
_PURE_RED = re.compile(r"red|#ff0000|rgb\(255, ?0, ?0\)")  # what most people mark with
# A postscript, or the rule or time in the header of a quoted mail.
_AFTER_SIGNATURE = re.compile(r"^p\.?s\b|^-----|\d:\d\d", re.IGNORECASE)
_MAX_STYLE_CHARS = 100
_MAX_SIGNATURE_TEXTS = 30
_MAX_MARKED_SHARE = 0.9  # of the text; beyond it, the colour is the writer's usual one


class Emphasis(NamedTuple):
    """Marked words."""

    kind: str  # that of a layout's mark, or "shaded" for a cell
    hue: str
    text: str


class _Scope(NamedTuple):
    element: OpenElement
    colour: str = ""  # as in the HTML; only if a person seems to have set it
    highlight: str = ""  # a hue, likewise
    ground: str = ""  # the hue of any background
    tables: int = 0
    is_link: bool = False
    is_signature: bool = False


def list_emphases(html: str, outline: Outline) -> list[Emphasis]:
    """Return the marked words, those of each kind in the order of the HTML."""
    reader = _EmphasisReader(StyleSheet(find_style_sheets(html)))
    for token in read_tokens(html):
        if isinstance(token, str):
            reader.add_text(token.strip())
        elif token.is_end:
            reader.close(token.name)
        else:
            reader.open(token)
    return [*reader.marked, *reader.list_coloured(), *_list_shaded(outline)]


def _list_shaded(outline: Outline) -> Iterator[Emphasis]:
    """Yield the cells that stand out. Headings and stripes do not."""
    text = "".join(outline.words)
    for rows in outline.tables:
        boxes = [box for row in rows for box in row if box.end > box.start]
        counts = Counter(box.hue for box in boxes)
        for box in boxes:
            is_top = bool(rows[0]) and box.end <= rows[0][-1].end
            is_design = (box.hue == "blue" and counts["blue"] > 1) or (
                is_top and box.hue != "yellow"
            )
            if box.hue and not (is_design or box.is_heading) and counts[box.hue] < len(boxes):
                yield Emphasis("shaded", box.hue, text[box.start : box.end])


class _EmphasisReader:
    def __init__(self, sheet: StyleSheet) -> None:
        self.marked: list[Emphasis] = []
        self._sheet = sheet
        self._stack = [_Scope(OpenElement())]
        self._open: Counter[str] = Counter()
        self._coloured: list[tuple[str, str]] = []  # colours and texts
        self._lengths: Counter[str] = Counter()  # by colour
        self._brand: set[str] = set()  # the colours of a template's headings, cells and links
        self._signature_texts = 0  # that may still follow a sign-off

    def open(self, tag: HtmlTag) -> None:
        while not self._stack[-1].element.closable.isdisjoint(CLOSES.get(tag.name, ())):
            self._pop()
        if tag.name in ("blockquote", "hr"):
            self._signature_texts = 0
        if tag.name not in VOID and len(self._stack) <= MAX_DEPTH:
            self._stack.append(self._enter(self._stack[-1], tag))
            self._open[tag.name] += 1

    def close(self, name: str) -> None:
        while self._open[name] and self._pop() != name:
            pass

    def add_text(self, text: str) -> None:
        scope = self._stack[-1]
        element = scope.element
        if not text or element.is_hidden or element.is_tiny or element.is_invisible:
            return
        if text == "--" or SIGN_OFF.fullmatch(text):
            self._signature_texts = _MAX_SIGNATURE_TEXTS
        elif self._signature_texts:
            is_end = _AFTER_SIGNATURE.search(text)
            self._signature_texts = 0 if is_end else self._signature_texts - 1
        if element.is_struck:
            self.marked.append(Emphasis("struck", "", text))
        if scope.highlight:
            self.marked.append(Emphasis("highlighted", scope.highlight, text))
        self._lengths[scope.colour] += len(text)
        if scope.colour and not (scope.is_signature or self._signature_texts):
            self._coloured.append((scope.colour, text))

    def list_coloured(self) -> Iterator[Emphasis]:
        limit = _MAX_MARKED_SHARE * self._lengths.total()
        for colour, text in self._coloured:
            if colour not in self._brand and self._lengths[colour] <= limit:
                yield Emphasis("coloured", read_hue(colour), text)

    def _pop(self) -> str:
        name = self._stack.pop().element.tag
        self._open[name] -= 1
        return name

    def _enter(self, parent: _Scope, tag: HtmlTag) -> _Scope:
        names = f"{tag.attributes.get('class')} {tag.attributes.get('id')}".lower()
        is_link = tag.name == "a" and "href" in tag.attributes
        scope = parent._replace(
            element=make_element(self._sheet, parent.element, tag.name, tag.attributes),
            tables=parent.tables + (tag.name == "table"),
            is_link=parent.is_link or is_link,
            is_signature=tag.name != "blockquote" and (parent.is_signature or "signature" in names),
        )
        style = scope.element.style
        if colour := style.get("color", tag.attributes.get("color", "")):
            scope = self._set_colour(scope, colour[:_MAX_STYLE_CHARS].lower())
        default = "yellow" if tag.name == "mark" else tag.attributes.get("bgcolor", "")
        if background := style.get("background", default):
            scope = _set_background(scope, background)
        return scope

    def _set_colour(self, scope: _Scope, colour: str) -> _Scope:
        if colour == "inherit":
            return scope
        is_red_cell = scope.element.tag in ("td", "tr") and _PURE_RED.fullmatch(colour)
        hue, is_edited = read_hue(colour), is_red_cell or _is_edited(scope)
        is_default = _OUTLOOK_REPLY.fullmatch(colour) or _GMAIL_QUOTE.fullmatch(colour)
        if scope.tables > 1 and not (is_edited or _PURE_RED.fullmatch(colour)):
            self._brand.add(colour)
        is_mark = hue and is_edited and not is_default and not (scope.is_link and hue == "blue")
        return scope._replace(colour=colour if is_mark else "")


def _set_background(scope: _Scope, background: str) -> _Scope:
    is_grey = scope.element.tag in _PHRASES and _GREY_MARKER.fullmatch(background)
    hue = "grey" if is_grey else read_hue(background)
    if not hue or (hue == scope.ground and hue != "yellow"):  # pasted text repeats its ground
        return scope
    is_yellow_line = scope.element.tag in _LINES and _PURE_YELLOW.fullmatch(background)
    return scope._replace(ground=hue, highlight=hue if is_yellow_line or _is_edited(scope) else "")


def _is_edited(scope: _Scope) -> bool:
    """Whether an editor's toolbar can have made the element."""
    tag, style = scope.element.tag, scope.element.style
    if any(_BOX.match(f"{name}:{value}") for name, value in style.items()):
        return False
    return tag in _PHRASES or (tag in _LINES and not scope.tables)
