"""Shows texts that mix left-to-right and right-to-left scripts in the right order.

Browsers and mail programs take a text's direction from its first letter, and after a right-to-left
letter they reverse the groups of a phone number. ``pages/ui/direction.js`` has the same rules.
"""

import html
import re
from collections.abc import Callable

MIN_DIGITS = 7  # shorter groups, such as the range 10-20, follow the sentence

_RTL = "\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc"
_RTL_CHAR = re.compile(f"[{_RTL}]")
_CJK = "\u3041-\u30ff\u3400-\u9fff"
_PRODUCT = "(?:[a-z]?[A-Z][a-z]+ ){1,3}[A-Z]*[0-9]+(?: [A-Z][a-z]+)*"
# A product with a model number is one word, and so are up to three Chinese or Japanese characters.
_WORD = re.compile(rf"[{_CJK}]{{1,3}}|(?:{_PRODUCT}|[^\W\d_])[^\s{_CJK}]*")
# Numbers after a left-to-right letter are in the right order already, so they are skipped.
_NUMBER = re.compile(
    rf"https?://\S+|(?![{_RTL}])[^\W\d_][^{_RTL}\n]*|([+(]{{0,2}}\d+(?:[ \u00a0.()\-]{{1,2}}\d+)*)"
)


def directed_html(text: str) -> str:
    """Escape a text, for an element whose direction is ``auto``.

    >>> directed_html("שלום 03 555 1234 <3")
    'שלום <bdo dir="ltr">03 555 1234</bdo> &lt;3'
    """
    return _correct(text, html.escape, lambda number: f'<bdo dir="ltr">{number}</bdo>')


def directed_text(text: str) -> str:
    """Correct a plain text with invisible characters."""

    def mark(number: str) -> str:
        return "\u2066" + re.sub(r"\D+", "\\g<0>\u200e", number) + "\u2069"  # for Arabic digits

    return _correct(text, str, mark)


def _correct(text: str, escape: Callable[[str], str], wrap: Callable[[str], str]) -> str:
    if not _RTL_CHAR.search(text):
        return escape(text)
    parts = []
    for line in text.splitlines(keepends=True):
        words = [bool(_RTL_CHAR.match(word)) for word in _WORD.findall(line)]
        if 2 * sum(words) > len(words) and not words[0]:
            parts.append("\u200f")  # the line begins with a Latin word, such as a brand name
        end = 0
        for match in _NUMBER.finditer(line):
            number = match[1] or ""
            number = number if ")" in number else number.lstrip("(")  # "(" of the sentence
            digits = sum(map(str.isdecimal, number))
            if MIN_DIGITS <= digits < len(number) or number.startswith("+"):
                parts += escape(line[end : match.end() - len(number)]), wrap(number)
                end = match.end()
        parts.append(escape(line[end:]))
    return "".join(parts)
