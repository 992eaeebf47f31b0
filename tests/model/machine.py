"""A state machine that mixes everything that can happen to a case, and checks each step.

To add an event, give `driver.Driver` the call, give `record.Record` its meaning, and add a
method with `event` here that calls both. An event that the product refuses must leave the record
unchanged. ``ZMQCHAT_MODEL_SEED=2 scripts/test --all tests/model`` searches other examples.
"""

import collections
from collections.abc import Callable
from typing import Any, NamedTuple

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule

from tests.model import checks
from tests.model.checks import require
from tests.model.driver import ADMIN, Refused, View
from tests.model.record import BOT, DAY_MS, Message, Record, Scheduled
from tests.model.shop import AGENTS, RETENTION_DAYS, ShopModel
from tests.model.turn import TAKE_MS
from zmqchat.protocol.cases import ClosingReason
from zmqchat.store.db.clock import TOLERANCE_MS

OTHER = {"zoe": "yan", "yan": "zoe"}
TEAMS = {"sales": "anna", "billing": "ben"}  # with their first members
MINUTE_MS = 60_000
JUMP_MS = 8 * 60 * MINUTE_MS
SETTINGS = {
    **{f"team/{team}": {"name": team} for team in TEAMS},
    "routing": {"visibility": "teams", "ask_customer": True, "max_open": 1},
    "desk": {
        "auto_close.enabled": True,
        "auto_close.remind_after_s": 600,
        "auto_close.close_after_s": 600,
    },
    "retention": {"conversations_days": RETENTION_DAYS},
}
JOBS = ("delivery", "snooze", "assignment", "release", "closing")
TEXTS = {"question": "Where is my order?", "thanks": "Thank you!", "answer": "On its way."}

# Most events concern one conversation and one agent, so that they meet.
customers = st.sampled_from(["zoe"] * 7 + ["yan"])
either = st.sampled_from(list(OTHER))
people = st.sampled_from(["anna", "anna", ADMIN, ADMIN, "ben"])
agents = st.sampled_from(AGENTS)
teams = st.sampled_from(list(TEAMS))
delays_ms = st.sampled_from([MINUTE_MS, MINUTE_MS, 30 * MINUTE_MS, DAY_MS])
message_kinds = st.sampled_from(["question", "question", "thanks"])
seldom = st.sampled_from([False, False, False, True])


class NothingToDo(Exception):  # noqa: N818
    """An event has no message to act on."""


class Step(NamedTuple):
    """An event with its arguments."""

    name: str
    arguments: dict[str, Any]


class _Event(NamedTuple):
    steps: st.SearchStrategy[Step]
    weight: int
    when: Callable[[Record], object]


EVENTS: dict[str, _Event] = {}


def event(weight: int, *, when=lambda _: True, **arguments: st.SearchStrategy) -> Callable:
    """Declare a method as an event, which is drawn while ``when`` holds for a conversation.

    As separate rules, all events would be equally likely, and few examples would get far.
    """

    def declare(method: Callable) -> Callable:
        steps = st.builds(Step, st.just(method.__name__), st.fixed_dictionaries(arguments))
        EVENTS[method.__name__] = _Event(steps, weight, when)
        return method

    return declare


@st.composite
def next_steps(draw) -> Step | None:
    """Draw a step. Hypothesis pads many examples with the first choice, so that is a free one."""
    records = draw(st.runner()).records.values()
    possible = [name for name, event in EVENTS.items() if any(map(event.when, records))]
    names = [name for name in possible for _ in range(EVENTS[name].weight)]
    name = draw(st.sampled_from([None, *names]))
    return name and draw(EVENTS[name].steps)


