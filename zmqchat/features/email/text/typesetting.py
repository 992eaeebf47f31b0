"""Reads the fonts, sizes, alignment and list levels that can carry a mail's meaning."""

import re
from collections.abc import Mapping

from zmqchat.features.email.text.looks import Look
from zmqchat.features.email.text.outline import read_pixels

# By font: the signs that Word writes as letters. `ticks` has the boxes.
SYMBOLS = {
    "wingdings": dict(zip("JKLûü§Øßàçè", "☺😐☹✗✓▪➢←→←→", strict=True)),
    "wingdings 2": {"O": "✗", "P": "✓"},
}

_FIXED_TAGS = {"pre", "tt", "code", "kbd", "samp"}
_FIXED_FONT = re.compile("monospace|courier|consolas|menlo")
_SIZES = {
    **dict.fromkeys(("1", "x-small", "xx-small"), "small"),
    **dict.fromkeys(("5", "6", "7", "x-large", "xx-large", "xxx-large"), "large"),
}
_MAX_SMALL_PIXELS = 11
_MIN_LARGE_PIXELS = 24
_WORD_LEVEL = re.compile(r"level([1-9])")
_MAX_LEVEL = 9


def add_typesetting(
    look: Look, tag: str, attributes: Mapping[str, str], style: Mapping[str, str]
) -> None:
    """Change the inherited look to that of this element."""
    default_font = "monospace" if tag in _FIXED_TAGS else "inherit"
    fonts = style.get("font-family", attributes.get("face", default_font)).lower()
    if fonts != "inherit":
        first = fonts.partition(",")[0].strip("\"' ")
        _set(look, "symbol", first if first in SYMBOLS else "")
        _set(look, "font", "fixed" if _FIXED_FONT.search(fonts) else "")
    size = style.get("font-size", attributes.get("size", "inherit"))
    if size != "inherit":
        _set(look, "size", _name_size(size))
    alignment = style.get("text-align", attributes.get("align", "")).lower()
    if tag in ("table", "tr", "td", "th"):  # their alignment is page design
        _set(look, "aligned", "")
    elif alignment or tag == "center":
        _set(look, "aligned", "center" if "center" in (alignment, tag) else "")
    if tag in ("ol", "ul"):
        look["level"] = str(min(int(look.get("level", 0)) + 1, _MAX_LEVEL))
    elif level := _WORD_LEVEL.search(style.get("mso-list", "")):
        look["level"] = level[1]


def _name_size(size: str) -> str:
    pixels = None if size.isdigit() else read_pixels(size)
    if pixels is None:
        return _SIZES.get(size, "")
    if pixels <= _MAX_SMALL_PIXELS:
        return "small"
    return "large" if pixels >= _MIN_LARGE_PIXELS else ""


def _set(look: Look, kind: str, value: str) -> None:
    if value:
        look[kind] = value
    else:
        look.pop(kind, None)
