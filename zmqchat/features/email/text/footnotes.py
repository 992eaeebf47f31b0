"""Recognises links that became footnotes when a program such as Roundcube turned HTML into text."""

import re

_TARGET = r"(?:[a-z]{3,9}:\S++|\[link removed\])"
_FINAL_LIST = re.compile(rf"\nLinks:\n------(?:\n\[\d{{1,3}}\]\s++{_TARGET})++\Z")
_QUOTED_HEADING = re.compile(r"^>[> ]*+Links:(?=\n>[> ]*+------\n>[> ]*+\[1\])", re.MULTILINE)
_NUMBER = re.compile(r"(?<= )\[\d{1,3}\]")


def remove_link_list(text: str) -> str:
    """Remove the footnotes from the end of a text."""
    return _FINAL_LIST.sub("", text)


def remove_footnote_marks(quote: list[str]) -> list[str]:
    """Return a quote's lines without the numbers and the heading of footnotes, if it has any."""
    if not _QUOTED_HEADING.search("\n".join(quote)):
        return quote
    return ["" if line.lstrip("> ") == "Links:" else _NUMBER.sub("", line) for line in quote]
