"""Compares the letters that agents typed, sent and undid with the mails that have left."""

import json
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple, Self

from tests.tools.faults.browsers.checker import Observation, Violation
from tests.tools.faults.browsers.database import MARK


class Letter(NamedTuple):
    """The parts that must be equal on screen and in the mail. Each Send has a text of its own."""

    text: str
    forwarded: str
    subject: str  # only if typed, since a default may load after the press
    files: str
    to: str
    cc: str
    envelope: str  # To, Cc and Bcc

    @classmethod
    def of(cls, text: str, forwarded: str, **lists: Sequence[str]) -> Self:
        """Ignore white space, quote signs, and the order within a list."""
        return cls(
            text=" ".join(text.split()),
            forwarded=" ".join(forwarded.replace(">", " ").split()),
            **{name: " ".join(sorted(values)) for name, values in lists.items()},
        )


def check_mails(
    observations: Sequence[Observation], mails: Sequence[Letter]
) -> Iterator[Violation]:
    pressed: set[Letter] = set()
    undone: set[str] = set()
    for one in observations:
        if one.event == "mailed":
            letter = Letter.of(**json.loads(one.subject))
            pressed.add(letter)
            undone.discard(letter.text)
        elif one.event == "undone":
            undone.add(one.subject)
    for mail in mails:
        if mail not in pressed:
            shown = [one for one in pressed if one.text == mail.text]
            yield Violation("wrong mail", f"{mail} left, but the screen had {shown}")
    for text, count in Counter(mail.text for mail in mails).items():
        if text in undone:
            yield Violation("left after undo", text)
        if count > 1:
            yield Violation("left twice", text)
    yield from _check_replaced(observations, mails)


def _check_replaced(
    observations: Sequence[Observation], mails: Sequence[Letter]
) -> Iterator[Violation]:
    """A text's last mark names its Send: an agent adds one before she sends a draft again."""
    # A conversation may open with an unfinished forward, which no answer replaces.
    sends = {mail.text.rpartition(" ")[2] for mail in mails if not mail.forwarded}
    for one in observations:
        if one.event == "replaced":
            stuck, replacement = one.subject.split()
            if stuck in sends and replacement in sends:
                yield Violation("left late", f"{stuck}, although {replacement} had replaced it")


def list_vanished(
    observations: Sequence[Observation], mails: Sequence[Letter], kept: Collection[tuple[str, str]]
) -> list[str]:
    """``kept`` has the author and mark of each text in a letter that waits for its author."""
    settled = {one.subject for one in observations if one.event == "discarded"}
    for mail in mails:
        settled.update(MARK.findall(mail.text))
    typed = [one for one in observations if one.event == "typed" and one.kind == "letter"]
    return [
        f"{one.person}'s letter {one.subject}"
        for one in typed
        if one.subject not in settled and (one.person, one.subject) not in kept
    ]
