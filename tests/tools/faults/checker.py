"""Checks that the database, the acknowledgements and the delivered messages of a run agree.

A pure function of a `History` and the final database rows. A message is lost if it was stored or
acknowledged, but a recipient never saw it. Its position points to the cause: the initial load at
the beginning of a conversation, gap filling in the middle, the database recheck at the end.
"""

import collections
import enum
import itertools
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from tests.tools.faults.history import Entry, History, Observer, View, by_conversation

DATABASE = "the database"


class Where(enum.StrEnum):
    """The position of a missing message in an observer's view of a conversation."""

    PREFIX = "prefix"
    MIDDLE = "middle"
    END = "end"


class Lost(NamedTuple):
    """A message that an observer should have been shown."""

    observer: str
    entry: Entry
    where: Where


class Finding(NamedTuple):
    """An incorrect entry, and the observer that has it."""

    observer: str
    entry: Entry


class Verdict(NamedTuple):
    """All violations found in a run."""

    lost: list[Lost]
    doubled: list[Finding]
    out_of_order: list[Finding]
    unexpected: list[Finding]  # shown or acknowledged, but not matching the database
    holes: list[str]  # conversations whose seqs in the database are not 1, 2, 3 …
    unanswered: list[str]  # texts that were sent and not acknowledged
    refused: list[tuple[str, str]]

    @property
    def clean(self) -> bool:
        return not any(self)

    def lost_by_place(self) -> dict[Where, int]:
        """Count lost messages by position, once for each observer that missed them."""
        counts = collections.Counter(lost.where for lost in self.lost)
        return {where: counts[where] for where in Where}


def check(history: History, rows: Sequence[Entry]) -> Verdict:
    stored = frozenset(rows)
    wanted = by_conversation(sorted({*rows, *history.acks}))
    acknowledged = {ack.text for ack in history.acks}
    sent = frozenset(history.sent)
    return Verdict(
        lost=[
            *_not_stored(history.acks, rows),
            *(lost for observer in history.observers for lost in _missing(observer, wanted)),
        ],
        doubled=[
            *(Finding(DATABASE, row) for row in _repeated(rows)),
            *(finding for observer in history.observers for finding in _doubled(observer)),
        ],
        out_of_order=[
            finding for observer in history.observers for finding in _out_of_order(observer)
        ],
        unexpected=[
            *(Finding(DATABASE, row) for row in rows if row.text not in sent),
            *(Finding("an acknowledgement", ack) for ack in history.acks if ack not in stored),
            *(finding for observer in history.observers for finding in _unknown(observer, stored)),
        ],
        holes=_holes(rows),
        unanswered=[text for text in history.sent if text not in acknowledged],
        refused=list(history.refused),
    )


def _not_stored(acks: Iterable[Entry], rows: Iterable[Entry]) -> Iterable[Lost]:
    """Yield the acknowledged messages that are not in the database."""
    texts = {row.text for row in rows}
    heads = {name: found[-1].seq for name, found in by_conversation(sorted(rows)).items()}
    for ack in acks:
        if ack.text not in texts:
            at_end = ack.seq > heads.get(ack.conversation, 0)
            yield Lost(DATABASE, ack, Where.END if at_end else Where.MIDDLE)


def _missing(observer: Observer, wanted: dict[str, list[Entry]]) -> Iterable[Lost]:
    for conversation, entries in wanted.items():
        if not observer.follows(conversation):
            continue
        shown = [entry.seq for entry in observer.view(conversation).shown]
        have = frozenset(shown)
        for entry in entries:
            if entry.seq not in have:
                yield Lost(observer.name, entry, _place(entry.seq, shown))


def _place(seq: int, shown: Sequence[int]) -> Where:
    """Return the position of a missing seq. An empty view counts as missing its end."""
    if not shown or seq > max(shown):
        return Where.END
    return Where.PREFIX if seq < min(shown) else Where.MIDDLE


def _doubled(observer: Observer) -> Iterable[Finding]:
    for view in observer.views.values():
        for entry in (*view.doubled, *_repeated(view.shown)):
            yield Finding(observer.name, entry)


def _repeated(entries: Iterable[Entry]) -> Iterable[Entry]:
    """Yield the entries with a duplicate text."""
    seen: set[str] = set()
    for entry in entries:
        if entry.text in seen:
            yield entry
        seen.add(entry.text)


def _out_of_order(observer: Observer) -> Iterable[Finding]:
    for view in observer.views.values():
        for entry in (*view.late, *_descents(view)):
            yield Finding(observer.name, entry)


def _descents(view: View) -> Iterable[Entry]:
    return (after for before, after in itertools.pairwise(view.shown) if after.seq < before.seq)


def _unknown(observer: Observer, stored: frozenset[Entry]) -> Iterable[Finding]:
    for view in observer.views.values():
        for entry in view.shown:
            if entry not in stored or not observer.follows(entry.conversation):
                yield Finding(observer.name, entry)


def _holes(rows: Iterable[Entry]) -> list[str]:
    return [
        conversation
        for conversation, found in by_conversation(sorted(rows)).items()
        if [row.seq for row in found] != list(range(1, len(found) + 1))
    ]
