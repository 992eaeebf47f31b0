"""Decides whose turn it is, a bot's or a person's; no I/O. See `case_rules`.

**A person's topic.** A topic is a person's once the customer asks for one, a bot hands over, or an
agent answers it, takes it, snoozes it, queues it again or passes it on. So is one that begins
within a day of an agent's answer, or with an e-mail that replies to one. That lasts until Done.
There, a bot's message is interim, and a bot can neither take the topic nor put a question aside.

**A bot's work.** Until ``bot_until``, alerts, automatic assignment and offers wait for a bot. A
question starts a short grace, and a bot's take extends it. Nothing is stored when the time lapses,
so no process has to be alive for that.
"""

from typing import Final

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, NotApplicable, Refused
from zmqchat.protocol.cases import BotReason, CaseAction, ClosingReason
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import rule_steps as steps
from zmqchat.store.cases import wait_rules as waits
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, CaseState, Change, NewEntry, WaitEnd

GRACE_MS: Final = 2500
TAKE_MS: Final = 30_000
MAX_WORK_MS: Final = 120_000  # after the first unanswered question
AFTER_ANSWER_MS: Final = 24 * 3600 * 1000  # a topic that begins so soon stays with people

_CLAIMS: Final = (events.Take, events.Snooze, events.Reopen, events.MarkUnanswered)


def is_for_person(case: CaseState) -> bool:
    """An old node records a customer's request only in ``person_asked_at``."""
    has_asked = steps.wants_person(case.person_asked_at, case.waiting_since, has_snooze=False)
    return not case.is_done and (case.is_for_person or has_asked)


def talks_over_person(case: CaseState, seen_seq: int) -> bool:
    """An agent may also have answered and closed the topic while the bot was thinking."""
    return is_for_person(case) or (case.is_for_person and seen_seq < case.last_seq)


def is_working(bot_until: int | None, now_ms: int) -> bool:
    """A time that no take can reach is from before the clock was set back."""
    return bot_until is not None and now_ms < bot_until <= now_ms + TAKE_MS + waits.MAX_LEAD_MS


def may_be_confirmed(case: CaseState) -> bool:
    """Whether the customer's thanks would close the topic, if a bot has answered last."""
    is_attended = case.is_urgent or case.snooze is not None or is_for_person(case)
    return not (case.is_done or is_attended) and case.waiting_since is None


def persons_topic_error(client_id: str | None = None) -> Refused:
    detail = "this topic is a person's"
    return Refused(ErrorCode.FORBIDDEN, detail, client_id, reason="persons_topic")


def follow(before: CaseState, after: CaseState, event: events.Event, now_ms: int) -> CaseState:
    """Set the turn after the event's own rule."""
    if isinstance(event, events.CustomerWrote):
        after = _follow_question(before, after, event, now_ms)
    elif _involves_person(before, after, event):
        after = _to_person(before, after)
    if after.bot_until is None:
        return after
    if after.waiting_since is None or is_for_person(after):
        return _end_work(after)
    limit = after.waiting_since + MAX_WORK_MS  # the event may have resumed an earlier wait
    return after if after.bot_until <= limit else replace(after, bot_until=limit)


def _follow_question(
    before: CaseState, case: CaseState, event: events.CustomerWrote, now_ms: int
) -> CaseState:
    if event.is_thanks or case.waiting_since is None:
        return case
    is_new_topic = before.is_done
    if event.replies_to_person or (
        is_new_topic and now_ms < event.person_answered_at + AFTER_ANSWER_MS
    ):
        return _to_person(before, case)
    if is_new_topic:
        case = replace(case, is_for_person=False)
    if not event.has_bot or is_for_person(case):
        return case
    until = min(now_ms + GRACE_MS, (case.waiting_since or now_ms) + MAX_WORK_MS)
    if not is_working(case.bot_until, now_ms):
        return replace(case, bot=None, bot_until=until) if until > now_ms else case
    return case if until <= (case.bot_until or 0) else replace(case, bot_until=until)


