"""The rules for messages, help articles and scheduled answers; see `case_rules`."""

from typing import Final

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import (
    NOTE,
    ArticleReason,
    CaseAction,
    HoldReason,
    Rating,
    RequeueReason,
    VisitorReason,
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
    Rules,
    is_typing,
    wants_person,
)
from zmqchat.store.notifications.notifications import NotificationKind

_ANSWERED: Final = WaitEnd.ANSWERED  # cached, because looking up an enum member is slow


# Messages.


def _customer_wrote(case: CaseState, event: events.CustomerWrote, now_ms: int) -> Change:
    if event.is_thanks or (case.waiting_since is not None and not case.is_done):
        return Change(case)
    assignee = _next_assignee(case, auto_assign=event.auto_assign)
    since = case.waiting_since or now_ms
    return Change(replace(case, is_done=False, waiting_since=since, assignee=assignee))


def _next_assignee(case: CaseState, *, auto_assign: bool) -> str | None:
    """Return who has the case after the customer's question."""
    return None if case.is_done and (auto_assign or case.is_with_outsider) else case.assignee


def _person_requested(case: CaseState, _event: events.PersonRequested, now_ms: int) -> Change:
    asked_at = max(now_ms, case.waiting_since or 0)  # the clock may have been set back
    return Change(replace(case, person_asked_at=asked_at))


def _desk_wrote(case: CaseState, event: events.DeskWrote, now_ms: int) -> Change:
    if event.is_scheduled:
        return Change(case)  # it may be outdated; `_scheduled_answer_sent` decides
    if event.assigns_case and (case.assignee is None or case.is_with_bot):
        case = replace(case, assignee=event.author)
    if (open_at := event.open_thread_at) is None:
        return Change(waits.end(case, now_ms, _ANSWERED, event.author))
    if case.waiting_since is None or waits.unless_ahead(open_at, now_ms, 0) <= case.waiting_since:
        return Change(case)
    return Change(replace(waits.end(case, now_ms, _ANSWERED, event.author), waiting_since=open_at))


def _started_done(case: CaseState, _event: events.StartedDone, _now_ms: int) -> Change:
    """Without an entry, this is no closing for topics, ratings and statistics."""
    if case.last_seq or case.waiting_since is not None:
        return Change(case)
    return Change(replace(case, is_done=True))


def _customer_edited(case: CaseState, event: events.CustomerEdited, now_ms: int) -> Change:
    """Any edit may add a question, even if the original was answered or only said thanks."""
    if event.is_thanks:
        return Change(case)
    assignee = _next_assignee(case, auto_assign=event.auto_assign)
    queued = waits.start(replace(case, assignee=assignee), now_ms)
    return steps.explain_requeue(case, queued, RequeueReason.EDITED)


def _fields_arrived(case: CaseState, event: events.FieldsArrived, now_ms: int) -> Change:
    if case.is_done or is_typing(case.typed_at, now_ms):
        return Change(case)
    return Change(replace(case, team=event.team, assignee=None))


def _answer_withdrawn(case: CaseState, event: events.AnswerWithdrawn, _now_ms: int) -> Change:
    changed = waits.take_back(case, event.answer, event.next_answer)
    return steps.explain_requeue(case, changed, event.reason)


def _answer_failed(case: CaseState, event: events.AnswerFailed, now_ms: int) -> Change:
    """Return the customer to the queue if the last answer fails.

    Unlike a withdrawal, this also applies if an earlier answer was delivered.
    """
    changed = waits.take_back(case, event.answer, event.next_answer)
    if event.next_answer is None and changed.waiting_since is None and not case.is_blocked:
        changed = waits.start(changed, now_ms)
    return steps.explain_requeue(case, changed, RequeueReason.UNDELIVERED)


