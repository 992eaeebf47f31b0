"""Compares what people typed and were shown with the database."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

STORED_AS = {"file": "message", "case note": "note"}
# These drafts are behind a closed panel or list entry, so they need only be in browser storage.
FOLDED_KINDS = ("case note", "reply")
LETTER_KINDS = ("letter", "letter file")


class Observation(NamedTuple):
    """Something that happened in a tab.

    The subject is a mark for the events typed, discarded, submitted, cancelled, shown (as stored)
    and seen. It is a case action for pressed, a `StoredText.position` for read, and the page's
    claim for empty. It is a letter's parts as JSON for mailed, and its text for undone.
    It is two marks for continued (typed in a row) and replaced (sent from two devices).
    """

    person: str
    event: str
    subject: str
    customer: str = ""  # whose conversation was open, if the page named one
    kind: str = ""  # of a typed text


class StoredText(NamedTuple):
    """A mark in one row of the database."""

    mark: str
    kind: str
    customer: str = ""
    position: str = ""  # of a message: "account/seq"


class Violation(NamedTuple):
    """docs/contributing/tools.md explains the kinds."""

    kind: str
    description: str


@dataclass
class FinalState:
    """The database and the browsers after a run."""

    chat_customers: Collection[str] = ()
    texts: list[StoredText] = field(default_factory=list)
    case_actions: list[tuple[str, str]] = field(default_factory=list)  # person, action
    on_screen: set[tuple[str, str]] = field(default_factory=set)  # person, mark
    in_storage: set[tuple[str, str]] = field(default_factory=set)


def check(observations: Sequence[Observation], state: FinalState) -> list[Violation]:
    violations = [
        *_check_texts(observations, state),
        *_check_typing(observations),
        *_check_case_actions(observations, state),
        *_check_read_marks(observations, state),
    ]
    violations.extend(
        Violation("false empty", f"{one.person} was shown {one.subject}")
        for one in observations
        if one.event == "empty"
    )
    return list(dict.fromkeys(violations))


def _check_texts(observations: Sequence[Observation], state: FinalState) -> Iterator[Violation]:
    typed = {one.subject: one for one in observations if one.event == "typed"}
    for text in state.texts:
        if text.mark not in typed:
            yield Violation("never sent", f"{text} was not typed")
    for mark, origin in typed.items():
        history = [one for one in observations if one.subject == mark]
        for kind in _find_problems(origin, history, state):
            yield Violation(kind, f"{origin.person}'s {origin.kind} {mark}")


def _find_problems(
    origin: Observation, history: Collection[Observation], state: FinalState
) -> Iterator[str]:
    events = {one.event for one in history}
    copies = [text for text in state.texts if text.mark == origin.subject]
    customers = {one.customer for one in history if one.event in {"typed", "submitted", "shown"}}
    customers.update(text.customer for text in copies)
    if origin.kind in LETTER_KINDS:  # `letter_checker` follows them; none belongs in a chat
        if any(text.customer in state.chat_customers for text in copies):
            yield "wrong recipient"
        return
    kind = STORED_AS.get(origin.kind, origin.kind)
    is_leaked = kind == "note" and any(one.person == one.customer for one in history)
    if len(customers - {""}) > 1 or is_leaked or any(text.kind != kind for text in copies):
        yield "wrong recipient"
    if len(copies) > 1:
        yield "duplicated"
    if copies and "submitted" not in events:
        yield "never sent"
    if copies:
        return
    if "shown" in events and "cancelled" not in events:
        yield "lost"
    elif "discarded" not in events and not _is_retained(origin, state):
        yield "vanished"


def _is_retained(origin: Observation, state: FinalState) -> bool:
    if origin.kind == "file":
        return True  # the page warns that a reload drops files
    key = (origin.person, origin.subject)
    return key in state.on_screen or (origin.kind in FOLDED_KINDS and key in state.in_storage)


def _check_typing(observations: Sequence[Observation]) -> Iterator[Violation]:
    typed_for = {one.subject: one.customer for one in observations if one.event == "typed"}
    for one in observations:
        if one.event == "continued":
            first, second = (typed_for.get(mark) for mark in one.subject.split())
            if first is None or first != second:
                text = f"{one.person}'s {one.subject} went to {first} and {second}"
                yield Violation("interrupted", text)


def _check_case_actions(
    observations: Sequence[Observation], state: FinalState
) -> Iterator[Violation]:
    presses = Counter((one.person, one.subject) for one in observations if one.event == "pressed")
    for (person, action), extra in (Counter(state.case_actions) - presses).items():
        yield Violation("acted twice", f"{person}'s {action}: {extra} more than were pressed")


def _check_read_marks(
    observations: Sequence[Observation], state: FinalState
) -> Iterator[Violation]:
    """The agents share one read mark, and a side has seen the messages that it wrote."""
    seen: set[tuple[bool, str]] = set()
    for one in observations:
        is_customer = one.person == one.customer
        if one.event in {"seen", "typed"}:
            seen.add((is_customer, one.subject))
        elif one.event == "read":
            marks = [text.mark for text in state.texts if text.position == one.subject]
            if marks and not any((is_customer, mark) in seen for mark in marks):
                yield Violation("read unseen", f"{one.person}'s page marked {marks[0]} as read")
