"""Text normalization for search.

Search ignores case, accents, character width, vowel points, numeral systems and the spaces in phone
numbers. `pages/ui/search-text.js` implements the same rules; a test compares the two.
"""

import re
import unicodedata

from zmqchat.protocol.signs import DIGITS

# Diacritics that users omit when searching, and zero-width characters. Hindi vowel signs, Japanese
# voicing marks and the like are kept, because they change the word.
_IGNORED = re.compile(
    "["
    "\u00ad\u200b-\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff"  # invisible
    "\u0300-\u036f\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20ff\ufe20-\ufe2f"  # Latin, Greek, Cyrillic
    "\u0591-\u05bd\u05bf\u05c1\u05c2\u05c4\u05c5\u05c7"  # Hebrew
    "\u0610-\u061a\u0640\u064b-\u065f\u0670\u06d6-\u06dc\u06df-\u06e4\u06e7\u06e8\u06ea-\u06ed"
    "\ufe00-\ufe0f\U000e0100-\U000e01ef"  # variation selectors
    "]+"
)
_REPLACEMENTS = str.maketrans(
    {"ß": "ss", "ς": "σ", "ı": "i", "æ": "ae", "œ": "oe", "ø": "o", "ł": "l", "đ": "d", "ð": "d"}
    | {"þ": "th", "ħ": "h", "ی": "ي", "ى": "ي", "ک": "ك", "ة": "ه"}
    | DIGITS
)
_NUMBER = re.compile("[0-9][0-9 ()./\u2010-\u2015-]{5,}[0-9]")
_SEPARATOR = re.compile("[^0-9]+")
MIN_PHONE_DIGITS = 7  # minimum total number of digits for joining adjacent numbers

# The scripts in which a word or a name can end without a space: Thai, Lao and those of East Asia.
UNSPACED = "\u0e00-\u0eff\u3000-\ud7ff\U00020000-\U0003ffff"
# Shorter parts stay together, or 5月1日 would find 1月5日.
_BEFORE_SCRIPT_CHANGE = re.compile(
    f"[{UNSPACED}]{{2}}(?=[0-9a-z]{{3}})|[0-9a-z]{{3}}(?=[{UNSPACED}]{{2}})"
)
_OPTIONAL_SPACE = re.compile(f"([{UNSPACED}]) +(?=[{UNSPACED}])")

# Unicode normalization is quadratic in the number of unordered combining marks, and holds the GIL.
# Text is therefore normalized in chunks, split before a non-combining character where possible.
CHUNK = re.compile(r"(?s).{30,100}?(?=[\0-\x7f\u4e00-\u9fff])|.{1,100}")


def fold(text: str) -> str:
    """Normalize text for indexing and matching.

    >>> fold("ＡＢＣ Straße, İstanbul: +41 44 123-45-67")
    'abc strasse, istanbul: +41441234567'
    """
    return _NUMBER.sub(_join_phone_digits, fold_letters(text))


def fold_letters(text: str) -> str:
    """Normalize characters without joining phone numbers; used for query terms."""
    if text.isascii():
        return text.lower()
    return "".join(map(_fold_chunk, CHUNK.findall(text)))


def separate_scripts(folded: str) -> str:
    """Put a space between a word of an `UNSPACED` script and a number or a Latin word.

    >>> separate_scripts("订单66321")
    '订单 66321'
    """
    return _BEFORE_SCRIPT_CHANGE.sub(r"\g<0> ", folded)


def drop_optional_spaces(folded: str) -> str:
    """Remove the spaces within an `UNSPACED` script, as people do who type a name.

    >>> drop_optional_spaces("鈴木 一郎 jr")
    '鈴木一郎 jr'
    """
    return _OPTIONAL_SPACE.sub(r"\1", folded)


def _fold_chunk(chunk: str) -> str:
    plain = _IGNORED.sub("", unicodedata.normalize("NFKD", chunk)).lower()
    return unicodedata.normalize("NFC", plain.translate(_REPLACEMENTS))


def _join_phone_digits(number: re.Match[str]) -> str:
    digits = _SEPARATOR.sub("", number[0])
    return digits if len(digits) >= MIN_PHONE_DIGITS else number[0]
