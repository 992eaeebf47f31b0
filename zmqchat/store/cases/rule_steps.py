"""The limits and steps that several rules of a case share; no I/O."""

from collections.abc import Callable, Iterable
from typing import Any, Final

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import (
    CaseAction,
    RequeueReason,
)
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import wait_rules as waits
from zmqchat.store.cases.case_state import (
    SYSTEM_AUTHOR,
    CaseState,
    Change,
    NewEntry,
    WaitEnd,
)
from zmqchat.store.notifications.notifications import Notice, NotificationKind

Rules = dict[type[events.Event], Callable[[CaseState, Any, int], Change]]

UNANSWERED_SNOOZE_MS: Final = 24 * 3600 * 1000
TEMPLATE_SNOOZE_MS: Final = 3 * 24 * 3600 * 1000  # after asking a customer to write again
MAX_SNOOZE_MS: Final = 366 * 24 * 3600 * 1000
TYPING_RECORD_MS: Final = 10_000  # how often ``typed_at`` is updated while an agent types
TYPING_HOLD_MS: Final = 25_000  # the agent counts as typing for this long afterwards


def wants_person(asked_at: int, waiting_since: int | None, *, has_snooze: bool) -> bool:
    """Whether the wait in which the customer asked for a person is running, resumed or snoozed."""
    return asked_at > 0 and (
        has_snooze or (waiting_since is not None and waiting_since <= asked_at)
    )


def is_typing(typed_at: int | None, now_ms: int) -> bool:
    return typed_at is not None and now_ms < typed_at + TYPING_HOLD_MS


def set_promise(case: CaseState, until: int | None) -> CaseState:
    """Keep the time that was on offer, for Undo. Call this before closing or snoozing the case."""
    if not case.is_done and not waits.is_snoozed(case):
        case = replace(case, was_promised_until=case.promised_until)
    return replace(case, promised_until=until)


def closed(case: CaseState, now_ms: int, reason: WaitEnd) -> CaseState:
    case = waits.end(waits.drop_snooze(set_promise(case, None)), now_ms, reason)
    return replace(case, is_done=True, is_urgent=False)


def reopened(case: CaseState, now_ms: int) -> CaseState:
    """Open the case, and queue the customer again if the last wait had no answer."""
    if case.late_answer and case.waits[-1].reason not in (WaitEnd.THANKS, WaitEnd.HELPED):
        case = waits.answer_last(case, case.late_answer)
    if waits.last_end(case) in (None, WaitEnd.ANSWERED, WaitEnd.HELPED):
        return replace(case, is_done=False)
    return waits.resume(case, now_ms)


def assign(case: CaseState, agent: str | None, seen: str | None) -> CaseState:
    """Refuse if a colleague was faster. On a retry, the case already has its new assignee."""
    if case.assignee not in (seen, agent):
        detail = "not assigned" if case.assignee is None else f"assigned to {case.assignee!r}"
        raise Refused(ErrorCode.TAKEN, detail)
    return replace(case, assignee=agent)


def check_seen(case: CaseState, event: events.Close | events.Snooze | events.BlockSpam) -> None:
    """Refuse to put aside a question that the agent may not have seen."""
    is_unanswered = case.waiting_since is not None or waits.last_end(case) is WaitEnd.SNOOZED
    has_message = event.seq is not None and event.seq < case.last_seq
    has_edit = event.seen_at is not None and event.seen_at < case.edited_at
    if is_unanswered and (has_message or has_edit):
        raise Refused(ErrorCode.UNREAD)


def explain_requeue(before: CaseState, after: CaseState, reason: RequeueReason) -> Change:
    """Add an entry if the customer has returned to the queue without a new message."""
    if before.waiting_since is not None or after.waiting_since is None:
        return Change(after)
    return Change(after, NewEntry(CaseAction.WAIT, SYSTEM_AUTHOR, reason=reason))


def notify(
    agents: Iterable[str | None], kind: NotificationKind, *, but: str = "", is_quiet: bool = False
) -> tuple[Notice, ...]:
    recipients = sorted(agent for agent in agents if agent and agent != but)
    return tuple(Notice(agent, kind, is_quiet=is_quiet) for agent in recipients)


def mentions(mentioned: events.Mentioned, *but: str | None) -> tuple[Notice, ...]:
    agents = sorted(agent for agent in mentioned if agent not in but)
    return tuple(Notice(agent, NotificationKind.MENTION, mentioned[agent]) for agent in agents)
