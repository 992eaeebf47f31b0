"""Reduces the style of an HTML element to the few marks that the desk draws."""

import colorsys
import re
from collections.abc import Mapping

Look = dict[str, str]  # by the kind of mark: its value, such as a hue, or ""

_TAGS = {
    **dict.fromkeys(("b", "strong", "h1", "h2", "h3", "h4", "h5", "h6"), "bold"),
    **dict.fromkeys(("i", "em"), "italic"),
    **dict.fromkeys(("u", "ins"), "underlined"),
    "sup": "raised",
    "sub": "lowered",
}
_PROPERTIES = (
    ("font-weight", "bold", re.compile("bold|[6-9]00")),
    ("font-style", "italic", re.compile("italic|oblique")),
    ("text-decoration", "underlined", re.compile("underline")),
    ("vertical-align", "raised", re.compile("super")),
    ("vertical-align", "lowered", re.compile("sub")),
)
_HUE_ENDS = {16: "red", 43: "orange", 70: "yellow", 170: "green", 255: "blue", 295: "purple"}
_HUE_ENDS |= {340: "pink"}
_HUE_NAMES = {
    "red": "red|maroon|crimson|firebrick|tomato|salmon|coral|brown",
    "orange": "orange|chocolate|sienna",
    "yellow": "yellow|gold|goldenrod|khaki|olive",
    "green": "green|lime|chartreuse",
    "blue": "blue|navy|aqua|cyan|teal|turquoise",
    "purple": "purple|violet|indigo|orchid|plum",
    "pink": "pink|fuchsia|magenta",
}
_NAME = re.compile("|".join(rf"(?P<{hue}>{names})\b" for hue, names in _HUE_NAMES.items()))
_HEX = re.compile(r"(?:#|^)([0-9a-f]{6}|[0-9a-f]{3})\b")
_RGB = re.compile(r"rgba?\( *(\d{1,3})[, ]+(\d{1,3})[, ]+(\d{1,3})\b(?![, ]+0\))")
_MAX_COLOUR_CHARS = 60
# How far the channels of a colour are apart, unless it is grey. Pale tints show sooner.
_MIN_CHROMA = 45
_MIN_PALE_CHROMA = 16
_PALE = 170
_AMBER_END = 47  # up to this hue, a strong yellow is what Office calls orange
_MIN_AMBER_CHROMA = 220
SEE_THROUGH = ("", "transparent", "inherit", "initial", "none")


def read_look(
    inherited: Look,
    tag: str,
    attributes: Mapping[str, str],
    style: Mapping[str, str],
    *,
    is_inline: bool,
) -> Look:
    look = dict(inherited)
    if tag in _TAGS:
        look[_TAGS[tag]] = ""
    for name, kind, pattern in _PROPERTIES:
        value = style.get(name, "inherit")
        if pattern.search(value):
            look[kind] = ""
        elif value != "inherit" and name.startswith("font"):  # content cannot undo the others
            look.pop(kind, None)
    colour = style.get("color", attributes.get("color", "inherit"))
    if colour != "inherit":
        _set_hue(look, "coloured", colour)
        _set_swatch(look, colour)
    background = style.get("background", "yellow" if tag == "mark" else "transparent")
    if is_inline and background not in SEE_THROUGH:
        _set_hue(look, "highlighted", background)
    return look


def _set_hue(look: Look, kind: str, colour: str) -> None:
    if hue := read_hue(colour):
        look[kind] = hue
    else:
        look.pop(kind, None)


def _set_swatch(look: Look, colour: str) -> None:
    """Note the exact colour, for blocks that are a sample of it."""
    colour = colour[:_MAX_COLOUR_CHARS].lower()
    look.pop("swatch", None)
    if "coloured" in look and (channels := _read_channels(colour)):
        look["swatch"] = f"#{channels.hex()}"
    elif _NAME.fullmatch(colour):
        look["swatch"] = colour


def _read_channels(colour: str) -> bytes:
    if found := _HEX.search(colour):
        digits = found[1] if len(found[1]) == 6 else "".join(2 * one for one in found[1])
        return bytes.fromhex(digits)
    found = _RGB.search(colour)
    return bytes(min(int(one), 255) for one in found.groups()) if found else b""


def read_hue(colour: str) -> str:
    """Name a CSS colour; "" for black, white, grey and what is unknown."""
    colour = colour[:_MAX_COLOUR_CHARS].lower()
    if not (channels := _read_channels(colour)):
        found = _NAME.search(colour)
        return (found.lastgroup or "") if found else ""
    chroma = max(channels) - min(channels)
    if chroma < (_MIN_PALE_CHROMA if min(channels) >= _PALE else _MIN_CHROMA):
        return ""
    degrees = 360 * colorsys.rgb_to_hsv(*channels)[0]
    hue = next((hue for end, hue in _HUE_ENDS.items() if degrees < end), "red")
    is_amber = hue == "yellow" and degrees < _AMBER_END and chroma >= _MIN_AMBER_CHROMA
    return "orange" if is_amber else hue
