"""The rules of a read position."""

import pytest
from msgspec.structs import replace

from zmqchat.features.email.mailboxes.position import (
    DAY_MS,
    MAX_POSTPONED,
    FolderState,
    ListedMail,
    ReadPosition,
    decode_position,
)

START, CUTOFF, NOW = 100 * DAY_MS, 193 * DAY_MS, 200 * DAY_MS
RENUMBERED = ReadPosition(
    source="0" * 16, validity=1, start_ms=START, cutoff_ms=CUTOFF, existing_uid=9, renumbered_ms=NOW
)


@pytest.mark.parametrize(
    ("mail", "is_old"),
    [
        (ListedMail(1), False),
        (ListedMail(1, CUTOFF), False),
        (ListedMail(1, CUTOFF - 1), True),
        (ListedMail(1, NOW, received_ms=1, written_ms=NOW), True),
        (ListedMail(1, NOW, received_ms=NOW, written_ms=1), False),
        (ListedMail(1, NOW, written_ms=1), True),
        (ListedMail(1, NOW, written_ms=CUTOFF - 1), False),
        (ListedMail(10, START), False),
        (ListedMail(10, START - 1), True),
    ],
)
def test_age_after_renumbering(mail, is_old):
    assert RENUMBERED.is_old(mail, NOW) is is_old


@pytest.mark.parametrize(
    ("next_uid", "last", "expected"),
    [
        (6, ListedMail(5, NOW, id_hash=7), False),
        (2, ListedMail(5, NOW, id_hash=7), False),
        (6, ListedMail(5, NOW, id_hash=8), True),
        (6, ListedMail(5, NOW + 1000, id_hash=7), True),
        (6, None, False),
        (5, None, True),
        (None, ListedMail(4, NOW - 1000), False),
        (None, ListedMail(4, NOW + 1000), True),
    ],
)
def test_renumbering_without_a_new_validity(next_uid, last, expected):
    position = RENUMBERED.after(ListedMail(5, NOW, id_hash=7))
    assert position.is_renumbered(FolderState(1, next_uid, 1), last) is expected


def test_postponed_mails_take_turns_and_never_move_the_position_back():
    position = RENUMBERED.postpone(1).postpone(2).after(ListedMail(3)).postpone(1)
    assert (position.uid, position.postponed) == (3, (2, 1))
    assert position.after(ListedMail(2)) == replace(position, postponed=(1,))


def test_the_largest_position_can_be_stored():
    position = replace(RENUMBERED, postponed=(2**32 - 1,) * MAX_POSTPONED)
    assert len(position.encode()) < 900
    assert decode_position(position.encode()) == position