def _involves_person(before: CaseState, after: CaseState, event: events.Event) -> bool:
    match event:
        case events.DeskWrote():
            return event.by_person
        case events.PersonRequested() | events.AnswerScheduled() | events.RedirectedHere():
            return True
        case events.Give():
            return not event.to_bot and (event.to is not None or not event.by_bot)
        case events.Action(by_bot=True):
            return isinstance(event, events.MarkUnanswered)
        case events.Action():
            is_queued = before.waiting_since is None and after.waiting_since is not None
            return isinstance(event, _CLAIMS) or is_queued or (before.is_done and not after.is_done)
        case events.Reassign():
            return event.reason is None and event.version == before.version and event.to is not None
        case events.DuplicateAdded():  # a bot would not see that question
            return event.since is not None
    return False


def _to_person(before: CaseState, case: CaseState) -> CaseState:
    if before.is_with_bot and case.assignee == before.assignee:
        return replace(case, is_for_person=True, assignee=None, is_with_bot=False)
    return case if case.is_for_person else replace(case, is_for_person=True)


def _end_work(case: CaseState) -> CaseState:
    return replace(case, bot=None, bot_until=None)


# A bot's actions.


def decide_for_bot(case: CaseState, action: events.Action, now_ms: int) -> Change | None:
    """Return the effect of a bot's action, or None if it has the same as an agent's."""
    bot = action.by.account
    match action:
        case events.Take():
            return Change(_take(case, bot, now_ms))
        case events.Give() if action.to == bot:
            return Change(_take(case, bot, now_ms))
        case events.GiveBack() if case.assignee != bot and action.seen in (None, bot):
            return Change(_end_work(case) if case.bot == bot else case)
        case events.MarkUnanswered():
            return _hand_over(case, action, now_ms)
        case events.Snooze() | events.Give(to_bot=True) if is_for_person(case):
            raise persons_topic_error()
        case events.Close() | events.Block() | events.BlockSpam() if is_for_person(case):
            if case.waiting_since is not None or case.snooze is not None:
                raise persons_topic_error()
    return None


def _take(case: CaseState, bot: str, now_ms: int) -> CaseState:
    if is_for_person(case):
        raise persons_topic_error()
    if case.waiting_since is None:
        raise NotApplicable("not_waiting", "act: the customer is not waiting for an answer")
    if case.bot not in (None, bot) and is_working(case.bot_until, now_ms):
        raise Refused(ErrorCode.TAKEN, f"{case.bot!r} is working on it")
    until = min(now_ms + TAKE_MS, case.waiting_since + MAX_WORK_MS)
    if until <= now_ms:
        raise NotApplicable("too_late", "act: the customer has waited for two minutes")
    return replace(case, bot=bot, bot_until=until)


def _hand_over(case: CaseState, event: events.MarkUnanswered, now_ms: int) -> Change:
    if event.is_guarded and is_for_person(case):
        raise persons_topic_error()
    if event.is_guarded and case.is_done:
        raise Refused(ErrorCode.FORBIDDEN, "this topic is done")
    entry = NewEntry(CaseAction.WAIT, event.by, msg=event.note, reason=BotReason.HANDOVER)
    notices = steps.mentions(event.mentioned, event.by.account)
    return Change(waits.mark_unanswered(case, now_ms), entry, notices)


def _confirmed(case: CaseState, event: events.CustomerConfirmed, now_ms: int) -> Change:
    is_attended = steps.is_typing(case.typed_at, now_ms) or case.open_thread_at is not None
    if is_attended or not may_be_confirmed(case):
        return Change(case)
    entry = NewEntry(CaseAction.DONE, SYSTEM_AUTHOR, event.bot, reason=ClosingReason.SOLVED)
    return Change(steps.closed(case, now_ms, WaitEnd.HELPED), entry)


RULES: Final[steps.Rules] = {
    events.CustomerConfirmed: _confirmed,
    events.AnswerScheduled: lambda case, _event, _now_ms: Change(case),  # only the turn changes
}
