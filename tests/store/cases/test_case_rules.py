"""Properties of the rules that need no database; `test_case_stories` has their combinations."""

import pytest
from msgspec.structs import replace

from zmqchat.errors import Refused
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import case_rules
from zmqchat.store.cases.case_rules import TYPING_HOLD_MS, decide
from zmqchat.store.cases.case_state import Author, CaseState, Change, MarkKind, WaitMark
from zmqchat.store.db.records import Revision

ANNA = Author("anna", "Anna")
NOW_MS = 1_000_000


def test_every_event_has_a_rule():
    declared = {*events.Event.__subclasses__(), *events.Action.__subclasses__()} - {
        events.Repeatable,
        events.UndoSpam,  # it consists of two other actions
    }
    assert declared == case_rules._RULES.keys()


@pytest.mark.parametrize(
    "timer", [events.CloseInactive(Revision(2, 7)), events.Reassign(7, "ben", "no_response")]
)
def test_timer_yields_to_typing_and_to_a_newer_change(timer):
    for version, typed_at, has_effect in (
        (7, NOW_MS - TYPING_HOLD_MS, True),
        (7, NOW_MS - 1, False),
        (8, None, False),
    ):
        case = CaseState(False, None, "anna", 2, version=version, typed_at=typed_at)
        assert (decide(case, timer, NOW_MS) != Change(case)) == has_effect


def test_unseen_question_cannot_be_closed_after_a_colleague_snoozed_it():
    snoozed = decide(CaseState(False, 5, None, 2), events.Snooze(Author("ben", "Ben")), NOW_MS).case
    with pytest.raises(Refused, match="written again"):
        decide(snoozed, events.Close(ANNA, seq=1), NOW_MS + 1)
    assert decide(snoozed, events.Close(ANNA, seq=2), NOW_MS + 1).case.is_done


def test_closing_without_need_for_an_answer_can_be_undone():
    waiting = CaseState(is_done=False, waiting_since=NOW_MS - 5, assignee=None, last_seq=1)
    for case in (waiting, decide(waiting, events.Snooze(ANNA), NOW_MS).case):
        closed = decide(case, events.Close(ANNA, needs_no_answer=True), NOW_MS + 1)
        assert [wait.reason for wait in closed.case.waits] == ["thanks"]
        assert closed.entry.reason == "no_answer_needed"
        reopened = decide(closed.case, events.Reopen(ANNA), NOW_MS + 2).case
        snoozes = {WaitMark(MarkKind.SNOOZE, NOW_MS - 5, NOW_MS, NOW_MS + 1)} if case.snooze else ()
        assert reopened == replace(waiting, marks=frozenset(snoozes), is_for_person=True)
