"""Lists the ways to write a folded word, so that SQL can preselect texts that are not folded.

Subjects have no index, and folding all of them for each search would take too long.
"""

import functools
import itertools
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

from zmqchat.protocol.search_text import MIN_PHONE_DIGITS, fold_letters
from zmqchat.store.db.dialects.base import SearchStatements

MAX_CHARS = 6  # of a word; they are selective enough

_LIGATURES = {"ss": "ßẞ", "ae": "æÆ", "oe": "œŒ", "th": "þÞ"}
_ACCENTED = "\u00c0-\u024f\u1e00-\u1eff"  # Latin; two ranges are faster than each letter's forms
_PUNCTUATION = "^0-9a-z"


def may_contain(statements: SearchStatements, column: Any, needles: Sequence[str]) -> Any:
    """Build a condition for the texts that can contain any of the folded ``needles``."""
    patterns = [_to_like(needle) for needle in needles if needle.isascii()]
    spellings = [one for needle in needles for one in _spell(needle[:MAX_CHARS])]
    return statements.has_spelling(column, patterns, spellings)


def _to_like(needle: str) -> str:
    if needle.isdigit() and len(needle) >= MIN_PHONE_DIGITS:  # it may be written in groups
        return f"%{'%'.join(needle)}%"
    return "%" + re.sub(r"[%\\]", "_", needle) + "%"


def _spell(word: str) -> Iterator[str]:
    """Yield sequences of character classes."""
    if not word:
        yield ""
        return
    yield from (f"[{_list_forms(word[0])}]{rest}" for rest in _spell(word[1:]))
    if ligatures := _LIGATURES.get(word[:2]):
        yield from (f"[{ligatures}]{rest}" for rest in _spell(word[2:]))


def _list_forms(char: str) -> str:
    if char.isascii() and char.isalpha():
        return f"{char}{char.upper()}{_ACCENTED}\uff21-\uff5a"  # and those of full width
    if char.isascii() and not char.isdigit():
        return _PUNCTUATION
    return char + _invert_folding().get(char, "")


@functools.cache
def _invert_folding() -> dict[str, str]:
    forms: dict[str, str] = defaultdict(str)
    for char in map(chr, itertools.chain(range(0x80, 0x2000), range(0xFF00, 0xFFF0))):
        if (folded := fold_letters(char)) != char:
            forms[folded] += char
    return forms
