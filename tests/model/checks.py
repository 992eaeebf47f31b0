"""What must hold between the model's records and what the product shows."""

import math
import statistics
from collections.abc import Collection, Mapping

from tests.model.driver import TurnView, View
from tests.model.record import BOT, Record
from tests.model.turn import MAX_WORK_MS

TYPING_MS = 4_000  # pages repeat the typing event at this interval


class Violation(AssertionError):  # noqa: N818
    """A broken promise, named by ``rule``."""

    def __init__(self, rule: str, details: object) -> None:
        super().__init__(f"{rule}: {details}")
        self.rule = rule


def require(condition: object, rule: str, *details: object) -> None:
    if not condition:
        raise Violation(rule, details)


def check_not_forgotten(record: Record, view: View) -> None:
    """Check the invariant: an unanswered question is queued, postponed, or closed by a person.

    A conversation that is with a bot has the bot's answer, which stands like any other.
    """
    questions = record.open_questions()
    if not questions or record.is_blocked or view.is_waiting or record.scheduled:
        return
    closed_ms = record.closed_by_person_ms or 0
    was_closed = view.is_done and closed_ms > max(question.written_ms for question in questions)
    is_snoozed = view.is_snoozed and record.is_snoozed
    require(was_closed or is_snoozed, "a customer is forgotten", view, questions)


def check_state(record: Record, view: View) -> None:
    """Check that a conversation is waiting, done or snoozed only for a recorded reason."""
    expected = (record.is_waiting, record.is_done, record.is_snoozed)
    require(view[:3] == expected, "wrong state", view, f"expected {expected}")


def check_turn(record: Record, view: TurnView, now_ms: int) -> None:
    """Check whose turn it is, and that a bot which has died holds nobody for long."""
    turn = record.turn
    require(view.is_persons or not turn.is_persons, "a bot has a person's topic", turn)
    require(turn.may_be_persons or not view.is_persons, "a topic is a person's for no reason", turn)
    if view.bot_until_ms > now_ms or view.is_reserved:
        require(record.is_waiting and not view.is_persons, "a bot works on nothing", view)
        limit_ms = min(turn.bot_until_ms, view.waiting_since_ms + MAX_WORK_MS)
        require(now_ms < view.bot_until_ms <= limit_ms, "a bot outlasts its time", view, limit_ms)


def check_timer(
    job: str, record: Record, before: View, after: View, now_ms: int, staff: Mapping[str, str]
) -> None:
    """Check that a job has left alone what a person decided or is doing."""
    typist, typed_ms = record.typing or (None, 0)
    is_typing = now_ms - typed_ms <= TYPING_MS and staff[typist] == "agent"
    change = (job, before, after)
    if record.imported_ms and before.last_seq == 1 and job in ("assignment", "closing"):
        require(before == after, "a timer changed a dormant case", *change)
    if before.assignee != after.assignee and staff.get(before.assignee) == "agent":
        require(before.assignee != record.chosen_assignee, "a timer undid an assignment", *change)
        is_answering = is_typing and typist == before.assignee
        require(not is_answering, "a timer reassigned during typing", *change)
    is_same = (before.team, before.is_urgent) == (after.team, after.is_urgent)
    require(is_same, "a timer changed the team or the urgency", *change)
    if job == "closing" and before != after:
        is_attended = before.is_waiting or before.is_snoozed or before.is_done or before.is_urgent
        require(not is_attended, "a timer closed a case that is not idle", *change)
        require(not record.scheduled, "a timer closed before a scheduled answer", *change)
        require(not is_typing, "a timer closed during typing", *change)


def count(
    records: Mapping[str, Record],
    views: Mapping[str, View],
    junk: Collection[tuple[str, int]],
    now_ms: int,
    agent: str | None,
) -> dict[str, int | None]:
    """Count the figures of one agent ("" for unassigned), or the total."""

    def is_counted(name: str | None) -> bool:
        return agent is None or agent == (name or "")

    def is_credited(name: str | None) -> bool:
        return name != BOT if agent is None else is_counted(name)

    answered, ongoing, ratings, conversations = [], [], [], set()
    waiting = unanswered = helped = 0
    for customer, record in records.items():
        is_assigned = is_counted(views[customer].assignee)
        waiting += is_assigned and record.is_waiting
        if record.is_blocked:
            continue
        for wait in record.waits:
            if (customer, wait.ended_ms) in junk:
                continue
            if wait.answer and is_credited(wait.answer.author):
                conversations.add(customer)
                if not record.was_dormant(wait.since_ms):
                    answered.append(record.waited_ms(wait.since_ms, wait.ended_ms))
            is_owed = wait.closed_as == "done" and not record.is_follow_up(wait)
            unanswered += is_owed and is_credited(wait.closed_by)
            helped += wait.closed_as == "helped"
        if is_assigned and record.since_ms and not record.was_dormant(record.since_ms):
            ongoing += filter(None, [record.waited_ms(record.since_ms, now_ms)])
        standing = (one for one in record.ratings if (customer, one.at_ms) not in junk)
        ratings += [rating.kind for rating in standing if is_credited(rating.agent)]
    durations = sorted(answered + ongoing)

    return {
        "waiting": waiting,
        "unanswered": unanswered,
        "helped": helped if is_counted(None) else 0,
        "answers": len(answered),
        "conversations": len(conversations),
        "good": ratings.count("good"),
        "bad": ratings.count("bad"),
        "median_ms": int(statistics.median(durations)) if durations else None,
        "p90_ms": durations[math.ceil(0.9 * len(durations)) - 1] if durations else None,
    }


def check_statistics(report, expected: Mapping[str, int | None], agent: str | None) -> None:
    for figure, value in expected.items():
        shown = getattr(report if hasattr(report, figure) else report.total, figure)
        rule = f"wrong {figure}" + ("" if agent is None else " with an agent filter")
        require(shown == value, rule, agent, f"shown {shown}, counted {value}")


def check_agent_row(report, expected: Mapping[str, int | None], agent: str) -> None:
    row = next((row for row in report.agents if row.name == agent), None)
    for figure, value in expected.items():
        if hasattr(report.total, figure):
            shown = getattr(row, figure, None)
            rule = f"wrong {figure} in an agent's row"
            require((shown or 0) == (value or 0), rule, agent, f"shown {shown}, counted {value}")