def _copy_failed(case: CaseState, event: events.CopyFailed, _now_ms: int) -> Change:
    entry = NewEntry(NOTE, SYSTEM_AUTHOR, reason=RequeueReason.COPY_FAILED)
    return Change(case, entry, steps.notify(event.authors, NotificationKind.NOTE))


def _answer_not_changed(case: CaseState, _event: events.AnswerNotChanged, now_ms: int) -> Change:
    """The customer has a text that the team no longer stands by, and needs a correction."""
    if not case.is_blocked:
        case = waits.mark_unanswered(case, now_ms)
    return Change(case, NewEntry(CaseAction.WAIT, SYSTEM_AUTHOR, reason=RequeueReason.NOT_CHANGED))


def _answer_resent(case: CaseState, event: events.AnswerResent, _now_ms: int) -> Change:
    """The answer ends the wait that it had ended before it failed."""
    answer = event.answer
    if case.waiting_since is None or case.waiting_since > answer.at:  # it followed another answer
        return Change(replace(case, waiting_since=None))
    queued = waits.end(case, answer.at, WaitEnd.ANSWERED, answer.author)
    return Change(waits.answer_last(queued, answer))


def _rated(case: CaseState, event: events.Rated, _now_ms: int) -> Change:
    if not case.is_done:
        raise Refused(ErrorCode.FORBIDDEN, "the conversation is not done")
    agent = event.answered_by
    entry = NewEntry(event.rating, event.by, agent, event.comment, replaces=event.replaces)
    needs_reading = event.rating is Rating.BAD or bool(event.comment)
    recipients = [agent or event.closed_by] if needs_reading else []
    return Change(case, entry, steps.notify(recipients, NotificationKind.RATING))


# Help articles.


def _visitor_signed_in(case: CaseState, _event: events.VisitorSignedIn, _now_ms: int) -> Change:
    return Change(case, NewEntry(NOTE, SYSTEM_AUTHOR, reason=VisitorReason.SIGNED_IN))


def _articles_offered(case: CaseState, event: events.ArticlesOffered, _now_ms: int) -> Change:
    entry = NewEntry(NOTE, SYSTEM_AUTHOR, msg=event.titles, reason=ArticleReason.OFFERED)
    return Change(case, entry)


def _article_helped(case: CaseState, event: events.ArticleHelped, now_ms: int) -> Change:
    entry = NewEntry(NOTE, SYSTEM_AUTHOR, msg=event.title, reason=ArticleReason.HELPED)
    needs_person = wants_person(case.person_asked_at, case.waiting_since, has_snooze=False)
    is_attended = case.is_urgent or case.snooze is not None or is_typing(case.typed_at, now_ms)
    if needs_person or is_attended or not event.covers_wait:
        return Change(case, entry)
    if event.has_answers:
        return Change(waits.end(case, now_ms, WaitEnd.HELPED), entry)
    return Change(steps.closed(case, now_ms, WaitEnd.HELPED), replace(entry, kind=CaseAction.DONE))


# Scheduled answers.


def _scheduled_answer_sent(
    case: CaseState, event: events.ScheduledAnswerSent, now_ms: int
) -> Change:
    """It answers the questions before it was written, even if the case was closed meanwhile."""
    answer, asked_at = event.answer, waits.earliest(event.asked_at, case.open_thread_at)
    if asked_at and not waits.unless_ahead(asked_at, now_ms, 0):  # the wait cannot be split there
        return Change(case)
    is_paused = waits.last_end(case) is WaitEnd.SNOOZED
    if is_paused or waits.is_closed_unanswered(case, event.written_at):
        return Change(waits.answer_last(case, answer, asked_at))
    queued = waits.drop_snooze(case)
    if queued.waiting_since is None:  # at most a reminder is due; did the author know it?
        is_known = case.waiting_since is not None and case.waiting_since <= event.written_at
        return Change(queued if is_known and asked_at is None else case)
    if queued.waiting_since >= (asked_at or answer.at):
        return Change(case)
    queued = waits.end(queued, answer.at, _ANSWERED, answer.author)
    return Change(replace(queued, waiting_since=asked_at))


