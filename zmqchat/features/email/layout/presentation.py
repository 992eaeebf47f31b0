"""Decides what a card draws of a mail's HTML, and what it leaves out. This runs in the worker."""

import contextlib
from collections import Counter, defaultdict
from collections.abc import Callable
from urllib.parse import unquote

from zmqchat.features.email.layout.emphasis import Emphasis, list_emphases
from zmqchat.features.email.layout.making import STRUCK, make_layout
from zmqchat.features.email.layout.matching import NoLayoutError
from zmqchat.features.email.layout.pictures import is_spacer
from zmqchat.features.email.layout.records import (
    Layout,
    LayoutSource,
    Mark,
    MarksState,
    Presentation,
)
from zmqchat.features.email.text.html import read_outline

_SIGNS = "✓✔✗✘←→"  # that people add as marks


def make_presentation(source: LayoutSource, clean: Callable[[str], str]) -> Presentation:
    """Make the layout, and compare it with the HTML. ``clean`` removes secrets from a text."""
    outline, layout = read_outline(source.markup.html), None
    if source.allows_layout:
        with contextlib.suppress(NoLayoutError):
            layout = make_layout(source, outline, clean)
    marks = _compare(list_emphases(source.markup.html, outline), _read_drawn(source, layout))
    images = (one for one in outline.images if not (one.is_quoted or is_spacer(one)))
    omitted = sum(unquote(one.source).lower() not in source.markup.files for one in images)
    return Presentation(layout, marks, omitted)


def _compare(emphases: list[Emphasis], drawn: dict[tuple[str, str], str]) -> MarksState:
    places: Counter[tuple[str, str]] = Counter()
    state: MarksState = "none"
    for kind, hue, text in emphases:
        if not (letters := _to_letters(text)):
            continue
        place = drawn.get((kind, hue), "").find(letters, places[kind, hue])
        if place < 0:
            return "lost"
        places[kind, hue] = place + len(letters)
        if kind != "struck":  # the text itself has those
            state = "in_layout"
    return state


def _read_drawn(source: LayoutSource, layout: Layout | None) -> dict[tuple[str, str], str]:
    """Return the letters that the card draws, by the kind and hue of their mark."""
    texts = defaultdict(list, {("struck", ""): STRUCK.findall(source.body)})
    if layout:
        units = bytearray(source.text.encode("utf-16-le"))
        for mark in layout.marks:
            if mark.kind == "syntax":
                units[2 * mark.start : 2 * mark.end] = bytes(2 * (mark.end - mark.start))
        marks = [one for one in layout.marks if one.kind in ("highlighted", "coloured")]
        marks += (Mark(one.start, one.end, "shaded", one.hue) for one in layout.list_cells())
        for mark in marks:
            text = units[2 * mark.start : 2 * mark.end].decode("utf-16-le", "ignore")
            texts[mark.kind, str(mark.value)].append(text)
    return {key: _to_letters("".join(pieces)) for key, pieces in texts.items()}


def _to_letters(text: str) -> str:
    return "".join(char for char in text.casefold() if char.isalnum() or char in _SIGNS)
