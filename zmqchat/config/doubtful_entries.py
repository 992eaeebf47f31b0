"""Warnings about teams' words and senders that are valid, but probably not what was meant."""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise

from zmqchat.config.sections.teams import TeamConfig

_SEPARATOR = re.compile(r"[;|，；、،؛]|(?<!\d),|,(?!\d)")
_SPLIT_NUMBER = re.compile(r"(?<!\w)\d{1,3}\n(?:0\d\d|\d{2,3} )")


def find_unsplit_words(teams: Sequence[TeamConfig]) -> Iterator[str]:
    """The form splits a line at its commas, but nodes.yaml does not."""
    for index, team in enumerate(teams):
        for word in filter(_SEPARATOR.search, team.words):
            yield (
                f"teams[{index}].words: {word!r} matches only as one phrase;"
                " for separate words, make each a list item"
            )


def find_split_entries(team: TeamConfig) -> Iterator[str]:
    """Find neighbours that look like the halves of one pasted entry."""
    for first, second in pairwise(team.words):
        if _SPLIT_NUMBER.search(f"{first}\n{second}"):
            yield f"{first!r} and {second!r} are two words, and each matches by itself"
    for domain, address in pairwise(team.senders):
        if "@" in address and address.endswith((f"@{domain}", f".{domain}")):
            yield f"{domain} matches all its senders, not only {address}"
