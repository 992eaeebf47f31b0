"""The model's own record of a conversation, kept without any code of the product.

It follows docs/owners/closing.md and docs/owners/statistics.md. Each event has its own millisecond,
so times also give the order of events.
"""

import dataclasses
import math

from tests.model.turn import GRACE_MS, Turn

BOT = "bot"
DAY_MS = 86_400_000


@dataclasses.dataclass
class Message:
    """A "question" or "thanks" of the customer, a question "waived" as thanks, or an "answer"."""

    seq: int
    kind: str
    author: str
    sent_ms: int
    written_ms: int  # earlier for a scheduled answer, later for an edited question
    is_withdrawn: bool = False
    has_failed: bool = False
    scheduled_ms: int = 0  # of a scheduled answer that its author sent early
    is_unconfirmed: bool = False  # it counts as failed until an agent says that it arrived
    is_mailed: bool = False  # a mail server has accepted it at some time
    took_channel: bool = False  # unlike a letter, a later reply has no link that would show it


@dataclasses.dataclass
class Wait:
    """A wait that ended with an answer, or because it was closed."""

    since_ms: int
    ended_ms: int
    answer: Message | None = None
    closed_as: str = ""  # "done", "thanks", "helped" or "blocked"
    closed_by: str | None = None


@dataclasses.dataclass(frozen=True)
class Restart:
    """Organising work queued an answered customer, at the place of ``since_ms``."""

    since_ms: int
    at_ms: int
    is_owed: bool = False  # only a bot had answered


@dataclasses.dataclass
class Scheduled:
    """An answer that has not been sent yet."""

    author: str
    text: str
    written_ms: int
    due_ms: int
    hold_if_answered: bool = False
    is_letter: bool = False  # it only waits for Undo
    is_closed_by_author: bool = False  # with a plain Done, since it was written


@dataclasses.dataclass
class Rating:
    """A rating, and the agent for whom it counts."""

    kind: str
    agent: str
    at_ms: int


