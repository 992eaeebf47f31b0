"""Writes checkboxes, radio buttons and the boxes of Word's symbol fonts as Unicode signs."""

import re
from collections.abc import Mapping

_INPUTS = {"checkbox": "☐☑", "radio": "○◉"}
_FONT_BOXES = {
    "wingdings": dict(zip("¨opqrxýþ", "☐☐☐☐☐☒☒☑", strict=True)),
    "wingdings 2": dict(zip("£QRST", "☐☒☑☒☒", strict=True)),
}
_PRIVATE_START = 0xF000  # Word also writes a symbol as this plus the code of its letter
_SYMBOL = re.compile(r"[\uf020-\uf0ff]|(?<!\w)\S(?!\w)")  # a word keeps its letters
_BOX = re.compile(r"[☐☑☒◉]")
_TYPED_BOX = re.compile(r"[\[(][ xX*✓✔][\])]")

BOX_LETTERS = "".join(letter for boxes in _FONT_BOXES.values() for letter in boxes)


def write_input(attributes: Mapping[str, str]) -> str:
    """Return the sign of an ``input`` element, or "" if it cannot be ticked."""
    signs = _INPUTS.get(attributes.get("type", "").lower())
    return signs["checked" in attributes] if signs else ""


def write_font_boxes(text: str, font: str) -> str:
    """Replace the letters that a symbol font draws as boxes."""
    if not (boxes := _FONT_BOXES.get(font)):
        return text

    def write(found: re.Match[str]) -> str:
        code = ord(found[0])
        return boxes.get(chr(code - _PRIVATE_START if code > _PRIVATE_START else code), found[0])

    return _SYMBOL.sub(write, text)


def has_boxes_of(plain: str, rich: str) -> bool:
    """Whether the plain text has as many boxes as the rich one, as signs or typed like ``[x]``."""
    return not _BOX.search(rich) or _count_boxes(plain) >= _count_boxes(rich)


def _count_boxes(text: str) -> int:
    return len(_BOX.findall(text)) + len(_TYPED_BOX.findall(text))
