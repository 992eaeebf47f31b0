"""Expands a query's words to the other usual spellings of a name.

The index has Müller as ``muller``, and O'Brien as ``o'brien``. So ``mueller`` also tries ``muller``
in names with an "ü", and ``obrien`` tries an apostrophe or a hyphen after each letter. In the other
direction, ``müller`` also tries ``mueller``, and ``o'brien`` tries ``obrien``.

It has 鈴木 一郎 as two words, so ``鈴木一郎`` also tries a space after each character.
"""

import itertools
import re
import unicodedata
from collections.abc import Iterator
from typing import NamedTuple

from zmqchat.features.search.customers import strip_separators
from zmqchat.features.search.terms import APOSTROPHES
from zmqchat.features.search.word_index import MAX_CHAR
from zmqchat.protocol.search_text import UNSPACED, fold
from zmqchat.store.db.dialects.base import Database

MIN_CHARS = 3
MAX_DIGRAPHS = 3  # per word; each doubles its variants
MAX_FIRST_PART_CHARS = 10  # before an omitted apostrophe, hyphen or space

_LETTERS = {"ae": "ä", "oe": "öø", "ue": "ü", "aa": "å"}
_TO_DIGRAPHS = {ord(letter): pair for pair, letters in _LETTERS.items() for letter in letters}
_DIGRAPH = re.compile("|".join(_LETTERS))
_JOINERS = APOSTROPHES + "-"
_JOINER = re.compile(f"[{_JOINERS}]")
_OMITTED_SPACE = re.compile(f"(?<=[{UNSPACED}])(?=[{UNSPACED}])")


class Variant(NamedTuple):
    """Another spelling of a word, folded like the index."""

    word: str
    letters: str = ""  # the name must have one of these, or ``sue`` would find Susan


class NameVariants:
    """Finds the variants of the words in one query. It blocks."""

    def __init__(self, database: Database, typed: str) -> None:
        self._database = database
        self._found: dict[str, list[Variant]] = {}
        self._with_digraphs = {
            strip_separators(fold(word)): strip_separators(fold(word.translate(_TO_DIGRAPHS)))
            for word in unicodedata.normalize("NFC", typed).lower().split()
        }

    def find(self, word: str) -> list[Variant]:
        """Return those variants of a folded word that begin a word in some customer's name."""
        if word not in self._found:
            variants = dict.fromkeys(_list_variants(word, self._with_digraphs.get(word, word)))
            variants.pop(Variant(word), None)
            self._found[word] = self._keep_indexed(list(variants)) if variants else []
        return self._found[word]

    def _keep_indexed(self, variants: list[Variant]) -> list[Variant]:
        """Probe the index with one statement, in plain SQL for speed."""
        probe = "EXISTS (SELECT 1 FROM user_word WHERE word >= ? AND word < ?)"
        probes = ", ".join([probe.replace("?", self._database.param)] * len(variants))
        bounds = [bound for word, _ in variants for bound in (word, word + MAX_CHAR)]
        (flags,) = self._database.execute_sql(f"SELECT {probes}", bounds).fetchall()
        return list(itertools.compress(variants, flags))


def list_splits(word: str) -> list[tuple[str, str]]:
    """Return the ways to read a folded word as two parts of a name.

    >>> list_splits("王小明"), list_splits("ann")
    ([('王', '小明'), ('王小', '明')], [])
    """
    gaps = _OMITTED_SPACE.finditer(word[: MAX_FIRST_PART_CHARS + 1])
    return [(word[: gap.start()], word[gap.start() :]) for gap in gaps]


def _list_variants(word: str, with_digraphs: str) -> Iterator[Variant]:
    if len(word) < MIN_CHARS or not _JOINER.sub("", word).isalpha():
        return
    for form, letters in (Variant(word), Variant(with_digraphs), *_contract_digraphs(word)):
        yield Variant(form, letters)
        if _JOINER.search(form):
            yield Variant(_JOINER.sub("", form), letters)
            continue
        for index in range(1, min(len(form) - 1, MAX_FIRST_PART_CHARS + 1)):
            yield from (Variant(form[:index] + mark + form[index:], letters) for mark in _JOINERS)


def _contract_digraphs(word: str) -> Iterator[Variant]:
    """Read each combination of digraphs as single letters.

    >>> [variant.word for variant in _contract_digraphs("bauermueller")]
    ['baurmueller', 'bauermuller', 'baurmuller']
    """
    digraphs = list(_DIGRAPH.finditer(word))[:MAX_DIGRAPHS]
    for count in range(1, len(digraphs) + 1):
        for chosen in itertools.combinations(digraphs, count):
            dropped = {digraph.start() + 1 for digraph in chosen}
            form = "".join(char for index, char in enumerate(word) if index not in dropped)
            yield Variant(form, _LETTERS[chosen[0][0]])
