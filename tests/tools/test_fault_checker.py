"""The fault checker finds the violations in synthetic histories."""

from collections.abc import Sequence

import pytest

from tests.tools.faults.checker import DATABASE, Verdict, Where, check
from tests.tools.faults.history import Entry, History


def entry(seq: int, conversation: str = "u1") -> Entry:
    """The correct entry for a seq."""
    return Entry(conversation, seq, f"{seq:016x}", f"{conversation}-{seq}")


ROWS = [entry(seq) for seq in range(1, 6)]


def judged(
    shown: Sequence[int] = (1, 2, 3, 4, 5),
    rows: Sequence[Entry] = ROWS,
    acks: Sequence[Entry] = ROWS,
    sent: Sequence[Entry] = ROWS,
    sees: str | None = "u1",
) -> Verdict:
    """Check a run in which one observer saw these seqs of one conversation."""
    history = History()
    history.sent = [one.text for one in sent]
    history.acks = list(acks)
    view = history.observer("page", sees).view("u1")
    for seq in shown:
        view.take(entry(seq))
    return check(history, rows)


def test_complete_run_is_clean() -> None:
    verdict = judged()
    assert verdict.clean
    assert verdict.lost_by_place() == {Where.PREFIX: 0, Where.MIDDLE: 0, Where.END: 0}


@pytest.mark.parametrize(
    ("shown", "lost"),
    [
        ((2, 3, 4, 5), {1: Where.PREFIX}),
        ((1, 2, 5), {3: Where.MIDDLE, 4: Where.MIDDLE}),
        ((1, 2, 3), {4: Where.END, 5: Where.END}),
        ((), dict.fromkeys(range(1, 6), Where.END)),
    ],
)
def test_lost_message_is_reported_with_its_position(
    shown: Sequence[int], lost: dict[int, Where]
) -> None:
    verdict = judged(shown)
    assert {one.entry.seq: one.where for one in verdict.lost} == lost
    assert not verdict.clean


def test_conversation_that_desk_never_saw_is_lost() -> None:
    other = entry(1, "u2")
    rows = [*ROWS, other]
    assert [lost.entry for lost in judged(rows=rows, acks=rows, sent=rows, sees=None).lost] == [
        other
    ]
    assert judged(rows=rows, acks=rows, sent=rows).clean


def test_acknowledged_but_unstored_message_is_lost() -> None:
    verdict = judged(shown=(1, 2, 3, 4), rows=ROWS[:4])
    assert [(lost.observer, lost.where) for lost in verdict.lost] == [
        (DATABASE, Where.END),
        ("page", Where.END),
    ]


def test_acknowledgement_with_wrong_seq_is_detected() -> None:
    wrong = ROWS[0]._replace(seq=9)
    verdict = judged(acks=[wrong, *ROWS[1:]])
    assert [fault.entry for fault in verdict.unexpected] == [wrong]


def test_message_stored_twice_is_detected() -> None:
    twice = Entry("u1", 6, "f" * 16, ROWS[0].text)
    verdict = judged(rows=[*ROWS, twice])
    assert [(fault.observer, fault.entry) for fault in verdict.doubled] == [(DATABASE, twice)]


def test_duplicate_or_late_seq_is_detected() -> None:
    verdict = judged((1, 2, 2, 4, 3, 5))
    assert [fault.entry.seq for fault in verdict.doubled] == [2]
    assert [fault.entry.seq for fault in verdict.out_of_order] == [3]
    assert [(lost.entry.seq, lost.where) for lost in verdict.lost] == [(3, Where.MIDDLE)]


def test_unsent_unstored_or_misdelivered_message_is_detected() -> None:
    assert [fault.observer for fault in judged(sent=ROWS[1:]).unexpected] == [DATABASE]
    shown_only = judged((1, 2, 3, 4, 5, 6))
    assert [fault.entry.seq for fault in shown_only.unexpected] == [6]
    assert len(judged(sees="u2").unexpected) == 5


def test_seq_gaps_and_missing_acknowledgements_are_detected() -> None:
    assert judged(rows=[*ROWS[:2], *ROWS[3:]]).holes == ["u1"]
    assert judged(acks=ROWS[:4]).unanswered == ["u1-5"]
