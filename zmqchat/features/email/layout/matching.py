"""Finds the characters of a mail's HTML in its stored text, in linear time."""

from __future__ import annotations

import re
from array import array
from collections import defaultdict, deque
from collections.abc import Sequence
from typing import NamedTuple

from zmqchat.features.email.text.lists import LABEL
from zmqchat.features.email.text.outline import Outline
from zmqchat.protocol.formatted_text import MARK

ABSENT = -1
STRIKE = re.compile(f"{MARK}~~|~~{MARK}")
RULE = rf"\|(?: --- \|){{1,100}}{MARK}"

_LINE = re.compile(r"\S(?:.*\S)?")
_SPACE = re.compile(r"\s*")
_BULLET = re.compile(rf"(?<![^\s>])(?:(?:{LABEL}|[a-zA-Z]{{2}})[.)]|[-*o•])(?=\s)")
# What a converter writes for links, pictures and tables. A scan ends at the next opening sign.
_ADDITION = re.compile(
    rf"{STRIKE.pattern}|{RULE}|&(?:nbsp|lt|gt|amp|quot);"
    r"|<\s?(?:https?://|mailto:|tel:)[^<>]++>|<[!-;=?-~]++>|<[^<>\n]{1,99}\.[a-zA-Z]{3,4}>"
    r"|\( ?(?:https?://|mailto:|tel:)(?:[^\s()]|\([^\s()]*\))+ ?\)|\(\+?[0-9-]{3,20}\)"
    r"|\[[^\[\]]*+\]"
    r"|(?:https?://|mailto:)[!#-;=?-Z^-~]*[A-Za-z0-9/=]"
)


class NoLayoutError(Exception):
    """The mail is shown as text. The message has the reason, and nothing of the mail."""


class Addition(NamedTuple):
    """A range of the stored text that the HTML lacks, such as a link's target."""

    start: int
    end: int
    position: int  # in the HTML


class Matching:
    """The place of each of the HTML's characters in the stored text."""

    def __init__(self, outline: Outline, body: str, text: str, start: int) -> None:
        self.text = text
        self.start = start
        self.places = array("i", [ABSENT]) * outline.length
        self.is_matched = bytearray(len(text))
        self.additions: list[Addition] = []
        self._html = "".join(outline.words)
        self._shown = _find_shown(body, text, start)
        self._walk(outline, body[: len(self._shown)])

    def locate(self, start: int, end: int) -> tuple[int, int] | None:
        """Return the range of the text for one of the HTML, unless all of it is folded."""
        places = [place for place in self.places[start:end] if place != ABSENT]
        return (places[0], places[-1] + 1) if places else None

    def is_added(self, place: int, signs: str) -> bool:
        """Whether the text has one of these signs here, and the HTML does not."""
        is_inside = 0 <= place < len(self.text)
        return is_inside and self.text[place] in signs and not self.is_matched[place]

    def _walk(self, outline: Outline, body: str) -> None:
        html = self._html
        items = set(outline.items)
        alts = {image.position: image.alt.strip() for image in outline.images}
        index = position = compared = 0
        while index < len(body):
            character = body[index]
            if character.isspace():
                index += 1
                continue
            if position in items and (bullet := _BULLET.match(body, index)):
                items.remove(position)
                index = bullet.end()
                continue
            if index >= compared and (found := _ADDITION.match(body, index)):
                if not self._is_in_html(found[0], position):
                    self._add(index, found.end(), position)
                    index = found.end()
                    continue
                compared = index if character == "[" else found.end()
            alt = alts.pop(position, "") if character.isalnum() else ""
            if alt and body.startswith(alt, index) and not self._is_in_html(alt, position):
                index += len(alt)
            elif position == len(html):  # a footer, footnotes or an attached mail may follow
                index += 1
            elif character.lower() == html[position].lower():
                self._pair(index, position)
                index += 1
                position += 1
            elif not character.isalnum():
                index += 1
            elif not html[position].isalnum():
                position += 1
            elif position in outline.urls:  # a scanner has rewritten it in the plain part
                position = outline.urls[position]
            else:
                raise NoLayoutError("the words differ")

    def _is_in_html(self, text: str, position: int) -> bool:
        characters = "".join(text.split())
        if text.startswith("[") and not text.startswith(("[cid:", "[image:")):
            characters = "["  # typed brackets can contain marks and links
        return self._html.startswith(characters, position)

    def _pair(self, index: int, position: int) -> None:
        place = self.places[position] = self._shown[index]
        if place != ABSENT:
            self.is_matched[place] = True

    def _add(self, start: int, end: int, position: int) -> None:
        first, last = self._shown[start], self._shown[end - 1]
        if ABSENT not in (first, last):
            self.additions.append(Addition(first, last + 1, position))


def _find_shown(body: str, text: str, start: int) -> Sequence[int]:
    """Return the place in the text of each character of the body, up to the last shown one."""
    starts: defaultdict[str, deque[int]] = defaultdict(deque)
    for line in _LINE.finditer(body):
        starts[line[0]].append(line.start())
    places = array("i")
    index = _skip_space(body, 0)
    for line in _LINE.finditer(text, start):
        if not body.startswith(line[0], index):
            later = starts[line[0]]
            while later and later[0] < index:
                later.popleft()
            if not later:  # a remark of ours
                continue
            index = later[0]
        places.extend([ABSENT] * (index - len(places)))
        places.extend(range(*line.span()))
        index = _skip_space(body, len(places))
    return places


def _skip_space(text: str, index: int) -> int:
    found = _SPACE.match(text, index)
    return found.end() if found else index