class CaseMachine(ShopModel, RuleBasedStateMachine):
    """The events of a shop, and the checks that follow each one."""

    def __init__(self, url: str, accepted: collections.Counter[str] | None = None) -> None:
        RuleBasedStateMachine.__init__(self)
        ShopModel.__init__(self, url, accepted)
        self.present: set[str] = set()
        self.frozen: set[str] = set()
        self.teams = set(TEAMS)
        self._checked_ms = 0
        self.was_set_back = False
        self.has_prompt_timers = False  # otherwise many events fall between two runs of a job

    def teardown(self) -> None:
        self.product.close()

    @initialize(
        auto_assign=st.booleans(),
        has_prompt_timers=st.booleans(),
        is_imported=seldom,
        starts_done=seldom,
    )
    def open_shop(self, auto_assign, has_prompt_timers, is_imported=False, starts_done=False):
        self.product.configure(SETTINGS)
        self.set_automatic_assignment(enabled=auto_assign)
        for team, agent in TEAMS.items():
            self.product.set_member(team, agent, member=True)
            self.set_presence(by=agent, presence="here")
        for customer in self.records:
            self.product.now_ms += 1000
            if is_imported:
                self._import_question(customer)
            elif starts_done:
                self.product.add_customer(customer)
                self.bot_sends_notice(customer, can_read=auto_assign)
                self.records[customer].is_done = True
            else:
                self.customer_writes(customer=customer, kind="question")
        self.has_prompt_timers = has_prompt_timers

    @rule(step=next_steps())
    def happen(self, step: Step | None) -> None:
        """Let an event happen, a second after the last one. Disabled agents cannot sign in."""
        if step is None or self.staff.get(step.arguments.get("by")) == "disabled":
            return
        self.product.now_ms += 1000
        is_by_bot = step.arguments.get("by") == BOT
        if not (is_by_bot or step.name.startswith(("customer_", "bot_", "article_", "time_"))):
            for record in self.records.values():
                record.turn.may_be_persons = True
        try:
            getattr(self, step.name)(**step.arguments)
        except Refused, NothingToDo:
            return
        self.accepted[step.name] += 1
        if self.has_prompt_timers:
            self.run_job("snooze")

    # Imports.

    def _import_question(self, customer: str) -> None:
        record, asked_ms = self.records[customer], self.now_ms - 30 * MINUTE_MS
        record.imported_ms = asked_ms
        record.messages.append(Message(1, "question", customer, asked_ms, asked_ms))
        record.ask(asked_ms)
        self.product.import_question(customer, TEXTS["question"], asked_ms)

    @event(5, when=lambda record: record.imported_ms, customer=customers)
    def import_again(self, customer):
        before, asked_ms = self.product.views(), self.records[customer].imported_ms
        self.product.import_question(customer, TEXTS["question"], asked_ms)
        require(self.product.views() == before, "a repeated import changed a case", before)

    # Customers.

    @event(8, customer=customers, kind=message_kinds, by_mail=seldom)
    def customer_writes(self, customer, kind, by_mail=False):
        if by_mail:
            seq = self.product.receive_mail(customer, TEXTS[kind])
        else:
            seq = self.product.send(customer, customer, TEXTS[kind], team="sales")
        record = self.records[customer]
        record.messages.append(Message(seq, kind, customer, self.now_ms, self.now_ms))
        # Whether a thank-you needs attention is the product's choice.
        view = self.product.views()[customer]
        if kind == "question" or view.is_waiting:
            record.ask(self.now_ms)
        elif view.is_done and not record.is_done:
            is_owed = record.is_waiting or record.is_snoozed or record.scheduled
            authors = [answer.author for answer in record.standing("answer")]
            is_solved = authors[-1:] == [BOT] and not (is_owed or record.turn.is_persons)
            require(is_solved, "thanks closed a topic that no bot has solved", record)
            record.close(self.now_ms, None)

    @event(2, customer=customers)
    def customer_asks_for_person(self, customer):
        seq, record = self.product.ask_for_person(customer), self.records[customer]
        record.messages.append(Message(seq, "question", customer, self.now_ms, self.now_ms))
        record.ask(self.now_ms)
        record.person_asked_ms = self.now_ms
        record.turn.give_to_person()

    @event(3, customer=customers)
    def page_freezes_or_closes(self, customer):
        self.product.set_frozen(customer, is_frozen=customer not in self.frozen)
        self.frozen ^= {customer}

    @event(1, customer=customers)
    def visitor_signs_in(self, customer):
        self.product.report_sign_in(customer)

    @event(1, customer=customers)
    def article_is_offered(self, customer):
        self.product.offer_article(customer)

    @event(4, when=lambda record: record.is_waiting, customer=customers, misses_question=seldom)
    def article_helps(self, customer, misses_question=False):
        """In doubt, the product may keep the customer waiting."""
        self.product.report_help(customer, fits=not misses_question)
        record, view = self.records[customer], self.product.views()[customer]
        if record.is_waiting and not view.is_waiting:
            is_queued = any(ms >= record.since_ms for ms in record.queued_ms)
            is_owed = misses_question or is_queued or record.wants_person or record.scheduled
            require(not is_owed, "an article replaced a person", record)
            record.solve_by_article(self.now_ms, closes=view.is_done)

    @event(4, customer=customers, kind=message_kinds | st.none(), age=st.integers(0, 1))
    def customer_edits(self, customer, kind, age):
        """Change a message to a question or to thanks, or withdraw it."""
        record = self.records[customer]
        message = self._pick([m for m in record.messages if m.author == customer], age)
        text = f"And order {self.now_ms}?" if kind == "question" else TEXTS.get(kind)
        self.product.edit(customer, customer, message.seq, text)
        record.edited_ms = self.now_ms
        message.kind, message.is_withdrawn = kind or message.kind, kind is None
        if kind == "question":
            message.written_ms = self.now_ms
            record.ask(self.now_ms, message)

    @event(
        6,
        when=lambda record: record.is_done,
        customer=customers,
        kind=st.sampled_from(["good", "bad"]),
    )
    def customer_rates(self, customer, kind):
        self.product.rate(customer, kind)
        self.records[customer].rate(self.now_ms, kind, self.product.views()[customer].assignee)

    @event(
        6,
        when=lambda record: record.is_done and record.standing("answer"),
        customer=customers,
        kind=st.sampled_from(["good", "bad"]),
        age=st.integers(0, 1),
    )
    def customer_rates_by_mail(self, customer, kind, age):
        record = self.records[customer]
        self.product.rate(customer, kind, self._pick(record.standing("answer"), age).seq)
        require(
            not age or len(record.standing("answer")) == 1, "an old e-mail rated a later answer"
        )
        record.rate(self.now_ms, kind, self.product.views()[customer].assignee)

    # Answers.

    @event(8, by=people | st.just(BOT), customer=customers, is_mailed=st.booleans())
    def answer(self, by, customer, is_mailed=False):
        if customer in self.frozen:
            seq, has_mail = self.product.send_with_mail(by, customer, TEXTS["answer"])
            is_sent = has_mail or self.product.took_channel(customer, seq)
            require(is_sent, "a frozen page holds back an e-mail", seq)
        else:
            seq = self.product.send(by, customer, TEXTS["answer"])
        if is_mailed:
            self.product.confirm_delivery(customer, [seq])
        answer = Message(seq, "answer", by, self.now_ms, self.now_ms, is_mailed=is_mailed)
        self._note_message(customer, answer)

    def _note_message(self, customer: str, answer: Message, *, quotes_older: bool = False) -> None:
        record, by_bot = self.records[customer], answer.author == BOT
        if self.product.is_interim(customer, answer.seq):
            has_cause = by_bot and (record.turn.may_be_persons or quotes_older)
            require(has_cause, "an answer does not count", answer)
            answer.is_withdrawn = True  # it never stands
            record.messages.append(answer)
        else:
            require(not (by_bot and record.turn.is_persons), "a bot replaced a person", answer)
            require(not (quotes_older and record.is_waiting), "a quote ended a newer wait", answer)
            self.note_answer(customer, answer)

    # A careless bot, which does anything at any time. It dies by doing nothing more.

    @event(6, when=lambda record: record.is_waiting, customer=customers)
    def bot_takes(self, customer):
        record, before = self.records[customer], self.product.views()
        self.product.act(BOT, customer, "Take")
        require(not record.turn.is_persons, "a bot took a person's topic", record.turn)
        require(self.product.views() == before, "a bot's take changed a case", before)
        record.turn.allow_bot(self.now_ms + TAKE_MS)

    @event(4, ms=st.sampled_from([2000, 28_000, 28_000, 100_000]))
    def bot_thinks(self, ms):
        self.time_passes(ms, JOBS)

    @event(
        8,
        customer=customers,
        missed=st.integers(0, 2),
        has_seq=st.booleans(),
        quotes=st.booleans(),
        twice=seldom,
    )
    def bot_answers(self, customer, missed=0, has_seq=False, quotes=False, twice=False):
        """It has not seen the last ``missed`` messages."""
        record = self.records[customer]
        seen = self._pick(record.messages, missed).seq
        is_late = any(one.author == customer and one.seq > seen for one in record.messages)
        guards = {"seq": seen if has_seq else None, "quoted": seen if quotes else None}
        try:
            seq = self.product.send_as_bot(customer, **guards)
        except Refused as refused:
            has_cause = has_seq and (is_late or record.turn.may_be_persons)
            require(has_cause or record.is_blocked, "a bot was refused for no reason", refused)
            raise
        is_unwanted = is_late or record.turn.is_persons
        require(not (has_seq and is_unwanted), "`seq` let an answer through", seen)
        answer = Message(seq, "answer", BOT, self.now_ms, self.now_ms)
        self._note_message(customer, answer, quotes_older=quotes and is_late)
        if twice:
            try:
                repeated = self.product.send_as_bot(customer, **guards)
            except Refused:
                repeated = None
            require(repeated == seq, "a repeated answer failed, or was stored", answer)

    @event(2, customer=customers, is_guarded=st.booleans())
    def bot_hands_over(self, customer, is_guarded=False):
        record = self.records[customer]
        self.product.act(BOT, customer, "MarkUnanswered", is_guarded=is_guarded)
        is_needless = record.turn.is_persons or record.is_done
        require(not (is_guarded and is_needless), "`seq` let a handover through", record.turn)
        self._note_unanswered(record)

    @event(4, customer=customers, action=st.sampled_from(["Close", "Close", "Snooze", "Block"]))
    def bot_puts_aside(self, customer, action):
        record = self.records[customer]
        if action == "Block" and record.is_blocked:
            raise NothingToDo
        self.product.act(BOT, customer, action)
        is_hidden = record.is_waiting or record.is_snoozed or action == "Snooze"
        require(not (record.turn.is_persons and is_hidden), "a bot replaced a person", action)
        if action == "Snooze":
            record.snooze(self.now_ms, None)
        else:
            (record.close if action == "Close" else record.block)(self.now_ms, BOT)

    # Notices, and what becomes of answers.

    @event(
        3,
        customer=customers,
        is_scheduled=seldom,
        fails=seldom,
        withdraw=seldom,
        can_read=st.booleans(),
    )
    def bot_sends_notice(
        self, customer, is_scheduled=False, fails=False, withdraw=False, can_read=True
    ):
        seq = self.product.send_notice(customer, is_scheduled=is_scheduled, can_read=can_read)
        notice = Message(seq, "answer", BOT, self.now_ms, self.now_ms)
        notice.is_withdrawn = True  # it never stands
        self.records[customer].messages.append(notice)
        if fails:
            self.product.fail_delivery(customer, seq)
        elif withdraw:
            self.product.edit(BOT, customer, seq, None)

    @event(
        6,
        when=lambda record: record.standing("answer"),
        customer=customers,
        withdraw=st.sampled_from([True, True, False]),
        age=st.integers(0, 1),
    )
    def change_answer(self, customer, withdraw, age):
        record = self.records[customer]
        answer = self._pick(record.standing("answer"), age)
        self.product.edit(answer.author, customer, answer.seq, None if withdraw else "Tomorrow.")
        if withdraw:
            record.withdraw_answer(answer)

    @event(
        4, when=lambda record: record.standing("answer"), customer=customers, age=st.integers(0, 1)
    )
    def answer_fails(self, customer, age):
        record = self.records[customer]
        answer = self._pick([m for m in record.standing("answer") if m.author != BOT], age)
        self.product.fail_delivery(customer, answer.seq)
        record.fail_answer(self.now_ms, answer)

    @event(2, when=lambda record: record.standing("answer"), customer=customers)
    def answer_is_unconfirmed(self, customer):
        record = self.records[customer]
        answer = self._pick([m for m in record.standing("answer") if m.author != BOT], 0)
        if answer.is_mailed:  # a confirmation is final
            raise NothingToDo
        self.product.lose_confirmation(customer, answer.seq)
        record.fail_answer(self.now_ms, answer)
        answer.is_unconfirmed = True

    @event(8, when=Record.unconfirmed_answers, customer=customers)
    def answer_has_arrived(self, customer):
        answer = self._pick(self.records[customer].unconfirmed_answers())
        self.product.confirm_arrival(customer, answer.seq)
        self._note_resent(customer, [answer])

    @event(4, when=Record.queued_answers, customer=customers)
    def withdraw_queued_answer(self, customer):
        """This must work at any age, and although the channel cannot change an answer."""
        record = self.records[customer]
        answer = self._pick(record.queued_answers())
        try:
            self.product.edit(answer.author, customer, answer.seq, None)
        except Refused as refused:
            require(refused.code != "not_editable", "a queued answer cannot be withdrawn", answer)
            raise
        record.withdraw_answer(answer)

    @event(2, when=lambda record: record.standing("answer"), customer=customers)
    def edit_does_not_arrive(self, customer):
        self.product.fail_change(customer)
        record = self.records[customer]
        if not record.is_blocked:
            record.mark_unanswered(self.now_ms)
            # A scheduled answer leaves this wait running from thanks that its author did not see.
            written_ms = min((one.written_ms for one in record.scheduled), default=self.now_ms)
            for one in record.messages:
                if one.author == customer and one.sent_ms > written_ms:
                    record.asked_ms.setdefault(one.sent_ms, one.sent_ms)

    @event(4, when=Record.mailed_answers, customer=customers, age=st.integers(0, 1))
    def answer_bounces(self, customer, age):
        record = self.records[customer]
        answer = self._pick(record.mailed_answers(), age)
        self.product.bounce(customer, answer.seq)
        record.fail_answer(self.now_ms, answer)

    @event(12, when=Record.failed_answers, customer=customers, fails_again=seldom)
    def retry_answers(self, customer, fails_again):
        """Whether the wait ends after other events is the product's choice, within limits."""
        record = self.records[customer]
        answers = record.failed_answers()
        first = self._pick(answers, len(answers))
        self.product.resend(customer, [answer.seq for answer in answers])
        if fails_again:
            self.product.fail_delivery(customer, *(answer.seq for answer in answers))
            for answer in answers:
                answer.has_failed = answer.is_unconfirmed = False
            for answer in reversed(answers):
                record.fail_answer(self.now_ms, answer)
            return
        self.product.confirm_delivery(customer, [answer.seq for answer in answers])
        self.product.bounce(customer, first.seq, is_outdated=True)
        self._note_resent(customer, answers)

    def _note_resent(self, customer: str, answers: list[Message]) -> None:
        record, first = self.records[customer], answers[0]
        ends_wait = record.is_waiting and not self.product.views()[customer].is_waiting
        failed_ms = record.undelivered_ms or 0
        is_needed = any(ms > failed_ms for ms in (*record.asked_ms, *record.queued_ms))
        require(not (ends_wait and is_needed), "a retry ended another wait", first)
        is_last = all(m.sent_ms < first.written_ms for m in record.messages if m.author == customer)
        is_all = answers == record.failed_answers()
        if self.now_ms - failed_ms < 2000 and is_last and is_all and not record.edited_ms:
            require(ends_wait, "a customer waits for an answer that was sent", first)
        record.resend_answers(answers, ends_wait=ends_wait)

    @event(5, by=people, customer=customers, delay_ms=delays_ms, at_desk=st.booleans())
    def schedule_answer(self, by, customer, delay_ms, at_desk=False):
        due_ms = self.now_ms + delay_ms
        answer = Scheduled(by, f"Answer {self.now_ms}.", self.now_ms, due_ms, at_desk)
        self.product.send(by, customer, answer.text, due_ms=due_ms, hold_if_answered=at_desk)
        self.records[customer].scheduled.append(answer)

    @event(5, by=people, customer=customers)
    def write_letter(self, by, customer):
        if self.staff[by] != "agent" or not self.product.may_read(by, customer):
            raise NothingToDo
        text, due_ms = f"Letter {self.now_ms}.", self.now_ms + MINUTE_MS
        self.product.hold_letter(by, customer, text, due_ms)
        letter = Scheduled(by, text, self.now_ms, due_ms, is_letter=True)
        self.records[customer].scheduled.append(letter)

    @event(5, by=people, customer=customers, done=st.booleans(), is_stale=seldom)
    def send_draft(self, by, customer, done, is_stale=False):
        if self.staff[by] != "agent" or not self.product.may_read(by, customer):
            raise NothingToDo
        record = self.records[customer]
        seen = self._last_seq(customer) - is_stale
        due_ms = self.now_ms + MINUTE_MS
        letter = Scheduled(by, f"Letter {self.now_ms}.", self.now_ms, due_ms, is_letter=True)
        try:
            self.product.send_draft(by, customer, letter.text, due_ms, seq=seen, done=done)
        except Refused as refused:
            require(is_stale or refused.code != "unseen", "a warning has no cause", refused)
            raise
        messages = (*record.standing("question"), *record.standing("answer"))
        unseen = [one for one in messages if one.seq > seen and one.author not in (by, BOT)]
        require(not unseen, "an answer passed an unseen message", unseen)
        record.scheduled.append(letter)
        if done and not record.is_done:
            record.close(self.now_ms, by)

    @event(6, when=lambda record: any(s.is_letter for s in record.scheduled), customer=customers)
    def undo_letter(self, customer):
        record = self.records[customer]
        letters = [one for one in record.scheduled if one.is_letter]
        letter = self._pick([one for one in letters if self.staff[one.author] == "agent"])
        self.product.undo_letter(letter.author, letter.written_ms)
        self._note_cancelled(record, letter)
        record.scheduled.remove(letter)

    @event(2, when=lambda record: record.scheduled, customer=customers, is_slow=st.booleans())
    def database_is_restored(self, customer, is_slow):
        if not self.records[customer].scheduled:
            raise NothingToDo
        self.restore(outage_ms=2 * MINUTE_MS if is_slow else 0)

    @event(12, when=lambda record: record.held, customer=customers, send=st.booleans())
    def decide_held_answer(self, customer, send):
        record = self.records[customer]
        answer = self._pick([one for one in record.held if self.staff[one.author] == "agent"])
        if send:
            seq = self.product.release(answer.author, answer.written_ms)
            sent = Message(seq, "answer", answer.author, self.now_ms, self.now_ms)
            self.note_answer(customer, sent)
        else:
            self.product.cancel(answer.author, answer.written_ms)
        record.held.remove(answer)

    @event(2, when=lambda record: record.scheduled, customer=customers, send_now=st.booleans())
    def unschedule_answer(self, customer, send_now):
        record = self.records[customer]
        answer = self._pick([s for s in record.scheduled if self.staff[s.author] == "agent"])
        if send_now:
            seq = self.product.release(answer.author, answer.written_ms)
            sent = Message(seq, "answer", answer.author, self.now_ms, self.now_ms)
            sent.scheduled_ms = answer.written_ms
            self.note_answer(customer, sent)
            if answer.is_letter:
                record.send_letter(answer)
        else:
            self.product.cancel(answer.author, answer.written_ms)
            self._note_cancelled(record, answer)
        record.scheduled.remove(answer)

    def _note_cancelled(self, record: Record, answer: Scheduled) -> None:
        record.drop_scheduled(self.now_ms, answer, is_cancelled=True)
        if answer.is_letter and answer.is_closed_by_author and record.is_done:
            record.reopen_by_agent(self.now_ms)
            record.is_handover_closed = False

    @event(2, by=agents, customer=customers)
    def type(self, by, customer):
        """Type in a conversation of one's own, just when the timers run."""
        if by in self.present and self.product.views()[customer].assignee == by:
            self.advance(11 * MINUTE_MS)
            self.product.type(by, customer)
            self.records[customer].typing = by, self.now_ms
            self.time_passes(ms=1000, jobs=JOBS)

    # Actions. With ``is_stale``, the agent's page doesn't show the newest message yet.

    @event(6, by=people, customer=customers, as_thanks=seldom, is_stale=seldom, needs_none=seldom)
    def close(self, by, customer, as_thanks, is_stale, needs_none=False):
        record, seen = self.records[customer], self._last_seq(customer) - is_stale
        self.product.act(
            by, customer, "Close", seq=seen, is_thanks=as_thanks, needs_no_answer=needs_none
        )
        self._check_was_read(record, seen)
        record.close(self.now_ms, by, as_thanks=as_thanks, needs_none=needs_none)

    @event(4, by=people, customer=customers, delay_ms=delays_ms | st.none(), is_stale=seldom)
    def snooze(self, by, customer, delay_ms, is_stale):
        record, seen = self.records[customer], self._last_seq(customer) - is_stale
        until_ms = delay_ms and self.now_ms + delay_ms
        self.product.act(by, customer, "Snooze", until=until_ms, seq=seen)
        self._check_was_read(record, seen)
        record.snooze(self.now_ms, until_ms)
        record.turn.give_to_person()

    @event(3, by=people, customer=customers, act=st.sampled_from(["done", "snooze", "block"]))
    def act_without_seq(self, by, customer, act):
        """It may be refused, unless the conversation is answered."""
        record = self.records[customer]
        try:
            self.product.act_without_seq(by, customer, act, spam=act == "block")
        except Refused as refused:
            is_open = record.is_waiting or record.is_snoozed
            require(is_open or refused.code != "unread", "an answered case is unread", record)
            raise
        self._check_was_read(record, 0)
        if act == "done":
            record.close(self.now_ms, by)
        elif act == "snooze":
            record.snooze(self.now_ms, None)
            record.turn.give_to_person()
        else:
            record.block_spam(self.now_ms, by)

    @event(2, when=lambda record: record.is_snoozed, by=people, customer=customers)
    def unsnooze(self, by, customer):
        self.product.act(by, customer, "Unsnooze")
        self.records[customer].unsnooze()

    @event(3, by=people, customer=customers, action=st.sampled_from(["Reopen", "Take", "GiveBack"]))
    def reopen_or_take(self, by, customer, action):
        other_since = self.product.waiting_since(OTHER[customer])
        had_snooze = self.product.case(customer).reminder is not None
        self.product.act(by, customer, action)
        if other_since != self.product.waiting_since(OTHER[customer]):
            self._release_target(self.records[OTHER[customer]])
        record = self.records[customer]
        if action == "UndoSpam" and record.is_blocked_as_spam:
            record.unblock(self.now_ms)
        if record.is_done or action == "Take":
            record.turn.give_to_person()
        if action in ("Reopen", "UndoSpam") and not had_snooze:
            record.undo_closing()
        record.reopen_by_agent(self.now_ms)
        record.is_handover_closed = False
        if action in ("Take", "GiveBack"):
            record.chosen_assignee = by if action == "Take" and by in self.present else None
            record.is_taken, record.handover = True, None
        self._accept_end_of_snooze(customer)

    @event(3, by=people, customer=customers, to=agents | st.none(), team=teams | st.none())
    def hand_over(self, by, customer, to, team):
        self.product.act(by, customer, "Give", to=to, team=team if team in self.teams else None)
        record = self.records[customer]
        record.hand_over(self.now_ms, to)
        record.turn.give_to_person()
        record.handover = None if to in (None, by) else (to, self.now_ms)
        if to == by:  # the same as taking it
            record.chosen_assignee, record.is_taken = (by if by in self.present else None), True
        self._accept_end_of_snooze(customer)

    @event(
        2,
        by=people,
        customer=customers,
        action=st.sampled_from(["MarkUnanswered", "MarkUrgent", "MarkNotUrgent"]),
    )
    def mark(self, by, customer, action):
        self.product.act(by, customer, action)
        if action == "MarkUrgent":
            self.records[customer].mark_urgent(self.now_ms)
        elif action == "MarkUnanswered":
            self._note_unanswered(self.records[customer])

    def _note_unanswered(self, record: Record) -> None:
        record.demanded_ms.append(self.now_ms)
        record.mark_unanswered(self.now_ms)
        record.turn.give_to_person()

    @event(1, by=people, customer=customers)
    def toggle_block(self, by, customer):
        record = self.records[customer]
        self.product.act(by, customer, "Unblock" if record.is_blocked else "Block")
        if record.is_blocked:
            record.unblock(self.now_ms)
        else:
            record.block(self.now_ms, by)

    @event(1, by=people, customer=customers, is_stale=seldom)
    def block_spam(self, by, customer, is_stale=False):
        record, seen = self.records[customer], self._last_seq(customer) - is_stale
        self.product.act(by, customer, "BlockSpam", seq=seen)
        self._check_was_read(record, seen)
        record.block_spam(self.now_ms, by)

    @event(6, when=lambda record: record.is_blocked, by=people, customer=customers)
    def undo_spam(self, by, customer):
        self.reopen_or_take(by, customer, "UndoSpam")

    @event(4, age=st.integers(0, 3), is_late=seldom)
    def repeat_action(self, age, is_late):
        if age >= len(self.product.actions):
            raise NothingToDo
        customer, action = self.product.actions[-1 - age]
        if self.now_ms - action.seen_version > DAY_MS:  # retention may have deleted its entry
            raise NothingToDo
        if is_late and self.was_set_back:  # a version from the future is newer than any entry
            raise NothingToDo
        before = self.product.case(customer)
        try:
            self.product.repeat(customer, action, is_late=is_late)
        except Refused as refused:
            require(is_late or refused.code == "not_found", "a repeat was refused", refused)
        require(self.product.case(customer) == before, "a repeat changed a case", before)

    @event(1, by=people, customer=customers)
    def note(self, by, customer):
        self.product.note(by, customer)

    @event(1, assignee=agents | st.none())
    def share_out(self, assignee):
        before = self.product.views()
        self.product.distribute(assignee)
        self._record_handovers(before)

    @event(3, customer=customers, to=agents)
    def hand_over_all(self, customer, to):
        """Hand over all the work of a customer's assignee."""
        before = self.product.views()
        assignee = before[customer].assignee
        if assignee in (None, to) or self.staff[to] != "agent":
            raise NothingToDo
        self.product.hand_over_all(assignee, to)
        after = self.product.views()
        for name in self.records:
            view = before[name]
            if view.is_done:  # a duplicate follows its target's team and assignee
                require(after[name].is_done, "a handover reopened a case", view)
                continue
            expected = view._replace(assignee=to) if view.assignee == assignee else view
            require(after[name] == expected, "wrong handover", view, after[name])
        self._record_handovers(before)

    def _record_handovers(self, before) -> None:
        for customer, view in self.product.views().items():
            is_moved = view.assignee != before[customer].assignee and not view.is_done
            if is_moved and customer in self.records:
                record = self.records[customer]
                record.chosen_assignee, record.is_taken = view.assignee, False
                record.handover, record.is_handover_closed = (view.assignee, self.now_ms), False

    @event(1, by=people, customer=customers)
    def close_as_spam(self, by, customer):
        self.product.act(by, customer, "Close", reason=ClosingReason.SPAM)
        self.records[customer].was_closed_as_spam = True
        self.records[customer].close(self.now_ms, by, needs_none=True)

    # Matters that move to the other conversation.

    @event(
        4,
        when=lambda record: not record.imported_ms,
        by=people,
        customer=either,
        is_stale=seldom,
        undo=seldom,
    )
    def close_as_duplicate(self, by, customer, is_stale=False, undo=False):
        record, target = self.records[customer], self.records[OTHER[customer]]
        seen = self._last_seq(customer) - is_stale
        self.product.close_duplicate(by, customer, OTHER[customer], seen)
        self._check_was_read(record, seen)
        require(not target.is_done, "a question moved to a closed conversation")
        if record.owed_ms:
            target.before_duplicate = self.now_ms, target.since_ms
            target.queued_ms.append(self.now_ms)
            target.demanded_ms.append(self.now_ms)
            target.inherit_wait(record.owed_ms, record)
        record.close(self.now_ms, by, needs_none=True)
        if undo:
            self.product.now_ms += 1000
            self.reopen_or_take(by, customer, "Reopen")

    def _release_target(self, target: Record) -> None:
        """In doubt, the product may keep the target of a reopened duplicate waiting."""
        added_ms, target.since_ms = target.before_duplicate
        is_needed = any(ms > added_ms for ms in (*target.asked_ms, *target.queued_ms))
        require(not is_needed, "reopening a duplicate ended another wait", target)

    @event(1, customer=customers)
    def colleague_replies_separately(self, customer):
        self.customer_writes(OTHER[customer], "question", by_mail=True)
        before = self.product.views()
        self.product.reply_separately(customer, OTHER[customer])
        require(self.product.views() == before, "a pointer changed a case", before)

    @event(2, customer=customers)
    def chat_continues_by_mail(self, customer):
        record = self.records[customer]
        self.customer_writes(OTHER[customer], "question", by_mail=True)
        self.product.continue_chat(customer, OTHER[customer])
        if self.product.views()[customer].is_done and not record.is_done:
            require(not (record.owed_ms or record.woken_ms), "an e-mail closed a waiting chat")
            record.close(self.now_ms, None, needs_none=True)

    @event(2, when=lambda record: not record.imported_ms, customer=customers)
    def answer_somebody_else(self, customer):
        """The other conversation stands in for a new one, if nothing has happened in it."""
        record, new = self.records[customer], self.records[name := OTHER[customer]]
        if self.product.notes(name) or self._last_seq(name) > 1:
            raise NothingToDo
        self.product.redirect(ADMIN, customer, name, self._last_seq(customer))
        new.inherit_wait(record.since_ms or self.now_ms, record)
        if not record.is_done:
            record.close(self.now_ms, ADMIN, needs_none=True)

    @event(2, customer=customers)
    def forward(self, customer):
        """A forward answers nothing."""
        record = self.records[customer]
        record.forward, record.forwarded_ms = self.product.forward(ADMIN, customer), self.now_ms

    @event(4, when=lambda record: record.forward, customer=customers)
    def forward_is_answered(self, customer):
        record = self.records[customer]
        if not record.forward:
            raise NothingToDo
        self.product.answer_forward(record.forward)
        if record.is_snoozed:
            record.snoozed_until_ms, record.woken_ms = None, self.now_ms

    # Accounts, teams and settings.

    @event(2, agent=agents, state=st.sampled_from(["disabled", "auditor", "agent", "agent"]))
    def change_account(self, agent, state):
        if state == "disabled":
            self.set_presence(by=agent, presence="gone")
        self.product.set_account(agent, state)
        self.staff[agent] = state
        for record in self.records.values():
            if state != "agent" and record.chosen_assignee == agent:
                record.chosen_assignee = None

    @event(2, by=agents, presence=st.sampled_from(["gone", "away", "here", "here"]))
    def set_presence(self, by, presence):
        self.product.set_presence(by, presence)
        self.present = self.present | {by} if presence == "here" else self.present - {by}
        for record in self.records.values():
            record.typing = None
            if presence != "here" and record.is_taken and record.chosen_assignee == by:
                record.chosen_assignee = None

    @event(1, team=teams, agent=agents, change=st.sampled_from(["leave", "join", "delete"]))
    def change_team(self, team, agent, change):
        if change == "delete":
            self.product.delete_team(team)
            self.teams.discard(team)
        elif team in self.teams:
            self.product.set_member(team, agent, member=change == "join")

    @event(1, enabled=st.booleans())
    def set_automatic_assignment(self, enabled):
        self.product.configure({"routing": {"auto_assign": enabled}})

    # Time.

    @event(
        10,
        ms=st.sampled_from([minutes * MINUTE_MS for minutes in (3, 3, 11, 11, 11, 40, 1500, 3000)]),
        jobs=st.permutations(JOBS),
    )
    def time_passes(self, ms, jobs):
        self.advance(ms)
        for job in (*jobs, "retention"):
            self.run_job(job)

    @event(1)
    def clock_jumps_ahead(self):
        """It stays there, and the jobs have not run yet."""
        self.advance(JUMP_MS)

    @event(1, customer=either, is_answered=st.booleans())
    def clock_is_set_back(self, customer, is_answered):
        """It was fast for a message or two. All later messages have the time of the last one."""
        self.was_set_back, self.product.fast_ms = True, JUMP_MS
        try:
            self.customer_writes(customer, "question")
            if is_answered:
                self.product.now_ms += 1000
                self.answer(ADMIN, customer)
        finally:
            self.product.correct_clock()

    # Checks after each step.

    @invariant()
    def nobody_is_forgotten(self):
        if self._checked_ms == self.now_ms:
            return
        self._checked_ms = self.now_ms
        views = self.product.views()
        for customer, record in self.records.items():
            checks.check_not_forgotten(record, views[customer])
            is_blocked = self.product.is_shown_as_blocked(customer)
            require(is_blocked in (None, record.is_blocked), "wrong block", record)
            if self.was_set_back:
                self._check_after_set_back(customer, views[customer])
            else:
                checks.check_state(record, views[customer])
                checks.check_turn(record, self.product.turn(customer), self.now_ms)
        if self.was_set_back:
            require(min(self.product.wait_durations(), default=0) >= 0, "a wait is negative")
            return
        if self.product.has_work("snooze"):
            return  # the statistics follow with this job, within a second
        report = self.product.statistics()
        junk = self._accept_junk()
        total = checks.count(self.records, views, junk, self.now_ms, None)
        checks.check_statistics(report, total, None)
        for agent in (*self.staff, BOT, ""):
            expected = checks.count(self.records, views, junk, self.now_ms, agent)
            checks.check_agent_row(report, expected, agent)

    def _accept_junk(self) -> set[tuple[str, int]]:
        """The model does not know where a spam topic ends; test_junk.py checks that."""
        has_spam = any(record.was_closed_as_spam for record in self.records.values())
        return self.product.junk_times() if has_spam else set()

    def _check_after_set_back(self, customer: str, view: View) -> None:
        """In doubt, the product may queue a customer. The figures are then inexact."""
        record = self.records[customer]
        if view.is_waiting:
            since_ms = self.product.waiting_since(customer)
            require(since_ms <= self.now_ms + TOLERANCE_MS, "a wait is in the future", since_ms)
            if not record.is_waiting:
                record.start_wait(since_ms)

    @event(1, agent=people)
    def filter_statistics(self, agent):
        if self.was_set_back:
            raise NothingToDo
        self.run_job("snooze")
        views, junk = self.product.views(), self._accept_junk()
        expected = checks.count(self.records, views, junk, self.now_ms, agent)
        checks.check_statistics(self.product.statistics(agent), expected, agent)

    def _check_was_read(self, record: Record, seen_seq: int) -> None:
        unread = [question for question in record.open_questions() if question.seq > seen_seq]
        require(not unread or record.since_ms is None, "put aside unread", unread)

    def _accept_end_of_snooze(self, customer: str) -> None:
        """Note if an action has ended a snooze: people may undo each other's decisions."""
        if not self.product.views()[customer].is_snoozed and self.records[customer].is_snoozed:
            self.records[customer].unsnooze()

    def _last_seq(self, customer: str) -> int:
        return self.product.views()[customer].last_seq

    @staticmethod
    def _pick(candidates: list, age: int = 0):
        """Return the last candidate, or an earlier one."""
        if not candidates:
            raise NothingToDo
        return candidates[max(0, len(candidates) - 1 - age)]