@dataclasses.dataclass
class Record:
    """What happened in one conversation."""

    messages: list[Message] = dataclasses.field(default_factory=list)
    scheduled: list[Scheduled] = dataclasses.field(default_factory=list)
    held: list[Scheduled] = dataclasses.field(default_factory=list)
    waits: list[Wait] = dataclasses.field(default_factory=list)
    ratings: list[Rating] = dataclasses.field(default_factory=list)
    # When the customer needed an answer, each with the time of the message; they differ for edits.
    asked_ms: dict[int, int] = dataclasses.field(default_factory=dict)
    queued_ms: list[int] = dataclasses.field(default_factory=list)  # by a person's decision
    restarts: set[Restart] = dataclasses.field(default_factory=set)
    demanded_ms: list[int] = dataclasses.field(default_factory=list)  # an agent demanded an answer
    since_ms: int | None = None  # the start of the current wait, which a snooze doesn't end
    woken_ms: int | None = None  # when a snooze ended, until an answer or Done
    snoozed_until_ms: float | None = None  # infinite for "until the customer writes"
    snoozed_ms: int = 0
    forward: str = ""  # the conversation that its last forward started
    forwarded_ms: int = 0
    is_done: bool = False
    closed_by_person_ms: int | None = None  # None once the conversation is open again
    is_blocked: bool = False
    is_blocked_as_spam: bool = False  # the last closing was Spam, and made the block
    spam_ms: int = 0  # the time of that closing, whose entry retention deletes
    was_closed_as_spam: bool = False  # at any time
    is_rated: bool = False  # a further rating replaces the last one
    topic_ms: int = 0  # the start of the current topic
    previous_topic_ms: int = 0
    topic_ended_ms: int = 0  # 0 once retention has deleted that topic
    chosen_assignee: str | None = None  # chosen by a person, for the current wait
    handover: tuple[str, int] | None = None  # to whom a colleague last gave it, and when
    is_handover_closed: bool = False  # until the closing is undone
    is_taken: bool = False  # the assignee's own choice, which ends when they leave
    typing: tuple[str, int] | None = None  # who typed last, and when
    edited_ms: int = 0  # when the customer last changed a message
    undelivered_ms: int | None = None  # when a failed answer last queued the customer
    person_asked_ms: int = 0
    turn: Turn = dataclasses.field(default_factory=Turn)
    imported_ms: int = 0  # the time of the first message, if that was imported
    # When it last got an unanswered duplicate, and its own wait then.
    before_duplicate: tuple[int, int | None] = (0, None)

    def standing(self, kind: str) -> list[Message]:
        return [m for m in self.written(kind) if not m.has_failed]

    def written(self, kind: str) -> list[Message]:
        """Include failed answers, which customers can still read in the chat."""
        return [m for m in self.messages if m.kind == kind and not m.is_withdrawn]

    def open_questions(self) -> list[Message]:
        """Return the questions that came after every standing answer was written."""
        answered_ms = max((answer.written_ms for answer in self.standing("answer")), default=0)
        return [q for q in self.standing("question") if q.written_ms > answered_ms]

    @property
    def is_snoozed(self) -> bool:
        return self.snoozed_until_ms is not None

    @property
    def is_waiting(self) -> bool:
        return not self.is_snoozed and bool(self.since_ms or self.woken_ms)

    @property
    def wants_person(self) -> bool:
        return (self.since_ms or math.inf) <= self.person_asked_ms

    def was_dormant(self, at_ms: int) -> bool:
        """Whether it had only its imported message. A wait that began then is not measured."""
        is_before_news = any(m.seq == 2 and at_ms < m.sent_ms for m in self.messages)
        return at_ms == self.imported_ms or (self.imported_ms > 0 and is_before_news)

    # Waits.

    def start_wait(self, since_ms: int) -> None:
        self.since_ms = self.since_ms or since_ms
        self.unsnooze()
        self.reopen()

    @property
    def owed_ms(self) -> int | None:
        """The start of the current wait, unless it has only thanks."""
        return None if self._waits_with_thanks() else self.since_ms

    def _restarts_of(self, since_ms: int, until_ms: float) -> set[Restart]:
        return {one for one in self.restarts if one.since_ms == since_ms and one.at_ms <= until_ms}

    def waited_ms(self, since_ms: int, until_ms: int) -> int:
        starts = (one.at_ms for one in self._restarts_of(since_ms, until_ms))
        return until_ms - max(starts, default=since_ms)

    def is_follow_up(self, wait: Wait) -> bool:
        """Whether only the team's own organising had queued the customer."""
        said = [m for m in self.messages if m.kind != "answer"]
        times = [ms for m in said for ms in (m.sent_ms, m.written_ms)] + self.demanded_ms
        return any(
            not one.is_owed and not any(one.at_ms <= ms <= wait.ended_ms for ms in times)
            for one in self._restarts_of(wait.since_ms, wait.ended_ms)
        )

    def _queue_after_answer(self, now_ms: int) -> None:
        last = self.waits[-1]
        self.start_wait(last.since_ms)
        by_bot = last.answer is not None and last.answer.author == BOT
        self.restarts.add(Restart(last.since_ms, now_ms, by_bot))

    def inherit_wait(self, since_ms: int, source: Record) -> None:
        self.restarts |= {one for one in source.restarts if one.since_ms == since_ms}
        self.since_ms, self.woken_ms = min(since_ms, self.since_ms or since_ms), None
        self.start_wait(since_ms)

    def resume_wait(self, now_ms: int) -> None:
        """Continue the last wait, which then no longer counts as ended."""
        is_resumed = self.since_ms is None and self.waits
        self.start_wait(self.waits.pop().since_ms if is_resumed else now_ms)

    def _end_wait(self, now_ms: int, **how) -> None:
        if self.since_ms is not None:
            self.waits.append(Wait(self.since_ms, now_ms, **how))
        self.since_ms = self.woken_ms = self.chosen_assignee = None

    # Messages.

    def ask(self, now_ms: int, edited: Message | None = None) -> None:
        """Note a message or an edit of the customer that needs an answer."""
        self.asked_ms[now_ms] = edited.sent_ms if edited else now_ms
        if not edited:
            if self.is_done:
                self.turn.begin_topic(now_ms)
            self.turn.allow_bot(now_ms + GRACE_MS)
        if self.is_done and self.topic_ended_ms:
            self.previous_topic_ms, self.topic_ms = self.topic_ms, now_ms
        self.start_wait(now_ms)

    def answer(self, answer: Message) -> None:
        """End the wait, or only its part before the questions that a scheduled answer missed."""
        self.messages.append(answer)
        if answer.author != BOT:
            self.turn.answer_by_agent(answer.sent_ms, is_done=self.is_done)
        queued = [ms for ms in self.queued_ms if ms > answer.written_ms]
        missed_ms = min(filter(None, [self._first_missed_ms(answer), *queued]), default=None)
        promised_ms = answer.scheduled_ms or answer.written_ms
        if self._last_wait_closed_as("done", "blocked", since_ms=promised_ms):
            closed = self.waits[-1]
            if missed_ms is None or closed.since_ms < missed_ms:
                self.waits[-1] = Wait(closed.since_ms, answer.sent_ms, answer)
                self.waits += [dataclasses.replace(closed, since_ms=missed_ms)] if missed_ms else []
        elif self.since_ms is None and (self.woken_ms or 0) > answer.written_ms:
            pass  # a reminder that its author had not seen stays due
        elif missed_ms is None:
            self._end_wait(answer.sent_ms, answer=answer)
        elif self.since_ms is not None and self.since_ms < missed_ms:
            self.waits.append(Wait(self.since_ms, answer.sent_ms, answer))
            self.since_ms, self.chosen_assignee = missed_ms, None

    def _first_missed_ms(self, answer: Message) -> int | None:
        missed = (ms for ms in self.asked_ms if answer.written_ms < ms < answer.sent_ms)
        return min(map(self.asked_ms.get, missed), default=None)

    def withdraw_answer(self, answer: Message) -> None:
        answer.is_withdrawn = True
        self._take_back(answer, self._answers_after(answer))

    def fail_answer(self, now_ms: int, answer: Message) -> None:
        """Queue the customer, unless a later answer replaces this one."""
        answer.has_failed, was_waiting = True, self.is_waiting
        later = [] if answer.took_channel else self._answers_after(answer)
        self._take_back(answer, later)
        if all(map(self._first_missed_ms, later)) and not (self.is_waiting or self.is_blocked):
            self.start_wait(now_ms)
        if self.is_waiting and not was_waiting:
            self.undelivered_ms = now_ms

    def is_overtaken(self, answer: Scheduled) -> bool:
        others = (m for m in self.standing("answer") if m.author not in (answer.author, BOT))
        return answer.hold_if_answered and any(m.sent_ms > answer.written_ms for m in others)

    def queued_answers(self) -> list[Message]:
        return [m for m in self.standing("answer") if m.took_channel and not m.is_mailed]

    def unconfirmed_answers(self) -> list[Message]:
        return [m for m in self.failed_answers() if m.is_unconfirmed]

    def mailed_answers(self) -> list[Message]:
        return [m for m in self.standing("answer") if m.is_mailed and m.author != BOT]

    def failed_answers(self) -> list[Message]:
        return [m for m in self.written("answer") if m.has_failed]

    def resend_answers(self, answers: list[Message], *, ends_wait: bool) -> None:
        """Note that failed answers were sent after all. A wait ends when the first was written."""
        for answer in answers:
            answer.has_failed, answer.is_unconfirmed, answer.is_mailed = False, False, True
        if ends_wait:
            if (self.since_ms or math.inf) > answers[0].sent_ms:
                self.since_ms = None  # the failure had started it
            self._end_wait(answers[0].sent_ms, answer=answers[0])

    def _answers_after(self, answer: Message) -> list[Message]:
        return [m for m in self.standing("answer") if m.seq > answer.seq]

    def _take_back(self, answer: Message, others: list[Message]) -> None:
        """Let the wait that this answer ended last until the next answer."""
        wait = next((wait for wait in self.waits if wait.answer is answer), None)
        if wait is None:
            return
        following = self.waits[self.waits.index(wait) + 1 :]
        next_wait_ms = following[0].since_ms if following else self.since_ms or math.inf
        relying = {r for r in self._restarts_of(wait.since_ms, math.inf) if r.at_ms > wait.ended_ms}
        of_next = {r for r in relying if not following or r.at_ms <= following[0].ended_ms}
        next_wait_ms = min((restart.at_ms for restart in of_next), default=next_wait_ms)
        for other in others:
            if other.sent_ms < next_wait_ms and not self._first_missed_ms(other):
                wait.answer, wait.ended_ms = other, other.sent_ms
                return
        self.waits.remove(wait)
        is_only_closed = all(later.closed_as in ("done", "thanks", "helped") for later in following)
        has_other = not all(map(self._first_missed_ms, others))
        if is_only_closed and not has_other and self.since_ms is None:
            self.waits, following = self.waits[: len(self.waits) - len(following)], []
        self.restarts -= of_next if following else relying
        if following:
            following[0].since_ms = wait.since_ms
        elif self.since_ms is not None:
            self.since_ms = min(self.since_ms, wait.since_ms)  # a duplicate's may be older
        elif self.is_blocked and self.is_done:
            self.waits.append(Wait(wait.since_ms, wait.ended_ms, closed_as="blocked"))
        else:
            self.start_wait(wait.since_ms)

    def solve_by_article(self, now_ms: int, *, closes: bool) -> None:
        """Earlier open questions were closed by a person, or `check_not_forgotten` had failed."""
        for question in self.open_questions():
            question.kind = "waived"
        self._end_wait(now_ms, closed_as="helped")
        if closes:
            self.close(now_ms, None)

    # Actions.

    def close(self, now_ms: int, agent: str | None, *, as_thanks=False, needs_none=False) -> None:
        """Note Done by an agent, or by the timer if ``agent`` is None."""
        for one in self.scheduled:
            one.is_closed_by_author = one.author == agent and not (as_thanks or needs_none)
        if as_thanks:
            self.topic_ms = self.previous_topic_ms
            for question in self.open_questions():
                question.kind = "waived"
        else:
            self.is_rated, self.previous_topic_ms = False, self.topic_ms
        self.topic_ended_ms = now_ms if self.messages else 0
        is_thanks = as_thanks or needs_none or self._waits_with_thanks()
        self._end_wait(now_ms, closed_as="thanks" if is_thanks else "done", closed_by=agent)
        self.is_done, self.snoozed_until_ms, self.is_handover_closed = True, None, True
        self.closed_by_person_ms = now_ms if agent else None
        self.turn.end_topic()
        self.is_blocked_as_spam = False

    def _waits_with_thanks(self) -> bool:
        since_ms = self.since_ms or math.inf
        if any(ms > since_ms for ms in self.queued_ms):
            return False
        said = [m for m in self.messages if m.kind != "answer" and m.written_ms >= since_ms]
        return any(m.sent_ms == since_ms for m in said) and all(
            m.kind == "thanks" and not m.is_withdrawn for m in said
        )

    def block(self, now_ms: int, agent: str) -> None:
        self._end_wait(now_ms, closed_as="blocked")
        was_rated = self.is_rated
        self.close(now_ms, agent, needs_none=True)
        self.is_blocked, self.is_rated = True, was_rated

    def block_spam(self, now_ms: int, agent: str) -> None:
        was_blocked = self.is_blocked
        self.block(now_ms, agent)
        self.is_blocked_as_spam, self.is_rated = not was_blocked, False
        self.spam_ms = now_ms

    def unblock(self, now_ms: int) -> None:
        self.is_blocked = self.is_blocked_as_spam = False
        if self._last_wait_closed_as("blocked") and not self._answer_since_closing():
            self.resume_wait(now_ms)

    def _answer_since_closing(self) -> Message | None:
        later = (m for m in self.standing("answer") if m.sent_ms > self.waits[-1].ended_ms)
        return next((answer for answer in later if not self._first_missed_ms(answer)), None)

    def _last_wait_closed_as(self, *ways: str, since_ms: int = 0) -> bool:
        wait = self.waits[-1] if self.waits and self.since_ms is None else None
        return wait is not None and wait.closed_as in ways and wait.ended_ms >= since_ms

    def drop_scheduled(self, now_ms: int, answer: Scheduled, *, is_cancelled=False) -> None:
        """Note that an answer won't be sent. The agent who closed may have relied on it."""
        is_closed = self._last_wait_closed_as("done", "blocked", since_ms=answer.written_ms)
        if not is_closed or self._answer_since_closing():
            return
        others = (one.written_ms for one in self.scheduled if one is not answer)
        if is_cancelled and min(others, default=math.inf) <= self.waits[-1].ended_ms:
            return
        if is_cancelled and self.is_blocked:
            self.waits[-1].closed_as = "blocked"
        else:
            self.resume_wait(now_ms)

    def reopen(self) -> None:
        self.is_done, self.closed_by_person_ms = False, None

    def undo_closing(self) -> None:
        """A question that was closed without an answer counts again, also after a newer one."""
        is_closed = self.waits and self.waits[-1].closed_as in ("done", "thanks")
        if is_closed and self.since_ms is not None and not self._answer_since_closing():
            self.since_ms = self.waits.pop().since_ms

    def reopen_by_agent(self, now_ms: int) -> None:
        if self._last_wait_closed_as("done", "blocked") and (
            answer := self._answer_since_closing()
        ):
            self.waits[-1] = Wait(self.waits[-1].since_ms, answer.sent_ms, answer)
        elif self._last_wait_closed_as("done", "thanks", "blocked"):
            self.resume_wait(now_ms)
        self.reopen()

    def mark_unanswered(self, now_ms: int) -> None:
        self.queued_ms.append(now_ms)
        if self.is_waiting:
            return
        if self._ends_with_thanks():
            self.start_wait(self.messages[-1].sent_ms)
        else:
            self.resume_wait(now_ms)

    def _ends_with_thanks(self) -> bool:
        last = self.messages[-1] if self.messages and self.is_done else None
        ended_ms = self.waits[-1].ended_ms if self.waits else 0
        return last is not None and last.kind in ("thanks", "waived") and last.sent_ms > ended_ms

    def mark_urgent(self, now_ms: int) -> None:
        was_follow_up = self._last_wait_closed_as("done") and self.is_follow_up(self.waits[-1])
        if self._ends_with_thanks() or self._last_wait_closed_as("thanks") or was_follow_up:
            self.mark_unanswered(now_ms)
            self.restarts.add(Restart(self.since_ms, now_ms))
        elif self._last_wait_closed_as("", "helped") and not self.is_waiting:
            self.queued_ms.append(now_ms)
            self._queue_after_answer(now_ms)
        else:
            self.mark_unanswered(now_ms)

    def hand_over(self, now_ms: int, to: str | None) -> None:
        self.reopen_by_agent(now_ms)
        last_answer = self.waits[-1].answer if self.waits else None
        self.chosen_assignee, self.is_taken, self.is_handover_closed = to, False, False
        self.queued_ms += [now_ms] if to is None else []
        if self.is_waiting:
            return
        if self.since_ms is None and last_answer and last_answer.author == BOT:
            self._queue_after_answer(now_ms)
        elif to is None or self.since_ms is not None:
            if self.since_ms is None and last_answer:
                self.restarts.add(Restart(now_ms, now_ms))
            self.start_wait(now_ms)

    def lose_assignee(self, now_ms: int, agent: str) -> None:
        """Queue the customer if the agent has not answered since a handover."""
        to, at_ms = self.handover or (None, 0)
        has_answered = any(m.author == to and m.sent_ms > at_ms for m in self.written("answer"))
        is_over = has_answered or self.is_handover_closed
        if to == agent and not (is_over or self.is_snoozed or self.is_waiting):
            self.start_wait(now_ms)

    def snooze(self, now_ms: int, until_ms: int | None) -> None:
        self.person_asked_ms = self.person_asked_ms if self.wants_person else 0
        default_ms = now_ms + DAY_MS if self.since_ms else math.inf
        self.snoozed_until_ms, self.woken_ms = until_ms or default_ms, None
        self.snoozed_ms = now_ms

    def send_letter(self, letter: Scheduled) -> None:
        """A snooze during the hold has needed its default time only for lack of an answer."""
        has_default = self.snoozed_until_ms == self.snoozed_ms + DAY_MS
        if has_default and self.since_ms is None and self.snoozed_ms > letter.written_ms:
            self.snoozed_until_ms = math.inf

    def unsnooze(self) -> None:
        self.snoozed_until_ms = None

    def rate(self, now_ms: int, kind: str, assignee: str | None) -> None:
        if self.is_rated and self.ratings:
            self.ratings[-1].kind = kind
            return
        answers = [m for m in self.written("answer") if m.sent_ms > self.topic_ms]
        authors = [answer.author for answer in answers]
        if not authors:  # the assignee counts if the conversation's last answer is theirs
            authors = [m.author for m in self.written("answer")[-1:] if m.author == assignee]
        people = [author for author in authors if author != BOT]
        self.ratings.append(Rating(kind, (people or authors or [""])[-1], now_ms))
        self.is_rated = True

    @property
    def may_expire(self) -> bool:
        """Whether retention may close the conversation: nothing is left, and nothing is owed."""
        is_pending = self.is_waiting or self.is_snoozed or self.scheduled or self.held
        return not (self.messages or is_pending)

    def _is_spared(self, message: Message) -> bool:
        """Whether a message belongs to the current wait, and was not imported."""
        since_ms = self.since_ms or self.woken_ms or math.inf
        is_new = max(message.sent_ms, message.written_ms) >= since_ms
        return is_new and message.sent_ms != self.imported_ms

    def forget_before(self, cutoff_ms: int) -> None:
        self.messages = [m for m in self.messages if m.sent_ms >= cutoff_ms or self._is_spared(m)]
        entries_ms = cutoff_ms  # a spared question keeps the entries of its wait
        if any(message.sent_ms < cutoff_ms for message in self.messages):
            entries_ms = min(cutoff_ms, self.since_ms or self.woken_ms)
        self.forward = self.forward if self.forwarded_ms >= cutoff_ms else ""
        self.is_blocked_as_spam &= self.spam_ms >= entries_ms
        if self.topic_ended_ms < entries_ms or not self.messages:
            self.topic_ended_ms = 0
        self.waits = [
            wait
            for wait in self.waits
            if wait.ended_ms >= cutoff_ms or (self.scheduled and wait.answer is None)
        ]
        self.ratings = [rating for rating in self.ratings if rating.at_ms >= entries_ms]
