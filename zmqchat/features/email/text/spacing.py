"""Decides where CSS keeps neighbouring texts apart, although the HTML has no space between them."""

import re
from collections.abc import Mapping

from zmqchat.features.email.text.outline import read_pixels

LINE_DISPLAYS = {"flex", "flow-root", "grid", "list-item", "table", "table-row"}

_BOX_TAGS = {"button", "figcaption", "input", "legend", "option", "select", "summary", "textarea"}
_BOX_DISPLAYS = ("inline-", "inline ", "table-")
_CONTAINER_DISPLAYS = ("flex", "grid", "-box")  # each child is a box
_MIN_GAP_PIXELS = 4  # the width of a space
_WIDE_GAP = re.compile(r"(?:[1-9][0-9.]{0,9}|0?\.[3-9][0-9]{0,9})(?:r?em|ch|cm|mm|%)")
_PUNCTUATION = re.compile(r"[.,;:!?)\]](?!\d)")


def stands_apart(tag: str, style: Mapping[str, str], parent_style: Mapping[str, str]) -> bool:
    """Whether an element has a box of its own, or a gap at one of its sides."""
    if tag in _BOX_TAGS or parent_style.get("display", "").endswith(_CONTAINER_DISPLAYS):
        return True
    return bool(style) and (
        style.get("display", "").startswith(_BOX_DISPLAYS)
        or style.get("float") in ("left", "right")
        or style.get("position") == "absolute"
        or _has_gap(style, "margin")
        or _has_gap(style, "padding")
    )


def _has_gap(style: Mapping[str, str], name: str) -> bool:
    sides = style.get(name, "").split()
    lengths = (*(sides[1:4:2] or sides), style.get(f"{name}-left"), style.get(f"{name}-right"))
    return any(
        (read_pixels(length) or 0) >= _MIN_GAP_PIXELS or _WIDE_GAP.fullmatch(length)
        for length in filter(None, lengths)
    )


def needs_space(before: str, after: str) -> bool:
    """Whether the texts on both sides of a box's edge would run together."""
    is_apart = before[-1].isspace() or after[0].isspace()
    return not (is_apart or before[-1] in "([" or _PUNCTUATION.match(after))
