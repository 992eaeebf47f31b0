"""The operations on a customer's waits, from which `case_rules` builds its rules; no I/O.

A *wait* lasts from a question to its answer. While the customer is in the queue, it is the case's
``waiting_since``; afterwards it is a `Wait`, which the statistics count.

A snooze pauses a wait. The case returns to the queue with a new ``waiting_since``, so that alerts
and assignment start afresh, and `settle` later joins the two parts. The writer leaves that to the
next event, since it does not read earlier waits.

Organising work can queue an answered customer at the place of the last question. The answer then
stays, and a `WaitMark` says from when the new wait counts.
"""

import math
from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from zmqchat.store.cases.case_state import (
    Answer,
    CaseState,
    MarkKind,
    SnoozeState,
    Wait,
    WaitEnd,
    WaitMark,
)

MAX_LEAD_MS: Final = 2000  # as `clock.TOLERANCE_MS`; the rules cannot import a clock


def earliest(*times: int | None) -> int | None:
    return min((time for time in times if time is not None), default=None)


def unless_ahead(time_ms: int, now_ms: int, instead_ms: int) -> int:
    """Return a time, or ``instead_ms`` if it is in the future; see `message_times`.

    >>> unless_ahead(12_000, 10_000, 7), unless_ahead(12_001, 10_000, 7)
    (12000, 7)
    """
    return instead_ms if time_ms > now_ms + MAX_LEAD_MS else time_ms


def last_end(case: CaseState) -> WaitEnd | None:
    """Return why the last wait ended; None if the customer is in the queue, or never was."""
    return case.waits[-1].reason if case.waits and case.waiting_since is None else None


def is_closed_unanswered(case: CaseState, since: int) -> bool:
    """Whether the last wait ended at ``since`` or later, because the case was closed."""
    return last_end(case) in (WaitEnd.CLOSED, WaitEnd.BLOCKED) and case.waits[-1].ended_at >= since


def is_snoozed(case: CaseState) -> bool:
    return case.snooze is not None and case.waiting_since is None


def end(case: CaseState, now_ms: int, reason: WaitEnd, agent: str | None = None) -> CaseState:
    """Take the customer out of the queue."""
    if case.waiting_since is None:
        return case
    wait = Wait(case.waiting_since, now_ms, reason, agent)
    return replace(case, waiting_since=None, waits=(*case.waits, wait))


def limit_to_now(before: CaseState, after: CaseState, now_ms: int) -> CaseState:
    """Keep an event from storing a wait that is in the future, or that ends before it begins."""
    since = after.waiting_since
    if since and since != before.waiting_since and unless_ahead(since, now_ms, now_ms) != since:
        after = replace(after, waiting_since=now_ms)
    if after.waits is before.waits:
        return after
    waits = [one if one in before.waits else _limit(one, now_ms) for one in after.waits]
    return replace(after, waits=tuple(waits))


def _limit(wait: Wait, now_ms: int) -> Wait:
    ended_at = unless_ahead(wait.ended_at, now_ms, now_ms)
    if wait.since <= ended_at == wait.ended_at:
        return wait
    return replace(wait, since=min(wait.since, ended_at), ended_at=ended_at)


def start(case: CaseState, since: int) -> CaseState:
    """Open the case and queue the customer. An earlier, unanswered question keeps its time."""
    case = drop_snooze(case)
    return replace(case, is_done=False, waiting_since=min(since, case.waiting_since or since))


def resume(case: CaseState, now_ms: int) -> CaseState:
    """Open the case and queue the customer from the last question, as if it had no answer."""
    if case.waiting_since is not None:
        return replace(case, is_done=False)
    if not case.waits:
        return start(case, now_ms)
    return start(replace(case, waits=case.waits[:-1]), case.waits[-1].since)


def mark_unanswered(case: CaseState, now_ms: int) -> CaseState:
    """Like `resume`, but thanks that left the case closed count as the last question."""
    return resume(case, now_ms) if case.thanked_at is None else start(case, case.thanked_at)


