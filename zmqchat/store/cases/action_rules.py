"""The rules for agents' actions; see `case_rules`."""

from typing import Final

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, InvalidField, NotApplicable, Refused
from zmqchat.protocol.cases import (
    NOTE,
    CaseAction,
    ClosingReason,
    SnoozeReason,
)
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import rule_steps as steps
from zmqchat.store.cases import wait_rules as waits
from zmqchat.store.cases.case_state import (
    CaseState,
    Change,
    MarkKind,
    NewEntry,
    SnoozeState,
    WaitEnd,
)
from zmqchat.store.cases.rule_steps import (
    MAX_SNOOZE_MS,
    UNANSWERED_SNOOZE_MS,
    Rules,
    wants_person,
)
from zmqchat.store.cases.turn_rules import is_for_person
from zmqchat.store.notifications.notifications import NotificationKind


def _take(case: CaseState, event: events.Take, now_ms: int) -> Change:
    case = steps.assign(
        steps.reopened(case, now_ms) if case.is_done else case, event.by.account, event.seen
    )
    return Change(case, NewEntry(CaseAction.TAKE, event.by))


def _give_back(case: CaseState, event: events.GiveBack, now_ms: int) -> Change:
    case = steps.assign(steps.reopened(case, now_ms) if case.is_done else case, None, event.seen)
    return Change(case, NewEntry(CaseAction.UNASSIGN, event.by))


def _give(case: CaseState, event: events.Give, now_ms: int) -> Change:
    # A bot that has taken the case names itself, although it is not the assignee.
    names_itself = event.by_bot and event.seen == event.by.account
    seen = case.assignee if names_itself and not is_for_person(case) else event.seen
    case = steps.assign(steps.reopened(case, now_ms), event.to, seen)
    if case.waits and case.waits[-1].by_bot:  # the customer now needs a person's answer
        case = waits.requeue(replace(case, thanked_at=None, closed_follow_up=False), now_ms)
    if event.to is None and case.waiting_since is None:
        is_answered = waits.last_end(case) is WaitEnd.ANSWERED
        case = waits.start(case, now_ms)  # a new wait: the earlier answer stays in the statistics
        if is_answered:
            case = waits.restart(case, MarkKind.FOLLOW_UP, now_ms)
    if event.team is not None:
        case = replace(case, team=event.team or None)
    entry = NewEntry(
        CaseAction.ASSIGN, event.by, event.to, event.note, event.team, by_program=event.by_program
    )
    notices = steps.notify([event.to], NotificationKind.ASSIGNED, but=event.by.account)
    notices += steps.mentions(event.mentioned, event.by.account, event.to)
    return Change(case, entry, notices)


def _close(case: CaseState, event: events.Close, now_ms: int) -> Change:
    steps.check_seen(case, event)
    reason = ClosingReason.NO_ANSWER_NEEDED if event.needs_no_answer else event.reason
    reason = ClosingReason.THANKS if event.is_thanks else reason
    needs_none = reason is not None or case.waits_with_thanks
    case = steps.closed(case, now_ms, WaitEnd.THANKS if needs_none else WaitEnd.CLOSED)
    return Change(case, NewEntry(CaseAction.DONE, event.by, reason=reason))


def _reopen(case: CaseState, event: events.Reopen, now_ms: int) -> Change:
    if case.follows_closed_wait and case.snooze is None:  # a new message has opened the case
        case = replace(case, waiting_since=case.waits[-1].since, waits=case.waits[:-1])
    return Change(steps.reopened(case, now_ms), NewEntry(CaseAction.REOPEN, event.by))


def _mark_unanswered(case: CaseState, event: events.MarkUnanswered, now_ms: int) -> Change:
    return Change(waits.mark_unanswered(case, now_ms), NewEntry(CaseAction.WAIT, event.by))


def _mark_urgent(case: CaseState, event: events.MarkUrgent, now_ms: int) -> Change:
    case = replace(waits.requeue(case, now_ms), is_urgent=True)
    return Change(case, NewEntry(CaseAction.URGENT, event.by))


