"""The rules for timers and changed accounts; see `case_rules`."""

from typing import Final

from msgspec.structs import replace

from zmqchat.protocol.cases import (
    AssignmentReason,
    CaseAction,
    SnoozeReason,
)
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import rule_steps as steps
from zmqchat.store.cases import wait_rules as waits
from zmqchat.store.cases.case_state import (
    SYSTEM_AUTHOR,
    CaseState,
    Change,
    NewEntry,
    WaitEnd,
)
from zmqchat.store.cases.rule_steps import (
    UNANSWERED_SNOOZE_MS,
    Rules,
    is_typing,
)
from zmqchat.store.notifications.notifications import NotificationKind


def _snooze_due(case: CaseState, _event: events.SnoozeDue, now_ms: int) -> Change:
    snooze = case.snooze
    if snooze is None or not waits.is_snoozed(case):
        return Change(case)
    until = snooze.until
    if until is None and waits.last_end(case) is WaitEnd.SNOOZED:  # old snoozes have no time
        until = snooze.at + UNANSWERED_SNOOZE_MS
    if until is None or until > now_ms:
        return Change(case)
    agent, reason = case.assignee or snooze.by, SnoozeReason.SNOOZE_ENDED
    entry = NewEntry(CaseAction.WAIT, SYSTEM_AUTHOR, agent, snooze.reminder, reason=reason)
    if (case.promised_until or 0) <= now_ms:
        case = replace(case, promised_until=None)
    case = replace(case, waiting_since=now_ms, snooze=replace(snooze, woken_at=now_ms))
    return Change(case, entry, steps.notify([agent], NotificationKind.SNOOZE))


def _reassign(case: CaseState, event: events.Reassign, now_ms: int) -> Change:
    is_timer = event.reason is not None
    if case.version != event.version or (is_timer and is_typing(case.typed_at, now_ms)):
        return Change(case)
    kind = CaseAction.UNASSIGN if event.to is None else CaseAction.ASSIGN
    entry = NewEntry(kind, event.by, event.to, reason=event.reason)
    # A snoozed case needs no notification, since its reminder comes later.
    agents = [] if waits.is_snoozed(case) else [event.to]
    # The regular alert follows, and reports many customers in one push.
    notices = steps.notify(agents, NotificationKind.ASSIGNED, but=event.by.account, is_quiet=True)
    if event.is_handover:
        notices = tuple(notice._replace(handover_of=case.assignee) for notice in notices)
    return Change(replace(case, assignee=event.to), entry, notices)


def _close_inactive(case: CaseState, event: events.CloseInactive, now_ms: int) -> Change:
    if (case.last_seq, case.version) != event.revision or is_typing(case.typed_at, now_ms):
        return Change(case)
    if case.open_thread_at is not None:
        return Change(case)
    entry = NewEntry(CaseAction.DONE, SYSTEM_AUTHOR, reason=event.reason)
    return Change(steps.closed(case, now_ms, WaitEnd.CLOSED), entry)


def _messages_expire(case: CaseState, _event: events.MessagesExpire, _now_ms: int) -> Change:
    """A question that followed a snooze must not become a mere reminder when it is deleted."""
    has_question = case.snooze is not None and case.snooze.asked_at is not None
    return Change(waits.drop_snooze(case) if has_question and case.waiting_since else case)


def _assignee_removed(case: CaseState, event: events.AssigneeRemoved, now_ms: int) -> Change:
    if case.assignee != event.agent or case.is_done:
        return Change(case)
    if event.successor:
        return Change(replace(case, assignee=event.successor))
    if event.has_handover and case.snooze is None:
        case = waits.start(case, now_ms)
    entry = NewEntry(CaseAction.UNASSIGN, SYSTEM_AUTHOR, reason=AssignmentReason.AGENT_LEFT)
    notices = steps.notify(event.supervisors, NotificationKind.ABANDONED, is_quiet=True)
    return Change(replace(case, assignee=None), entry, notices)


RULES: Final[Rules] = {
    events.SnoozeDue: _snooze_due,
    events.Reassign: _reassign,
    events.CloseInactive: _close_inactive,
    events.MessagesExpire: _messages_expire,
    events.AssigneeRemoved: _assignee_removed,
}
