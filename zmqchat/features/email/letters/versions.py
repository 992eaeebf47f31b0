"""The states and versions of a letter, and the rule that decides whether a change acts.

A version is ``WRITER.N``. Each page chooses a random writer and counts its own changes, so it
never needs one response to make the next request.
"""

import enum
import hashlib
from collections.abc import Sequence
from typing import Annotated

import msgspec

MAX_REPLACED = 20

Version = Annotated[str, msgspec.Meta(pattern=r"^[A-Za-z0-9_-]{1,64}\.[0-9]{1,12}$")]
Replaced = Annotated[tuple[Version, ...], msgspec.Meta(max_length=MAX_REPLACED)]


class LetterState(enum.StrEnum):
    """A letter moves between `draft` and `held`. The other states are final."""

    DRAFT = "draft"
    HELD = "held"
    SENT = "sent"
    DISCARDED = "discarded"
    ERASED = "erased"


OPEN_STATES = (LetterState.DRAFT, LetterState.HELD)


def acts(state: LetterState, stored: str, version: str, replaces: Sequence[str]) -> bool:
    """Whether a change descends from the stored draft, so that it overwrites nothing unknown."""
    if state is not LetterState.DRAFT:
        return False
    stored_writer, stored_number = _parse(stored)
    writer, number = _parse(version)
    if writer == stored_writer:
        return stored_number < number
    ancestors = map(_parse, replaces)
    return any(name == stored_writer and stored_number <= count for name, count in ancestors)


def after_hold(version: str) -> str:
    """Return the version of a letter that is a draft again. No earlier request covers it."""
    return f"{hashlib.sha256(version.encode()).hexdigest()[:32]}.0"


def _parse(version: str) -> tuple[str, int]:
    writer, number = version.split(".")
    return writer, int(number)
