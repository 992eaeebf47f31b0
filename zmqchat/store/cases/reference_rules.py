"""The rules for a matter that moves from one conversation to another; see `case_rules`."""

from typing import Final

from msgspec.structs import replace

from zmqchat.errors import NotApplicable
from zmqchat.protocol.cases import NOTE, CaseAction, ClosingReason, ReferenceReason
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import rule_steps as steps
from zmqchat.store.cases import wait_rules as waits
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, CaseState, Change, NewEntry, WaitEnd
from zmqchat.store.notifications.notifications import NotificationKind


def _duplicate_added(case: CaseState, event: events.DuplicateAdded, _now_ms: int) -> Change:
    """Only an open case takes a duplicate, so two cases can never close each other."""
    if case.is_done or case.is_blocked:
        raise NotApplicable("target_done", "of: expected a conversation that is open", field="of")
    entry = NewEntry(NOTE, event.by, reason=ReferenceReason.HAS_DUPLICATE)
    if event.since is None:
        return Change(case, entry)
    case = replace(waits.start(case, event.since), is_urgent=case.is_urgent or event.is_urgent)
    return Change(case, replace(entry, kind=CaseAction.WAIT))


def _duplicate_removed(case: CaseState, event: events.DuplicateRemoved, _now_ms: int) -> Change:
    """After any other change, the customer may have a new reason to wait."""
    if (case.last_seq, case.version) == event.revision:
        case = replace(case, waiting_since=event.own_since)
    return Change(case, NewEntry(NOTE, event.by, reason=ReferenceReason.DUPLICATE_UNDONE))


def _target_moved(case: CaseState, event: events.TargetMoved, _now_ms: int) -> Change:
    if not case.is_done or case.team is None:  # without a team, everybody can read it
        return Change(case)
    return Change(replace(case, team=event.team, assignee=event.assignee))


def _chat_continued(case: CaseState, _event: events.ChatContinued, now_ms: int) -> Change:
    """Anybody can send the e-mail, so it must not undo what an agent has decided or is doing."""
    entry = NewEntry(NOTE, SYSTEM_AUTHOR, reason=ClosingReason.CONTINUED)
    is_owed = waits.open_since(case) is not None and not case.waits_with_thanks
    has_reminder = case.snooze is not None and (case.snooze.until or case.waiting_since)
    is_attended = case.is_urgent or has_reminder or steps.is_typing(case.typed_at, now_ms)
    if case.is_done or is_owed or is_attended:
        return Change(case, entry)
    return Change(steps.closed(case, now_ms, WaitEnd.THANKS), replace(entry, kind=CaseAction.DONE))


def _continues_chat(case: CaseState, event: events.ContinuesChat, _now_ms: int) -> Change:
    entry = NewEntry(NOTE, SYSTEM_AUTHOR, reason=ReferenceReason.CONTINUES)
    return Change(replace(case, assignee=case.assignee or event.assignee), entry)


def _redirected(case: CaseState, event: events.Redirected, now_ms: int) -> Change:
    steps.check_seen(case, event.close)
    entry = NewEntry(NOTE, event.close.by, reason=ClosingReason.REDIRECTED)
    if case.is_done:
        return Change(case, entry)
    if event.open_thread_at is None:
        case = steps.closed(case, now_ms, WaitEnd.THANKS)
        return Change(case, replace(entry, kind=CaseAction.DONE))
    case = replace(case, open_thread_at=event.open_thread_at)
    if case.snooze is None:
        case = replace(case, waiting_since=max(case.waiting_since or 0, event.open_thread_at))
    return Change(case, entry)


def _redirected_here(case: CaseState, event: events.RedirectedHere, now_ms: int) -> Change:
    case = waits.start(case, event.since or now_ms)
    case = replace(case, assignee=event.assignee, team=event.team, is_urgent=event.is_urgent)
    entry = NewEntry(NOTE, event.by, reason=ReferenceReason.REDIRECTED_FROM)
    return Change(case, entry)


def _forwarded(case: CaseState, event: events.Forwarded, _now_ms: int) -> Change:
    reason = ReferenceReason.FORWARDED if event.is_source else ReferenceReason.FORWARDED_FROM
    return Change(case, NewEntry(NOTE, event.by, reason=reason))


def _source_moved(case: CaseState, event: events.SourceMoved, _now_ms: int) -> Change:
    return Change(replace(case, team=event.team, assignee=event.assignee))


def _expire_snooze(case: CaseState, now_ms: int) -> CaseState:
    """`SnoozeDue` follows."""
    if case.snooze and waits.is_snoozed(case):
        return replace(case, snooze=replace(case.snooze, until=now_ms))
    return case


def _forward_answered(case: CaseState, _event: events.ForwardAnswered, now_ms: int) -> Change:
    entry = NewEntry(NOTE, SYSTEM_AUTHOR, reason=ReferenceReason.FORWARD_ANSWERED)
    return Change(_expire_snooze(case, now_ms), entry)


def _forward_failed(case: CaseState, event: events.ForwardFailed, now_ms: int) -> Change:
    entry = NewEntry(NOTE, SYSTEM_AUTHOR, reason=ReferenceReason.FORWARD_FAILED)
    notices = steps.notify(event.authors, NotificationKind.NOTE)
    return Change(_expire_snooze(case, now_ms), entry, notices)


def _replied_separately(case: CaseState, event: events.RepliedSeparately, _now_ms: int) -> Change:
    """The reply waits in its own conversation, so neither case changes."""
    reason = ReferenceReason.SEPARATE_REPLY if event.is_source else ReferenceReason.REPLIES_TO
    return Change(case, NewEntry(NOTE, SYSTEM_AUTHOR, reason=reason))


RULES: Final[steps.Rules] = {
    events.DuplicateAdded: _duplicate_added,
    events.DuplicateRemoved: _duplicate_removed,
    events.TargetMoved: _target_moved,
    events.ChatContinued: _chat_continued,
    events.ContinuesChat: _continues_chat,
    events.Redirected: _redirected,
    events.RedirectedHere: _redirected_here,
    events.Forwarded: _forwarded,
    events.SourceMoved: _source_moved,
    events.ForwardAnswered: _forward_answered,
    events.ForwardFailed: _forward_failed,
    events.RepliedSeparately: _replied_separately,
}
