"""Finds the texts that we sent in a reply, however they were wrapped and formatted."""

from __future__ import annotations

import itertools
import re
from collections.abc import Sequence

from zmqchat.features.email.text.lines import Line

MAX_CHARS = 100_000  # that are compared, of the reply and of all sent texts together
_WINDOW = 16  # letters in a row that must match
_IGNORED = re.compile(
    r"\[link removed\]|(?:https?://|mailto:)\S+|<[^<>\s]+>|&(?:nbsp|lt|gt|amp);|[\W_]"
)


def letters_of(text: str) -> str:
    """Return what survives quoting: letters and digits, without links, which scanners rewrite."""
    return _IGNORED.sub("", text[:MAX_CHARS]).casefold()


class SentTexts:
    """An index of the texts that we sent."""

    def __init__(self, texts: Sequence[str]) -> None:
        self.lengths: list[int] = []
        self._windows: dict[str, int] = {}
        room = MAX_CHARS
        for number, text in enumerate(texts):
            letters = letters_of(text[:room])
            room = max(0, room - len(text))
            self.lengths.append(len(letters))
            for start in range(len(letters) - _WINDOW + 1):
                self._windows.setdefault(letters[start : start + _WINDOW], number)

    def match(self, lines: Sequence[Line]) -> list[int | None]:
        """Return for each line the number of the text that contains all of it, or None."""
        if not self._windows:
            return [None] * len(lines)
        parts = [letters_of(line.source) for line in lines]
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