def requeue(case: CaseState, now_ms: int) -> CaseState:
    """Like `mark_unanswered`, but an answer stays counted, and the new wait counts from now."""
    queued = mark_unanswered(case, now_ms)
    reason = last_end(case)
    if case.thanked_at is not None or reason is WaitEnd.THANKS or case.closed_follow_up:
        return restart(queued, MarkKind.FOLLOW_UP, now_ms)
    if reason not in (WaitEnd.ANSWERED, WaitEnd.HELPED):
        return queued
    kind = MarkKind.RESTART if case.waits[-1].by_bot else MarkKind.FOLLOW_UP
    return restart(start(case, case.waits[-1].since), kind, now_ms)


def restart(case: CaseState, kind: MarkKind, now_ms: int) -> CaseState:
    """Count the current wait from now, unless an e-mail thread is unanswered."""
    if case.waiting_since is None or case.waiting_since == case.open_thread_at:
        return case
    # The mark must not apply to the previous wait, which may have ended in this millisecond.
    at = max(now_ms, case.waits[-1].ended_at + 1) if case.waits else now_ms
    return replace(case, marks=case.marks | {WaitMark(kind, case.waiting_since, at, at)})


def counted_since(marks: Iterable[WaitMark], since: int, until: float) -> int:
    """Return the measured start of the wait that is stored with these times."""
    own = (mark for mark in marks if mark.since == since and mark.at <= until)
    return max((mark.start for mark in own if mark.kind is not MarkKind.SNOOZE), default=since)


def mark_snooze_end(before: CaseState, after: CaseState, handled_at: int | None) -> CaseState:
    """Record the end of a snooze that paused a wait. One that is undone leaves no mark.

    ``handled_at`` is the time of the event, if it closes or reopens the case.
    """
    snooze = before.snooze
    paused = next((wait for wait in before.waits if wait.reason is WaitEnd.SNOOZED), None)
    if snooze is None or paused is None:
        return after
    if any(mark.kind is MarkKind.SNOOZE and mark.at == snooze.at for mark in after.marks):
        return after  # an earlier event has recorded it
    ended_at = earliest(_find_snooze_end(before, after, snooze, paused), handled_at)
    if ended_at is None:
        return after
    mark = WaitMark(MarkKind.SNOOZE, paused.since, snooze.at, ended_at)
    return replace(after, marks=after.marks | {mark})


def _find_snooze_end(
    before: CaseState, after: CaseState, snooze: SnoozeState, paused: Wait
) -> int | None:
    # The case has returned to the queue: it is still there, or that wait has ended too.
    ends = [before.waiting_since]
    ends += [wait.since for wait in before.waits if wait.since > snooze.at]
    # An agent has ended the paused wait.
    ends += [wait.ended_at for wait in after.waits if wait.id == paused.id and wait.agent]
    # This event replaces the snooze with another, or wakes the case.
    if after.snooze is not None:
        is_replaced = after.snooze.at != snooze.at
        ends.append(after.snooze.at if is_replaced else after.snooze.woken_at)
    return earliest(*ends)


def drop_snooze(case: CaseState) -> CaseState:
    """Forget the snooze and its reminder. The customer waits only if a question is open."""
    if case.snooze is None:
        return case
    if case.waits and case.waits[-1].reason is WaitEnd.SNOOZED:
        return replace(case, snooze=None, waiting_since=case.waits[-1].since, waits=case.waits[:-1])
    since = earliest(case.snooze.asked_at, case.open_thread_at)
    return replace(case, snooze=None, waiting_since=since)


def open_since(case: CaseState) -> int | None:
    """Return the start of the wait that is running or paused. A mere reminder is none."""
    return drop_snooze(settle(case)).waiting_since


def answered(wait: Wait, answer: Answer) -> Wait:
    return replace(
        wait, ended_at=answer.at, reason=WaitEnd.ANSWERED, agent=answer.author, by_bot=answer.by_bot
    )


