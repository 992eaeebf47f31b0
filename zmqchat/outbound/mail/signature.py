"""Finds the lines of a signature that a text already has. The desk's `signature.js` must agree."""

import re
from collections.abc import Sequence

_DIRECTION_MARK = re.compile("[\u200e\u200f\u2066-\u2069]")


def count_repeated_lines(signature: str, text: str) -> int:
    """Count the signature's first lines with which the text ends. Empty lines need not match."""
    lines = signature.split("\n")
    written = _to_key(text.split("\n"))
    count = len(lines)
    while not written.endswith(_to_key(lines[:count])):
        count -= 1
    return count


def _to_key(lines: Sequence[str]) -> str:
    stripped = (_DIRECTION_MARK.sub("", line).strip() for line in lines)
    return "".join(f"\n{line}" for line in stripped if line)
