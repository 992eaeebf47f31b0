"""Numbers the items of an HTML list as a browser does."""

import re
from collections.abc import Mapping

LABEL = r"(?:[0-9]{1,7}|[a-zA-Z]|[ivxlc]{2,9}|[IVXLC]{2,9})"

_NUMBER = re.compile(r"[0-9]{1,6}")
_STYLE = re.compile(r"(lower|upper)-(alpha|latin|roman)|decimal")
_ROMAN_ONES = ("", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix")
_ROMAN_TENS = ("", "x", "xx", "xxx", "xl", "l", "lx", "lxx", "lxxx", "xc")


def read_number(value: str, default: int) -> int:
    return int(value) if _NUMBER.fullmatch(value) else default


def read_numbering(attributes: Mapping[str, str], style: Mapping[str, str]) -> str:
    """Return the label that a first item would have, or "" if the element does not say."""
    found = _STYLE.search(style.get("list-style", ""))
    if found is None:
        return attributes.get("type", "")[:2]
    if found[0] == "decimal":
        return "1"
    letter = "i" if found[2] == "roman" else "a"
    return letter.upper() if found[1] == "upper" else letter


def write_label(number: int, numbering: str) -> str:
    label = str(number)
    if numbering in ("a", "A") and number > 0:
        label = ""
        while number:
            number, letter = divmod(number - 1, 26)
            label = chr(ord("a") + letter) + label
    elif numbering in ("i", "I") and 0 < number < 100:
        label = _ROMAN_TENS[number // 10] + _ROMAN_ONES[number % 10]
    return label.upper() if numbering.isupper() else label
