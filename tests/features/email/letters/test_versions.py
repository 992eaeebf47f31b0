"""Which changes act on a stored letter."""

import pytest

from zmqchat.features.email.letters.versions import LetterState, acts, after_hold


@pytest.mark.parametrize(
    ("version", "replaces", "expected"),
    [
        ("a.10", [], True),
        ("a.9", ["a.9"], False),
        ("a.8", [], False),
        ("b.10", [], False),
        ("b.1", ["a.8", "c.9"], False),
        ("b.1", ["a.9"], True),
        ("b.1", ["c.1", "a.10"], True),
    ],
)
def test_a_change_must_descend_from_the_draft(version, replaces, expected):
    assert acts(LetterState.DRAFT, "a.9", version, replaces) is expected


def test_only_a_draft_changes():
    assert [one for one in LetterState if acts(one, "a.1", "a.2", [])] == [LetterState.DRAFT]


def test_a_second_undo_is_not_covered_by_the_first():
    assert not acts(LetterState.DRAFT, after_hold("a.2"), "a.2", [after_hold("a.1")])
