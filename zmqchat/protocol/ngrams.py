"""Search tokens: the n-grams of a text, each written in plain ASCII.

A *run* is a sequence of characters without separators. A token starts at every position of a run,
so any part of a word is the prefix of a token, and Chinese needs no spaces. A token has up to six
letters, or two Chinese characters. Shorter tokens would occur in so many messages that even a
search for a rare word would read a large part of the index.

Non-ASCII characters are written as hex code points, and every token starts with "0". Such
tokens are unaffected by database rules about short words, stop words or scripts.

This module must not depend on the database. `search_text` normalises the text first. Letters,
digits, combining marks and symbols such as emoji are searchable; everything else is a separator.
"""

import itertools
import re
import unicodedata
from collections.abc import Callable, Iterator
from typing import NamedTuple

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.protocol.search_text import fold, fold_letters

MAX_CHARS = 100  # maximum query length
MAX_GRAMS = 12  # per query; more would be slower and barely narrow the result

_LETTERS_PER_TOKEN = 6
_IDEOGRAPHS_PER_TOKEN = 2  # for tokens that start with a Chinese or Korean character or an emoji
_FIRST_IDEOGRAPH = "\u3400"
_MAX_CACHED_CHARS = 65_536
_ASCII_GRAM = re.compile(f"(?=([0-9a-z]{{2,{_LETTERS_PER_TOKEN}}})).")
SHORT_TERM = re.compile(r"(?<!\S)(?:[0-9](?:[.,][0-9])+|[a-z](?:\+\+|#))(?!\S)")


class _TranslationCache(dict[int, str]):
    """A table for `str.translate` that caches the results of a function."""

    def __init__(self, translate: Callable[[str], str]) -> None:
        super().__init__()
        self._translate = translate

    def __missing__(self, code_point: int) -> str:
        if len(self) >= _MAX_CACHED_CHARS:
            self.clear()
        result = self[code_point] = self._translate(chr(code_point))
        return result


def is_searchable(char: str) -> bool:
    category = unicodedata.category(char)
    return category[0] in "LMN" or category == "So"


def _encode(char: str) -> str:
    """Encode a character as ASCII, such that no encoding is a prefix of another."""
    if char.isascii():
        return char
    return f"_{ord(char):04x}" if char <= "\uffff" else f"__{ord(char):05x}"


_separators_to_spaces = _TranslationCache(lambda char: char if is_searchable(char) else " ")
_ascii_codes = _TranslationCache(_encode)


def split_runs(folded: str) -> list[str]:
    return folded.translate(_separators_to_spaces).split()


def tokenize(text: str) -> str:
    """Return the text's distinct tokens, each preceded by a space.

    >>> tokenize("上海 voucher")
    ' 0_4e0a_6d77 0_6d77 0vouche 0oucher 0ucher 0cher 0her 0er'
    """
    folded = fold(text)
    if folded.isascii():  # the same result, but faster
        grams = _ASCII_GRAM.findall(folded)
    else:
        grams = [gram for run in split_runs(folded) for gram in _grams(run)]
    tokens = " 0".join(["", *dict.fromkeys(grams)])
    return tokens if tokens.isascii() else tokens.translate(_ascii_codes)


def _grams(run: str) -> list[str]:
    """Return the n-gram at each position, except for a final single ASCII character."""
    if run.isascii():
        return [run[start : start + _LETTERS_PER_TOKEN] for start in range(len(run) - 1)]
    starts = run[:-1] if run[-1].isascii() else run
    return [run[start : start + _gram_length(char)] for start, char in enumerate(starts)]


def _gram_length(first: str) -> int:
    return _LETTERS_PER_TOKEN if first < _FIRST_IDEOGRAPH else _IDEOGRAPHS_PER_TOKEN


class Gram(NamedTuple):
    """A token, or a token prefix, that every matching message contains."""

    token: str
    is_prefix: bool


class SearchQuery(NamedTuple):
    """A search query. A match must contain all of its runs, in any order.

    A query such as ``3.5``, ``C++`` or ``5 €`` has no run that the index knows. It is ``literal``:
    a match must contain it as typed, with or without its spaces. Beside a word, terms such as
    ``3.5`` and ``C++`` are ``literal`` too.
    """

    runs: tuple[str, ...]
    literal: tuple[re.Pattern[str], ...] = ()

    @classmethod
    def parse(cls, text: str, max_chars: int = MAX_CHARS) -> SearchQuery:
        """Parse a user's query; raise `Refused` if it is too long or too broad."""
        if len(text) > max_chars:
            problem = f"{len(text)} characters; expected at most {max_chars}"
            raise Refused(ErrorCode.BAD_ARGUMENT, f"q: {problem}", reason="too_long")
        folded = fold_letters(text)
        runs = tuple(dict.fromkeys(split_runs(folded)))
        if any(map(_is_selective, runs)):
            return cls(runs, tuple(map(re.compile, map(re.escape, SHORT_TERM.findall(folded)))))
        parts = folded.split()
        if not runs and "Sc" not in map(unicodedata.category, folded):  # a currency sign
            raise InvalidField("q", "expected letters, digits or symbols", reason="short_query")
        if all(map(str.isalnum, parts)):
            raise InvalidField(
                "q", "expected more than single letters or digits", reason="short_query"
            )
        return cls((), (re.compile(r"\s*".join(map(re.escape, parts))),))

    @property
    def selective_runs(self) -> list[str]:
        """The runs that narrow the search."""
        return [run for run in self.runs if _is_selective(run)]

    @property
    def grams(self) -> list[Gram]:
        """The n-grams to look up, taken round-robin from all runs; none for a literal query."""
        rounds = itertools.zip_longest(*map(_query_grams, self.selective_runs))
        grams = dict.fromkeys(gram for round_grams in rounds for gram in round_grams if gram)
        return list(grams)[:MAX_GRAMS]

    def matches(self, text: str) -> bool:
        """Whether a text contains all runs and literal terms."""
        folded = fold(text)
        return all(run in folded for run in self.runs) and all(
            term.search(fold_letters(text)) for term in self.literal
        )


def _query_grams(run: str) -> Iterator[Gram]:
    """Yield the n-grams of a run until they cover it."""
    end = 0
    for start, gram in enumerate(_grams(run)):
        if start + len(gram) > end:
            end = start + len(gram)
            yield Gram(
                f"0{gram}".translate(_ascii_codes), is_prefix=len(gram) < _gram_length(gram[0])
            )


def _is_selective(run: str) -> bool:
    """Whether a run narrows the search. A single ASCII character matches almost everything."""
    return len(run) > 1 or not run.isascii()
