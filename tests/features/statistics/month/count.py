"""Counts the figures from what people did, by docs/owners/statistics.md and queue.md.

It imports nothing of the product. Times are whole seconds since 1970.
"""

import dataclasses
import datetime
import itertools
import statistics
import zoneinfo
from typing import Any, NamedTuple

HOUR = 3600
DAY = 24 * HOUR
BOT = "faq"
ZONE = zoneinfo.ZoneInfo("Europe/Berlin")
DAYS_OFF = ["10-15", "12-25"]
TARGETS = {"": 120, "telegram": 1800, "whatsapp": 1800, "email": 8 * HOUR}


class Event(NamedTuple):
    """What somebody did in the conversation ``name``."""

    at: int
    name: str
    kind: str
    who: str
    value: Any


def local(at: int) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(at, ZONE)


def openings(start: int):
    """Yield the opening hours that remain after ``start``."""
    for days in itertools.count():
        day = local(start).replace(hour=9, minute=0, second=0) + datetime.timedelta(days)
        opens = int(day.timestamp())
        if day.weekday() < 5 and f"{day:%m-%d}" not in DAYS_OFF and start < opens + 8 * HOUR:
            yield range(max(start, opens), opens + 8 * HOUR)


def open_between(start: int, end: int) -> int:
    spans = itertools.takewhile(lambda span: span.start < end, openings(start))
    return sum(min(end, span.stop) - span.start for span in spans)


def add_open(start: int, seconds: int) -> int:
    spans = openings(start)
    while seconds > len(span := next(spans)):
        seconds -= len(span)
    return span.start + seconds


@dataclasses.dataclass(eq=False)
class Fact:
    """A rating or a wait: "waiting", "answer", "unanswered", "helped", "waived" or "dropped"."""

    case: Case
    kind: str
    at: int  # decides the day
    labels: set[int]
    who: str = ""
    since: int = 0
    deadline: int = 0

    @property
    def is_late(self) -> bool:
        judged_at = (self.kind == "waiting" and self.case.snoozed_at) or self.at
        is_judged = self.kind in ("answer", "waiting", "unanswered", "waived")
        return is_judged and judged_at > self.deadline

    @property
    def waited_ms(self) -> int:
        return 1000 * open_between(self.since, self.at)


class Case:
    """One conversation."""

    def __init__(self, name: str, channel: str, team: str) -> None:
        self.name = name
        self.channel = channel
        self.team = team
        self.facts: list[Fact] = []
        self.wait: Fact | None = None
        self.labels: set[int] = set()  # of the current topic
        self.assignee = ""
        self.answered_by = ""
        self.is_done = False
        self.wants_person = False
        self.snoozed_at = 0
        self.reminder_deadline = 0  # back from a snooze, without an open question

    @property
    def queue_deadline(self) -> int:
        """0 unless it is in the queue."""
        if self.snoozed_at:
            return 0
        return self.wait.deadline if self.wait else self.reminder_deadline

    def deadline_from(self, start: int) -> int:
        is_open = open_between(start, start + 1)
        return add_open(start, TARGETS[self.channel or ("" if is_open else "email")])

    def start_wait(self, since: int) -> None:
        if self.wait is None:
            self.wait = Fact(self, "waiting", since, self.labels, since=since)
            self.wait.deadline = self.deadline_from(since)
            self.facts.append(self.wait)
        self.is_done = False

    def end_wait(self, kind: str, at: int, who: str) -> None:
        if self.wait:
            self.wait.kind = kind
            self.wait.at = at
            self.wait.who = who
        self.wait = None
        self.reminder_deadline = 0
        self.wants_person = False
        self.is_done = kind != "answer"

    def on_customer(self, event: Event, connected: int) -> None:
        match event.kind:
            case "ask" | "want_person":
                if self.is_done:
                    self.labels = set()
                self.start_wait(max(event.value or event.at, connected))
                self.wants_person |= event.kind == "want_person"
            case "helped":
                self.end_wait("helped", event.at, "")
            case "rate" if self.facts[-1].kind in ("good", "bad"):
                self.facts[-1].kind = event.value
            case "rate":
                self.facts.append(Fact(self, event.value, event.at, self.labels, self.answered_by))

    def on_outcome(self, event: Event, cases: dict[str, Case]) -> None:
        at, _, kind, who, value = event
        match kind:
            case "answer" if who != BOT or not self.wants_person:
                self.end_wait("answer", at, who)
                self.answered_by = who
                self.assignee = self.assignee or ("" if who == BOT else who)
            case "done" if not value.get("noAnswerNeeded"):
                self.end_wait("unanswered", at, who)
            case "done":
                self.end_wait("waived", at, who)
            case "block" | "spam":
                self.end_wait("dropped", at, who)
            case "duplicate" | "redirect":
                other = cases[value["of"]]
                other.start_wait(self.wait.since)
                other.wait.since = min(other.wait.since, self.wait.since)
                other.wait.deadline = min(other.wait.deadline, self.wait.deadline)
                self.end_wait("dropped", at, who)
            case "withdraw" | "wait" | "reopen" | "unblock":  # the last outcome no longer stands
                self.wait = self.facts[-1]
                self.wait.kind = "waiting"
                self.is_done = False

    def on_organising(self, event: Event) -> None:
        at, _, kind, who, value = event
        match kind:
            case "take" | "give_back":
                self.assignee = who if kind == "take" else ""
            case "give":
                self.assignee = value.get("to", "")
                self.team = value.get("team", self.team)
                if not self.assignee or self.answered_by == BOT:
                    self.start_wait(at)
            case "urgent":
                self.start_wait(at)
            case "label":
                self.labels.update(value["add"])
            case "snooze":
                self.snoozed_at = at
            case "unsnooze":
                self.snoozed_at = 0
            case "wake":
                if self.wait is None:
                    self.reminder_deadline = self.deadline_from(at)
                elif self.snoozed_at <= self.wait.deadline:
                    self.wait.deadline = self.deadline_from(at)
                self.snoozed_at = 0


def replay(log: list[Event], now: int) -> list[Case]:
    connection, *events = log
    cases: dict[str, Case] = {}
    for event in events:
        if event.kind == "begin":
            cases[event.name] = Case(event.name, *event.value)
        case = cases[event.name]
        case.on_customer(event, connection.at)
        case.on_outcome(event, cases)
        case.on_organising(event)
    for case in cases.values():
        if case.wait:
            case.wait.at = now
            case.wait.who = case.assignee
    return list(cases.values())


def of_kind(facts: list[Fact], *kinds: str) -> list[Fact]:
    return [fact for fact in facts if fact.kind in kinds]


def figures(facts: list[Fact]) -> dict[str, int | None]:
    answers = of_kind(facts, "answer")
    waits = [fact.waited_ms for fact in of_kind(facts, "answer", "waiting")]
    return {
        "conversations": len({fact.case for fact in answers}),
        "answers": len(answers),
        "withinTarget": sum(fact.at <= fact.deadline for fact in answers),
        "missedTarget": sum(fact.is_late for fact in facts),
        "usualWaitMs": int(statistics.median(waits)) if waits else None,
        **{kind: len(of_kind(facts, kind)) for kind in ("unanswered", "helped", "good", "bad")},
    }


def busy_hours(facts: list[Fact]) -> dict[tuple[int, int], int]:
    hours: dict[tuple[int, int], set[Case]] = {}
    for fact in of_kind(facts, "answer", "waiting", "unanswered", "helped"):
        began = local(fact.since)
        hours.setdefault((began.weekday(), began.hour), set()).add(fact.case)
    return {hour: len(cases) for hour, cases in hours.items()}