def _mark_not_urgent(case: CaseState, event: events.MarkNotUrgent, _now_ms: int) -> Change:
    return Change(replace(case, is_urgent=False), NewEntry(CaseAction.NOT_URGENT, event.by))


def _block(case: CaseState, event: events.Block, now_ms: int) -> Change:
    case = replace(steps.closed(case, now_ms, WaitEnd.BLOCKED), is_blocked=True)
    return Change(case, NewEntry(CaseAction.BLOCK, event.by))


def _block_spam(case: CaseState, event: events.BlockSpam, now_ms: int) -> Change:
    """An earlier block gets no new entry, so that undoing this action does not lift it."""
    steps.check_seen(case, event)
    kind = CaseAction.DONE if case.is_blocked else CaseAction.BLOCK
    case = replace(steps.closed(case, now_ms, WaitEnd.BLOCKED), is_blocked=True)
    return Change(case, NewEntry(kind, event.by, reason=ClosingReason.SPAM))


def _unblock(case: CaseState, event: events.Unblock, now_ms: int) -> Change:
    if waits.last_end(case) is WaitEnd.BLOCKED and not case.late_answer:
        case = waits.resume(case, now_ms)
    return Change(replace(case, is_blocked=False), NewEntry(CaseAction.UNBLOCK, event.by))


def _snooze(case: CaseState, event: events.Snooze, now_ms: int) -> Change:
    until = event.until
    if until is not None and not now_ms < until <= now_ms + MAX_SNOOZE_MS:
        raise InvalidField(
            "until", "expected a time within the next year", reason="time_out_of_range"
        )
    if case.is_done:
        raise NotApplicable("case_done", "act: cannot snooze a case that is done")
    steps.check_seen(case, event)
    case = steps.set_promise(case, case.promised_until if event.awaits_reply else until)
    case = waits.drop_snooze(case)
    if not wants_person(case.person_asked_at, case.waiting_since, has_snooze=False):
        case = replace(case, person_asked_at=0)  # the snooze must not renew an earlier request
    if until is None and case.waiting_since is not None:
        until = now_ms + UNANSWERED_SNOOZE_MS
    snooze = SnoozeState(now_ms, until, event.reminder, event.by.account)
    case = replace(waits.end(case, now_ms, WaitEnd.SNOOZED), snooze=snooze)
    entry = NewEntry(
        NOTE, event.by, msg=event.reminder, reason=SnoozeReason.SNOOZED, by_program=event.by_program
    )
    return Change(case, entry)


def _unsnooze(case: CaseState, event: events.Unsnooze, _now_ms: int) -> Change:
    if not waits.is_snoozed(case):
        raise Refused(ErrorCode.BAD_ARGUMENT, "act: the case is not snoozed")
    case = replace(case, promised_until=case.was_promised_until)
    return Change(waits.drop_snooze(case), NewEntry(NOTE, event.by, reason=SnoozeReason.UNSNOOZED))


def _add_note(case: CaseState, event: events.AddNote, _now_ms: int) -> Change:
    author = event.by.account
    readers = {None if case.is_done else case.assignee, *event.askers} - event.mentioned.keys()
    is_quiet = event.by_bot or event.by_program
    notices = () if is_quiet else steps.notify(readers, NotificationKind.NOTE, but=author)
    entry = NewEntry(
        NOTE, event.by, msg=event.text, client_id=event.client_id, by_program=event.by_program
    )
    return Change(case, entry, notices + steps.mentions(event.mentioned, author))


RULES: Final[Rules] = {
    events.Take: _take,
    events.Give: _give,
    events.GiveBack: _give_back,
    events.Close: _close,
    events.Reopen: _reopen,
    events.MarkUnanswered: _mark_unanswered,
    events.MarkUrgent: _mark_urgent,
    events.MarkNotUrgent: _mark_not_urgent,
    events.Block: _block,
    events.BlockSpam: _block_spam,
    events.Unblock: _unblock,
    events.Snooze: _snooze,
    events.Unsnooze: _unsnooze,
    events.AddNote: _add_note,
}
