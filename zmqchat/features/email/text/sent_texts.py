"""Finds the texts that we sent in a reply, however they were wrapped and formatted."""

import bisect
import itertools
import re
from collections.abc import Sequence

MAX_CHARS = 100_000  # that are compared, of the reply and of all sent texts together
_WINDOW = 16  # letters in a row that must match
_IGNORED = re.compile(
    r"\[link removed\]|\[cid:[^\s\]\[]++\]|(?:https?://|mailto:)\S+"
    r"|<[^<>\s@:/]*+[@:/][^<>\s]++>|&(?:nbsp|lt|gt|amp);|[\W_]"
)
_ITEM_NUMBER = re.compile(r"\A\d{1,3}\. ")


def letters_of(text: str) -> str:
    """Return what survives quoting: letters and digits, without links, which scanners rewrite."""
    return _IGNORED.sub("", text[:MAX_CHARS]).casefold()


def _list_short_forms(line: str) -> list[str]:
    """Return a short line's letters, also without its number, which may become a bullet."""
    forms = map(letters_of, {line, _ITEM_NUMBER.sub("", line)})
    return [form for form in forms if len(form) < _WINDOW]


class SentTexts:
    """An index of the texts that we sent."""

    def __init__(self, texts: Sequence[str]) -> None:
        self.lengths: list[int] = []
        self.short_lines: set[str] = set()  # the letters of lines that no window covers
        self._windows: dict[str, int] = {}
        room = MAX_CHARS
        for number, text in enumerate(texts):
            letters = letters_of(text[:room])
            for line in text[:room].split("\n"):
                self.short_lines.update(_list_short_forms(line))
            room = max(0, room - len(text))
            self.lengths.append(len(letters))
            for start in range(len(letters) - _WINDOW + 1):
                self._windows.setdefault(letters[start : start + _WINDOW], number)

    def match(self, parts: Sequence[str]) -> list[int | None]:
        """Given the letters of each line, return the number of the text that contains them."""
        if not self._windows:
            return [None] * len(parts)
        letters = "".join(parts)
        owners: list[int | None] = [None] * min(len(letters), MAX_CHARS)
        for start in range(len(owners) - _WINDOW + 1):
            if (number := self._windows.get(letters[start : start + _WINDOW])) is not None:
                owners[start : start + _WINDOW] = [number] * _WINDOW
        bounds = itertools.pairwise(itertools.accumulate(map(len, parts), initial=0))
        return [
            owners[start] if start < end <= len(owners) and None not in owners[start:end] else None
            for start, end in bounds
        ]


class QuotedMail:
    """One mail of ours. A quote has its letters in their order, and none of them twice."""

    def __init__(self, text: str) -> None:
        sources = text[:MAX_CHARS].split("\n")
        lines = [letters_of(source) for source in sources]
        self._letters = "".join(lines)
        self._starts: dict[str, list[int]] = {}  # of each window, and of each shorter line
        for start in range(len(self._letters) - _WINDOW + 1):
            self._starts.setdefault(self._letters[start : start + _WINDOW], []).append(start)
        ends = itertools.accumulate(map(len, lines))
        for source, end in zip(sources, ends, strict=True):
            for form in _list_short_forms(source):
                self._starts.setdefault(form, []).append(end - len(form))

    def count_quoted(self, lines: Sequence[str]) -> list[int]:
        """Given the letters of each line, return how many of them are ours."""
        ours, letters = self._letters, "".join(lines)
        counts, cursor, end, is_in_step = [], 0, 0, False
        for line in lines:
            count, start, end = 0, end, end + len(line)
            for index in range(start, end):
                if index == start and len(line) < _WINDOW:  # it matches completely or not at all
                    is_in_step = is_in_step and ours.startswith(line, cursor)
                if not (is_in_step and ours.startswith(letters[index], cursor)):
                    found = self._find(letters[index : index + _WINDOW].ljust(_WINDOW), cursor)
                    if found is None and index == start:
                        found = self._find(line, cursor)
                    is_in_step, cursor = found is not None, cursor if found is None else found
                count += is_in_step
                cursor += is_in_step
            counts.append(count)
        return counts

    def _find(self, letters: str, cursor: int) -> int | None:
        starts = self._starts.get(letters, ())
        index = bisect.bisect_left(starts, cursor)
        return starts[index] if index < len(starts) else None
