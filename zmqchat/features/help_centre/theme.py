"""Derives the colours from a site's colour, as ``pages/customer/appearance.js`` does."""

import functools
from collections.abc import Sequence

Rgb = Sequence[int]

DARK_MEDIA = {"system": "(prefers-color-scheme: dark)", "dark": "all", "light": "not all"}
LIGHT, DARK = (241, 242, 245), (27, 29, 35)  # the backgrounds in tokens.css and dark.css
_BLACK, _WHITE = (0, 0, 0), (255, 255, 255)
_MIN_CONTRAST, _MIN_DARK_CONTRAST = 4.5, 6.5


@functools.lru_cache(maxsize=128)
def site_style(colour: str | None, theme: str) -> str:
    if colour is None:
        return ""
    light, dark = (palette(bytes.fromhex(colour[1:]), ground) for ground in (LIGHT, DARK))
    return f":root{{{light}}}@media {DARK_MEDIA[theme]}{{:root{{{dark}}}}}"


def palette(colour: Rgb, background: Rgb) -> str:
    is_dark = _contrast(colour, _WHITE) >= _MIN_CONTRAST
    soft = _mix(colour, background, 0.88)
    text = _readable(colour, soft, background)
    colours = {
        "head": colour,
        "head-strong": _mix(colour, _BLACK if is_dark else _WHITE, 0.15),
        "on-head": _WHITE if is_dark else _BLACK,
        "accent-soft": soft,
        "accent-text": text,
        "focus": text,
    }
    return ";".join("--{}:rgb({} {} {})".format(name, *rgb) for name, rgb in colours.items())


def _readable(colour: Rgb, soft: Rgb, background: Rgb) -> Rgb:
    target, least = (_WHITE, _MIN_DARK_CONTRAST) if background == DARK else (_BLACK, _MIN_CONTRAST)
    for step in range(20):
        candidate = _mix(colour, target, step / 20)
        if min(_contrast(candidate, soft), _contrast(candidate, background)) >= least:
            return candidate
    return target


def _mix(left: Rgb, right: Rgb, weight: float) -> Rgb:
    return [int(one + (other - one) * weight + 0.5) for one, other in zip(left, right, strict=True)]


def _contrast(left: Rgb, right: Rgb) -> float:
    low, high = sorted(map(_luminance, (left, right)))
    return (high + 0.05) / (low + 0.05)


def _luminance(colour: Rgb) -> float:
    red, green, blue = (
        value / 12.92 if value <= 0.04045 else ((value + 0.055) / 1.055) ** 2.4
        for value in (channel / 255 for channel in colour)
    )
    return float(0.2126 * red + 0.7152 * green + 0.0722 * blue)