def answer_last(case: CaseState, answer: Answer, asked_at: int | None = None) -> CaseState:
    """Mark the last wait as answered.

    If the customer asked again at ``asked_at``, the time from then on remains unanswered.
    """
    *earlier, last = case.waits
    if asked_at is None or asked_at > last.ended_at:
        return replace(case, waits=(*earlier, answered(last, answer)))
    if asked_at <= last.since:
        return case
    rest = replace(last, since=asked_at, id=None)
    return replace(case, waits=(*earlier, answered(last, answer), rest))


def settle(case: CaseState) -> CaseState:
    """Account for the messages that the writer has stored since a snooze began."""
    snooze = case.snooze
    if snooze is None:
        return case
    before = [wait for wait in case.waits if wait.since <= snooze.at]
    after = [wait for wait in case.waits if wait.since > snooze.at]
    returned_at = after[0].since if after else case.waiting_since
    if before and before[-1].reason is WaitEnd.SNOOZED:
        if snooze.answer and (returned_at is None or snooze.answer.at < returned_at):
            before[-1] = answered(before[-1], snooze.answer)
        elif after:
            after[0] = replace(after[0], since=before.pop().since)
    after = [part for wait in after for part in _without_reminder(wait, snooze)]

    case = replace(case, waits=(*before, *after))
    if case.is_done or snooze.woken_at not in (None, case.waiting_since):  # it was handled
        return replace(case, snooze=None)
    if case.waiting_since is None and returned_at is not None:
        # The customer wrote, and a bot answered at once. The reminder is still due.
        return replace(case, snooze=replace(snooze, until=returned_at))
    return replace(case, snooze=replace(snooze, woken_at=case.waiting_since))


def _without_reminder(wait: Wait, snooze: SnoozeState) -> list[Wait]:
    """A reminder queues the case, but the customer's wait begins only with a question."""
    if wait.since != snooze.woken_at:
        return [wait]
    if snooze.asked_at is None or snooze.asked_at > wait.ended_at:
        return []
    return [replace(wait, since=snooze.asked_at)]


def _find_restarts(case: CaseState, wait: Wait, until: float) -> set[WaitMark]:
    """Return the marks that rely on the answer of this wait."""
    marks = (mark for mark in case.marks if mark.kind is not MarkKind.SNOOZE)
    return {mark for mark in marks if mark.since == wait.since and wait.ended_at < mark.at <= until}


def take_back(case: CaseState, answer: Answer, next_answer: Answer | None) -> CaseState:
    """Extend the wait that an answer ended: to the next answer, into the next wait, or to now."""
    ends = [(wait.ended_at, wait.agent) for wait in case.waits]
    if (answer.at, answer.author) not in ends:  # it followed another answer, or no question
        return case
    index = ends.index((answer.at, answer.author))
    earlier = case.waits[:index]
    wait = case.waits[index]
    later = case.waits[index + 1 :]

    # The next answer ends this wait instead, if it came before the next wait began.
    next_wait_at = later[0].since if later else case.waiting_since
    restarts = _find_restarts(case, wait, later[0].ended_at if later else math.inf)
    next_wait_at = min((mark.at for mark in restarts), default=next_wait_at)
    if next_answer and (next_wait_at is None or next_answer.at < next_wait_at):
        return replace(case, waits=(*earlier, answered(wait, next_answer), *later))

    # Otherwise, this wait and the next become one.
    case = replace(case, marks=case.marks - restarts)
    # A person who closed the later waits believed that this answer stood.
    closings = (WaitEnd.CLOSED, WaitEnd.THANKS, WaitEnd.HELPED)
    is_only_closed = all(one.reason in closings for one in later)
    if later and (next_answer or case.waiting_since is not None or not is_only_closed):
        joined = replace(later[0], since=wait.since)
        return replace(case, waits=(*earlier, joined, *later[1:]))

    # Nothing else ends this wait, so the customer returns to the queue, unless blocked.
    case = replace(case, marks=case.marks - _find_restarts(case, wait, math.inf))
    if case.is_blocked and case.is_done:
        return replace(case, waits=(*earlier, replace(wait, reason=WaitEnd.BLOCKED, agent=None)))
    return start(replace(case, waits=earlier), wait.since)
