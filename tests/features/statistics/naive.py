"""Counts the figures of chats in the simplest way, by docs/owners/statistics.md and queue.md.

It imports nothing of the product. Times are whole seconds since 1970.
"""

import dataclasses
import datetime
import itertools
import statistics

from tests.features.statistics.month.count import BOT, HOUR, ZONE, local


@dataclasses.dataclass(frozen=True)
class Rules:
    """The targets, and the opening hours of Monday to Friday."""

    chat_s: int = 120
    email_s: int = 8 * HOUR
    opens: int = 9
    closes: int = 17
    days_off: tuple[str, ...] = ()
    by_team: dict[str, dict[str, int | None]] = dataclasses.field(default_factory=dict)

    def open_spans(self, start: int):
        for days in itertools.count():
            date = local(start).date() + datetime.timedelta(days)
            opens, closes = (
                int(datetime.datetime.combine(date, datetime.time(hour), ZONE).timestamp())
                for hour in (self.opens, self.closes)
            )
            if date.weekday() < 5 and str(date) not in self.days_off and start < closes:
                yield range(max(start, opens), closes)

    def open_between(self, start: int, end: int) -> int:
        spans = itertools.takewhile(lambda span: span.start < end, self.open_spans(start))
        return sum(min(end, span.stop) - span.start for span in spans)

    def deadline(self, start: int, team: str) -> int:
        key = "chat_s" if self.open_between(start, start + 1) else "email_s"
        left = self.by_team.get(team, {}).get(key) or getattr(self, key)
        spans = self.open_spans(start)
        while left > len(span := next(spans)):
            left -= len(span)
        return span.start + left


@dataclasses.dataclass(eq=False)
class Chat:
    """One conversation, and the facts that it has produced."""

    name: str
    team: str
    facts: list[Fact] = dataclasses.field(default_factory=list)
    wait: Fact | None = None
    topic_since: int | None = None  # None while it is done
    snoozed_at: int = 0
    snoozed_until: int = 0
    assignee: str = ""
    answered_by: str = ""  # in the latest topic
    is_for_person: bool = False  # the latest topic
    agent_answered_at: int = 0
    is_junk: bool = False  # nothing more happens in it


@dataclasses.dataclass(eq=False)
class Fact:
    """A wait ("waiting", "answer", "unanswered" or "waived"), a "topic", "good" or "bad"."""

    chat: Chat
    kind: str
    since: int
    at: int  # decides the day
    who: str
    rules: Rules  # those in force at that time
    team: str  # the chat's at that time
    snoozes: list[tuple[int, int]] = dataclasses.field(default_factory=list)

    @property
    def duration_ms(self) -> int:
        return 1000 * self.rules.open_between(self.since, self.at)

    @property
    def is_late(self) -> bool:
        deadline = self.rules.deadline(self.since, self.team)
        snoozes = list(self.snoozes)
        if self.kind == "waiting" and self.chat.snoozed_at:
            snoozes.append((self.chat.snoozed_at, self.at))
        for began, ended in snoozes:
            if began <= deadline:
                deadline = self.rules.deadline(ended, self.team)
        return self.at > deadline

    @property
    def has_verdict(self) -> bool:
        """Every answer is judged, and so is everybody else who waited beyond the deadline."""
        is_wait = self.kind in ("waiting", "unanswered", "waived", "left to a bot")
        return self.kind == "answer" or (is_wait and self.is_late)

    @property
    def is_in_usual_wait(self) -> bool:
        return self.kind == "answer" or (self.kind == "waiting" and self.duration_ms > 0)


class Books:
    """Records what people do. `facts` returns what counts."""

    def __init__(self, now: int, rules: Rules) -> None:
        self.now = now
        self.rules = rules
        self.chats: list[Chat] = []

    def _add(self, chat: Chat, kind: str, since: int, who: str) -> Fact:
        chat.facts.append(Fact(chat, kind, since, self.now, who, self.rules, chat.team))
        return chat.facts[-1]

    def _end_wait(self, chat: Chat, kind: str, who: str) -> None:
        if wait := chat.wait:
            wait.kind, wait.at, wait.who, wait.rules = kind, self.now, who, self.rules
            wait.team = chat.team
        chat.wait = None

    def _record_snooze(self, chat: Chat) -> None:
        if chat.wait and chat.snoozed_at:
            chat.wait.snoozes.append((chat.snoozed_at, self.now))

    def ask(self, chat: Chat) -> None:
        self.wake(chat)
        if chat.topic_since is None:
            chat.topic_since, chat.answered_by = self.now, ""
            chat.is_for_person = self.now < chat.agent_answered_at + 24 * HOUR
        chat.wait = chat.wait or self._add(chat, "waiting", self.now, "")

    def answer(self, chat: Chat, who: str) -> None:
        if who != BOT:
            chat.is_for_person, chat.agent_answered_at = True, self.now
        elif chat.is_for_person:
            return  # a bot's message answers nothing there
        self._record_snooze(chat)
        self._end_wait(chat, "answer", who)
        if who != BOT or not chat.answered_by:
            chat.answered_by = who

    def close(self, chat: Chat, who: str, *, needs_no_answer: bool = False) -> None:
        self._record_snooze(chat)
        self._end_wait(chat, "waived" if needs_no_answer else "unanswered", who)
        self._add(chat, "topic", chat.topic_since, who)
        chat.topic_since, chat.snoozed_at = None, 0

    def snooze(self, chat: Chat, until: int) -> None:
        chat.snoozed_at, chat.snoozed_until = self.now, until
        chat.is_for_person = True

    def wake(self, chat: Chat) -> None:
        self._record_snooze(chat)
        chat.snoozed_at = 0

    def rate(self, chat: Chat, rating: str) -> None:
        self._add(chat, rating, self.now, chat.answered_by)

    def mark_as_junk(self, chat: Chat, since: int) -> None:
        chat.facts = [fact for fact in chat.facts if fact.since < since]
        chat.wait, chat.is_junk = None, True

    def facts(self) -> list[Fact]:
        for chat in self.chats:
            if wait := chat.wait:
                wait.at, wait.who, wait.rules = self.now, chat.assignee, self.rules
                wait.team = chat.team
        return [fact for chat in self.chats for fact in chat.facts]


def of_kind(facts: list[Fact], *kinds: str) -> list[Fact]:
    return [fact for fact in facts if fact.kind in kinds]


def without_bots(facts: list[Fact]) -> list[Fact]:
    """Of a bot's work, only the deadlines that were missed count for the team."""
    kept = [fact for fact in facts if fact.who != BOT or fact.kind == "waiting"]
    answers = [fact for fact in of_kind(facts, "answer") if fact.who == BOT]
    return kept + [dataclasses.replace(fact, kind="left to a bot") for fact in answers]


def median_ms(facts: list[Fact]) -> float | None:
    return statistics.median(fact.duration_ms for fact in facts) if facts else None


def figures(facts: list[Fact]) -> dict[str, float | None]:
    answers, topics = of_kind(facts, "answer"), of_kind(facts, "topic")
    return {
        "conversations": len({fact.chat for fact in answers}),
        "answers": len(answers),
        "withinTarget": sum(not fact.is_late for fact in answers),
        "missedTarget": sum(fact.has_verdict and fact.is_late for fact in facts),
        "usualWaitMs": median_ms([fact for fact in facts if fact.is_in_usual_wait]),
        "topicsClosed": len(topics),
        "usualTimeToDoneMs": median_ms(topics),
        **{kind: len(of_kind(facts, kind)) for kind in ("unanswered", "good", "bad")},
    }
