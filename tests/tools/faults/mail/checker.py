"""Compares what was written with what arrived.

A *place* is the name of a chat conversation, or the address and matter of an e-mail conversation.
A file's mark contains the hash of its content.
"""

import hashlib
import itertools
import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

MARK = re.compile(r"\bmark-\w+-\d+\b")
MATTER = re.compile(r"Matter \d+")
VISIBLE_PROBLEMS = ("unknown", "failed")

Violation = tuple[str, str]  # its kind, and a description


def place_of(address: str, subject: str) -> str:
    return " ".join([address, *MATTER.findall(subject)])


def file_mark(content: bytes) -> str:
    return f"file-{hashlib.sha256(content).hexdigest()[:16]}"


class Copy(NamedTuple):
    """One mail with an answer. If Postfix itself delivers it twice, the copies are equal."""

    address: str
    message_id: str
    queue_id: str


@dataclass
class Written:
    """The place of each mark, and the address that each answer is for."""

    places: dict[str, str] = field(default_factory=dict)
    recipients: dict[str, str] = field(default_factory=dict)
    undone: set[str] = field(default_factory=set)
    filed: dict[str, str] = field(default_factory=dict)  # how each answer should reach Sent


class Found(NamedTuple):
    """The state after a run."""

    conversations: Sequence[tuple[str, Sequence[str]]]  # the place, and its marks by seq
    mailbox: Sequence[str]  # the marks in the shop's mailbox, in the order of arrival
    copies: Mapping[str, set[Copy]]  # in the customers' inboxes, by mark
    states: Mapping[str, str]  # the delivery states that the agent sees, by mark
    sent_folder: Sequence[str] = ()  # its marks


def check(written: Written, found: Found) -> list[Violation]:
    return [
        *_check_places(written, found),
        *_check_order(found),
        *_check_answers(written, found),
        *_check_letters(written, found),
    ]


def _check_letters(written: Written, found: Found) -> Iterator[Violation]:
    counts = Counter(found.sent_folder)
    for mark in sorted(written.undone & {*found.copies, *counts}):
        yield "undone letter left", mark
    for mark in sorted(written.recipients):
        if counts[mark] > 1:
            yield "duplicated in Sent", mark
        elif not counts[mark] and mark in written.filed and found.states.get(mark) == "sent":
            yield "missing in Sent", mark


def _check_places(written: Written, found: Found) -> Iterator[Violation]:
    stored = defaultdict(list)
    for place, marks in found.conversations:
        for mark in marks:
            stored[mark].append(place)
    for mark, place in written.places.items():
        places = stored.pop(mark, [])
        if places != [place]:
            kind = {0: "lost", 1: "misplaced"}.get(len(places), "duplicated")
            yield kind, f"{mark} belongs in {place}, and is in {places}"
    for mark, places in stored.items():
        yield "unexpected", f"{mark} is in {places}"
    for place, count in Counter(place for place, _ in found.conversations).items():
        if count > 1:
            yield "misplaced", f"{place} has {count} conversations"


def _check_order(found: Found) -> Iterator[Violation]:
    """The mailbox sets the order, since Postfix reorders the mails that it retries."""
    ranks = {mark: rank for rank, mark in enumerate(dict.fromkeys(found.mailbox))}
    for place, marks in found.conversations:
        for first, second in itertools.pairwise(mark for mark in marks if mark in ranks):
            if ranks[first] > ranks[second]:
                yield "reordered", f"{first} is before {second} in {place}"


def _check_answers(written: Written, found: Found) -> Iterator[Violation]:
    for mark, address in written.recipients.items():
        copies, state = found.copies.get(mark, set()), found.states.get(mark)
        description = f"{mark} for {address} is {state}, and arrived as {sorted(copies)}"
        if any(copy.address != address for copy in copies):
            yield "answer misplaced", description
        elif len({copy.message_id for copy in copies}) > 1:
            yield "answer duplicated", description
        elif not copies and state not in VISIBLE_PROBLEMS:
            yield "answer lost", description
        elif copies and state not in ("sent", "read", "unknown"):
            yield "wrong state", description
