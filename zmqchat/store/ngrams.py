"""Search tokens: the bigrams of a text, each written in plain ASCII.

Chinese has no spaces between words, so every pair of neighbouring characters is a token, encoded as
two hex code points: 上海 becomes ``u4e0au6d77``. Such tokens are unaffected by database rules about
short words, stop words or scripts. A *run* is a sequence of characters without separators. Its last
character also gets a separate token. This ensures that adjacent tokens always represent adjacent
characters, and lets a prefix query find any single character.

This module must not depend on the database. After folding by `search_text`, letters, digits, marks
and symbols such as emoji are searchable; everything else is a separator.
"""

from __future__ import annotations

import itertools
import unicodedata
from typing import NamedTuple

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.search_text import fold, fold_letters

MAX_CHARS = 100  # maximum query length

_MAX_CACHED_CHARS = 65_536


class _Codes(dict[str, str]):
    """Caches each character's code. Separators map to ""."""

    def __missing__(self, char: str) -> str:
        category = unicodedata.category(char)
        is_searchable = category[0] in "LMN" or category == "So"
        if len(self) >= _MAX_CACHED_CHARS:
            self.clear()
        code = self[char] = f"u{ord(char):x}" if is_searchable else ""
        return code


_codes = _Codes()


def tokenize(text: str) -> str:
    """Return the text's tokens in order, separated by spaces.

    >>> tokenize("上海 ok")
    'u4e0au6d77 u6d77 u6fu6b u6b'
    """
    codes = [_codes[char] for char in fold(text)]
    codes.append("")
    return " ".join([code + following for code, following in itertools.pairwise(codes) if code])


class SearchQuery(NamedTuple):
    """A search query. A match must contain all of its runs, in any order."""

    runs: tuple[str, ...]

    @classmethod
    def read(cls, text: str) -> SearchQuery:
        """Parse a query as typed; raise `Refused` if it cannot be searched for."""
        if len(text) > MAX_CHARS:
            raise _query_error(f"{len(text)} characters; expected at most {MAX_CHARS}")
        spaced = "".join(char if _codes[char] else " " for char in fold_letters(text))
        runs = tuple(dict.fromkeys(spaced.split()))
        if not runs:
            raise _query_error("expected letters, digits or symbols")
        if not any(map(_is_selective, runs)):
            raise _query_error("expected more than single letters or digits")
        return cls(runs)

    @property
    def selective_runs(self) -> list[str]:
        """The runs to look up in the index; never empty."""
        return [run for run in self.runs if _is_selective(run)]

    def matches(self, text: str) -> bool:
        """Whether a text contains all runs."""
        folded = fold(text)
        return all(run in folded for run in self.runs)


def encode_bigrams(run: str) -> list[str]:
    """Return the adjacent tokens of a run of two or more characters."""
    return [_codes[char] + _codes[following] for char, following in itertools.pairwise(run)]


def encode_char(char: str) -> str:
    return _codes[char]


def _is_selective(run: str) -> bool:
    """Whether a run narrows the search. A single ASCII character matches almost everything."""
    return len(run) > 1 or not run.isascii()


def _query_error(text: str) -> Refused:
    return Refused(ErrorCode.BAD_ARGUMENT, f"q: {text}")