def _letter_sent(case: CaseState, event: events.LetterSent, _now_ms: int) -> Change:
    """Leave the case as if the answer had been sent when it was written."""
    snooze = case.snooze
    has_default_time = snooze and snooze.until == snooze.at + steps.UNANSWERED_SNOOZE_MS
    is_answered = waits.last_end(case) is _ANSWERED and case.open_thread_at is None
    if snooze and has_default_time and is_answered and snooze.at >= event.written_at:
        case = replace(case, snooze=replace(snooze, until=None))
    return Change(replace(case, assignee=case.assignee or event.assignee))


def _scheduled_answer_failed(
    case: CaseState, event: events.ScheduledAnswerFailed, now_ms: int
) -> Change:
    reason = RequeueReason.MAYBE_SENT if event.may_have_left else RequeueReason.NOT_SENT
    entry = NewEntry(NOTE, event.by, msg=event.text, reason=reason)
    recipients = {case.assignee, event.by.account, *event.admins}
    if waits.is_closed_unanswered(case, event.written_at) and not case.late_answer:
        case = waits.resume(case, now_ms)
    case = waits.start(case, case.waiting_since or now_ms)
    return Change(case, entry, steps.notify(recipients, NotificationKind.NOTE))


def _scheduled_answer_restored(
    case: CaseState, event: events.ScheduledAnswerRestored, _now_ms: int
) -> Change:
    entry = NewEntry(NOTE, event.by, msg=event.text, reason=HoldReason.MAYBE_CANCELLED)
    return Change(case, entry, steps.notify([event.by.account], NotificationKind.NOTE))


def _scheduled_answer_held(
    case: CaseState, event: events.ScheduledAnswerHeld, _now_ms: int
) -> Change:
    entry = NewEntry(NOTE, event.by, msg=event.text, reason=HoldReason.HELD)
    return Change(case, entry, steps.notify([event.by.account], NotificationKind.NOTE))


def _scheduled_answer_cancelled(
    case: CaseState, event: events.ScheduledAnswerCancelled, now_ms: int
) -> Change:
    if case.late_answer or not waits.is_closed_unanswered(case, event.written_at):
        return Change(case)
    if event.other_written_at and waits.is_closed_unanswered(case, event.other_written_at):
        return Change(case)
    if case.is_blocked:  # the wait then resumes with `_unblock`
        blocked = replace(case.waits[-1], reason=WaitEnd.BLOCKED)
        return Change(replace(case, waits=(*case.waits[:-1], blocked)))
    return steps.explain_requeue(case, waits.resume(case, now_ms), RequeueReason.CANCELLED)


RULES: Final[Rules] = {
    events.CustomerWrote: _customer_wrote,
    events.PersonRequested: _person_requested,
    events.DeskWrote: _desk_wrote,
    events.StartedDone: _started_done,
    events.CustomerEdited: _customer_edited,
    events.FieldsArrived: _fields_arrived,
    events.AnswerWithdrawn: _answer_withdrawn,
    events.CopyFailed: _copy_failed,
    events.AnswerFailed: _answer_failed,
    events.AnswerNotChanged: _answer_not_changed,
    events.AnswerResent: _answer_resent,
    events.Rated: _rated,
    events.VisitorSignedIn: _visitor_signed_in,
    events.ArticlesOffered: _articles_offered,
    events.ArticleHelped: _article_helped,
    events.ScheduledAnswerSent: _scheduled_answer_sent,
    events.LetterSent: _letter_sent,
    events.ScheduledAnswerFailed: _scheduled_answer_failed,
    events.ScheduledAnswerRestored: _scheduled_answer_restored,
    events.ScheduledAnswerHeld: _scheduled_answer_held,
    events.ScheduledAnswerCancelled: _scheduled_answer_cancelled,
}
