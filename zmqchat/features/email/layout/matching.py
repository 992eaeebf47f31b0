r"""Aligns the characters of a mail's HTML with its stored text, in linear time.

There are three strings, and each has its own word for a location:

- a *position* counts the HTML's visible characters, without white space;
- an *index* is in the body: the mail's complete plain text;
- an *offset* is in the stored text: the body without its folded lines, such as old quotes, and
  with lines of ours, such as the subject.

The body is mapped to the stored text line by line, and the HTML to the body character by character.

>>> from zmqchat.features.email.text.html import read_outline
>>> outline = read_outline('<b>Hi</b> <img src="cid:a"> Bo<blockquote>Old</blockquote>')
>>> body = "*Hi* [cid:a] Bo\n> Old"
>>> text = "Lamp\n*Hi* [cid:a] Bo"
>>> matching = Matching(outline, body, text, start=len("Lamp\n"))
>>> list(matching.offsets)  # of "HiBoOld"; the folded quote is ABSENT
[6, 7, 18, 19, -1, -1, -1]
>>> matching.insertions  # "[cid:a]", after two characters of the HTML
[Insertion(start=10, end=17, position=2)]
>>> matching.is_unmatched_sign(5, "*")  # single signs are only left unmatched
True
"""

import re
from array import array
from collections import defaultdict, deque
from collections.abc import Sequence
from typing import NamedTuple

from zmqchat.features.email.text.lists import LABEL
from zmqchat.features.email.text.outline import Outline
from zmqchat.protocol.formatted_text import MARK

ABSENT = -1  # instead of an offset: the stored text lacks the character
STRIKE_DELIMITER = re.compile(f"{MARK}~~|~~{MARK}")
RULE = rf"\|(?: --- \|){{1,100}}{MARK}"

_LINE = re.compile(r"\S(?:.*\S)?")
_SPACE = re.compile(r"\s*")
_BULLET = re.compile(rf"(?<![^\s>])(?:(?:{LABEL}|[a-zA-Z]{{2}})[.)]|[-*o•])(?=\s)")
# What a converter writes for links, pictures and tables. A scan ends at the next opening sign.
_INSERTION = re.compile(
    rf"{STRIKE_DELIMITER.pattern}|{RULE}|&(?:nbsp|lt|gt|amp|quot);"
    r"|<\s?(?:https?://|mailto:|tel:)[^<>]++>|<[!-;=?-~]++>|<[^<>\n]{1,99}\.[a-zA-Z]{3,4}>"
    r"|\( ?(?:https?://|mailto:|tel:)(?:[^\s()]|\([^\s()]*\))+ ?\)|\(\+?[0-9-]{3,20}\)"
    r"|\[[^\[\]]*+\]"
    r"|(?:https?://|mailto:)[!#-;=?-Z^-~]*[A-Za-z0-9/=]"
)


class NoLayoutError(Exception):
    """The mail is shown as text. The message has the reason, and nothing of the mail."""


class Insertion(NamedTuple):
    """A range of the stored text that the HTML lacks, such as a link's target."""

    start: int
    end: int
    position: int  # in the HTML


class Matching:
    """The offset of each of the HTML's characters in the stored text."""

    def __init__(self, outline: Outline, body: str, text: str, start: int) -> None:
        self.text = text
        self.start = start  # the offset after our lines that name the sender and the subject
        self.offsets = array("i", [ABSENT]) * outline.length  # by position
        self.is_matched = bytearray(len(text))  # by offset
        self.insertions: list[Insertion] = []
        self._html = "".join(outline.words)
        self._body_offsets = _map_body_to_text(body, text, start)
        self._align(outline, body[: len(self._body_offsets)])

    def locate(self, start: int, end: int) -> tuple[int, int] | None:
        """Convert a range of positions to offsets; return None if the text has none of it."""
        offsets = [offset for offset in self.offsets[start:end] if offset != ABSENT]
        return (offsets[0], offsets[-1] + 1) if offsets else None

    def is_unmatched_sign(self, offset: int, signs: str) -> bool:
        """Whether the text has one of these signs here, and the HTML does not."""
        is_inside = 0 <= offset < len(self.text)
        return is_inside and self.text[offset] in signs and not self.is_matched[offset]

    def _align(self, outline: Outline, body: str) -> None:
        """Read the body and the HTML side by side, and pair equal characters. Never backtrack.

        Skip what a mail program adds to plain text: bullets, insertions and alt texts. At a
        mismatch, skip punctuation, first the body's. Other letters or digits raise `NoLayoutError`.
        """
        html = self._html
        items = set(outline.items)
        alts = {image.position: image.alt.strip() for image in outline.images}
        index = position = 0
        checked_until = 0  # no insertion starts before this index
        while index < len(body):
            character = body[index]
            if character.isspace():
                index += 1
                continue
            if position in items and (bullet := _BULLET.match(body, index)):
                items.remove(position)
                index = bullet.end()
                continue
            if index >= checked_until and (found := _INSERTION.match(body, index)):
                if not self._is_in_html(found[0], position):
                    self._add_insertion(index, found.end(), position)
                    index = found.end()
                    continue
                checked_until = index if character == "[" else found.end()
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
        """Whether the HTML continues with this text, which is then no insertion."""
        characters = "".join(text.split())
        if text.startswith("[") and not text.startswith(("[cid:", "[image:")):
            characters = "["  # typed brackets can contain marks and links
        return self._html.startswith(characters, position)

    def _pair(self, index: int, position: int) -> None:
        """Record that a character of the body is the HTML's character at this position."""
        offset = self.offsets[position] = self._body_offsets[index]
        if offset != ABSENT:
            self.is_matched[offset] = True

    def _add_insertion(self, start: int, end: int, position: int) -> None:
        """Record a range of the body as an insertion, unless it is folded."""
        first, last = self._body_offsets[start], self._body_offsets[end - 1]
        if ABSENT not in (first, last):
            self.insertions.append(Insertion(first, last + 1, position))


def _map_body_to_text(body: str, text: str, start: int) -> Sequence[int]:
    """Return the offset or `ABSENT` for each index of the body, up to its last stored line."""
    starts: defaultdict[str, deque[int]] = defaultdict(deque)
    for line in _LINE.finditer(body):
        starts[line[0]].append(line.start())
    offsets = array("i")
    index = _skip_space(body, 0)
    for line in _LINE.finditer(text, start):
        if not body.startswith(line[0], index):
            later = starts[line[0]]
            while later and later[0] < index:
                later.popleft()
            if not later:  # a remark of ours
                continue
            index = later[0]
        offsets.extend([ABSENT] * (index - len(offsets)))
        offsets.extend(range(*line.span()))
        index = _skip_space(body, len(offsets))
    return offsets


def _skip_space(text: str, index: int) -> int:
    found = _SPACE.match(text, index)
    return found.end() if found else index
