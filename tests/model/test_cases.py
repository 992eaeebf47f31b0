"""Runs the model: at random, and through stories in which customers were once forgotten."""

import collections
import contextlib
import itertools
import os
from unittest import mock

import hypothesis
import pytest
from hypothesis.internal.conjecture.providers import HypothesisProvider
from hypothesis.stateful import run_state_machine_as_test

from tests.model.checks import Violation
from tests.model.driver import Driver
from tests.model.machine import EVENTS, JOBS, MINUTE_MS, CaseMachine, Step
from tests.store.stores import ReusedMysql
from tests.support.template_database import copy_template

SEED = int(os.environ.get("ZMQCHAT_MODEL_SEED", "1"))
STEPS = 40


@pytest.fixture
def new_sqlite(tmp_path):
    """Return a function that replaces the last database with an empty one."""
    numbers = itertools.count()

    def create() -> str:
        for file in tmp_path.iterdir():
            file.unlink()
        copy_template(path := tmp_path / f"{next(numbers)}.db")
        return f"sqlite:///{path}"

    return create


def search(new_database, examples: int) -> set[str]:
    """Run random examples, and return the events and jobs that never took place."""
    accepted: collections.Counter[str] = collections.Counter()
    settings = hypothesis.settings(
        max_examples=examples, stateful_step_count=STEPS, database=None, derandomize=False
    )
    machines = hypothesis.seed(SEED)(lambda: CaseMachine(new_database(), accepted))
    # Despite the seed, Hypothesis draws constants from whichever modules other tests have imported.
    with mock.patch.object(HypothesisProvider, "_maybe_draw_constant", return_value=None):
        run_state_machine_as_test(machines, settings=settings)
    return {*EVENTS, *JOBS, "retention"} - set(+accepted)


@pytest.mark.long
def test_no_customer_is_forgotten(new_sqlite):
    assert len(search(new_sqlite, 10)) < len(EVENTS) / 2


@pytest.mark.large
@pytest.mark.timeout(3 * 3600)  # half an hour of CPU, and five workers may share two cores
def test_no_customer_is_forgotten_in_a_long_search(new_sqlite):
    assert search(new_sqlite, 400) == set()


@pytest.mark.large
@pytest.mark.timeout(3600)
def test_no_customer_is_forgotten_on_a_database_server(server):
    databases = ReusedMysql(server)
    assert len(search(lambda: databases.emptied().url, 60)) < len(EVENTS) / 2


def step(name: str, **arguments) -> Step:
    return Step(name, {"customer": "zoe", **arguments})


ANSWER = step("answer", by="anna")
FAIL = step("answer_fails", age=0)
MAIL = step("customer_writes", kind="question", by_mail=True)
REPLY = step("answer", by="anna", is_mailed=True)
BOUNCE = step("answer_bounces", age=0)
RETRY = step("retry_answers", fails_again=False)
THANKS = step("customer_writes", kind="thanks")
WITHDRAW = step("change_answer", withdraw=True, age=0)
SCHEDULE = step("schedule_answer", by="anna", delay_ms=MINUTE_MS)
AT_DESK = step("schedule_answer", by="anna", delay_ms=MINUTE_MS, at_desk=True)
LETTER = step("write_letter", by="anna")
UNDO = step("unschedule_answer", send_now=False)
SEND_AND_DONE = step("send_draft", by="anna", done=True)
UNDO_SEND = step("undo_letter")
RESTORE = step("database_is_restored", is_slow=False)
UNTIL_REPLY = step("snooze", by="anna", delay_ms=None, is_stale=False)
COLLEAGUE = step("answer", by="root")
CLOSE = step("close", by="anna", as_thanks=False, is_stale=False)
SNOOZE = step("snooze", by="anna", delay_ms=MINUTE_MS, is_stale=False)
RATE = step("customer_rates", kind="good")
LATER = Step("time_passes", {"ms": 11 * MINUTE_MS, "jobs": JOBS})
EXPIRY = Step("time_passes", {"ms": 3000 * MINUTE_MS, "jobs": JOBS})
PERSON = step("customer_asks_for_person")
BY_BOT = step("answer", by="bot")
HAND_OVER_ALL = step("hand_over_all", to="ben")
HELPED = step("article_helps")
DUPLICATE = step("close_as_duplicate", by="anna", customer="yan")
SPAM = step("block_spam", by="anna")
UNDO_SPAM = step("undo_spam", by="anna")
BLOCK = step("toggle_block", by="root")
CONTINUED = step("chat_continues_by_mail")
MARK = step("mark", by="anna", action="MarkUnanswered")
LONG_SNOOZE = [step("snooze", by="anna", delay_ms=30 * MINUTE_MS, is_stale=False), *[LATER] * 3]
SIGN_IN = step("visitor_signs_in")
TAKE = step("reopen_or_take", by="anna", action="Take")
REPEATS = [Step("repeat_action", {"age": 1, "is_late": is_late}) for is_late in (False, True)]
URGENT = step("mark", by="anna", action="MarkUrgent")
HAND_OVER = step("hand_over", by="anna", to="ben", team="billing")
SET_BACK = step("clock_is_set_back", is_answered=True)
REOPEN = step("reopen_or_take", by="anna", action="Reopen")
FREEZE = step("page_freezes_or_closes")
BLIND_NOTICE = step("bot_sends_notice", can_read=False)
BLIND_CLOSE = step("act_without_seq", by="root", act="done")
ASK = step("customer_writes", kind="question")
BOT_TAKES = step("bot_takes")
BOT_THINKS = Step("bot_thinks", {"ms": 28_000})
BOT_HANDS_OVER = step("bot_hands_over")
STORIES = {
    "a bot hangs, and dies": [*[BOT_TAKES, BOT_THINKS] * 4, BOT_TAKES, BOT_THINKS, ASK, LATER],
    "a bot answers late, and twice": [
        *(BOT_TAKES, ASK, step("bot_answers", missed=1, quotes=True), BOT_THINKS),
        *(step("bot_answers", has_seq=True, twice=True), BY_BOT, THANKS, ASK),
    ],
    "a bot talks over an agent": [BOT_TAKES, ANSWER, ASK, BY_BOT, CLOSE, ASK, BY_BOT, LATER],
    "a bot returns a day later": [ANSWER, CLOSE, EXPIRY, ASK, BOT_TAKES, BY_BOT, THANKS],
    "a bot hands over, and goes on": [BY_BOT, BOT_HANDS_OVER, BY_BOT, BOT_HANDS_OVER, ANSWER],
    "a bot withdraws an old answer": [BY_BOT, *[BOT_THINKS] * 4, ASK, BOT_TAKES, WITHDRAW],
    "a bot snoozes and closes": [
        *(step("bot_puts_aside", action="Snooze"), ASK, step("bot_puts_aside", action="Close")),
        *(REOPEN, BY_BOT, ANSWER, step("bot_puts_aside", action="Close")),
    ],
    "a frozen page gets e-mails": [FREEZE, LATER, ANSWER, LATER, MAIL, BY_BOT, FREEZE, LATER],
    "a program without read": [BLIND_NOTICE, SNOOZE, BLIND_NOTICE, LATER, ANSWER, BLIND_CLOSE],
    "an answer is withdrawn after a set-back": [SET_BACK, THANKS, PERSON, ANSWER, WITHDRAW],
    "an answer from before a set-back is withdrawn": [SET_BACK, WITHDRAW, ANSWER],
    "edited before a retry after a set-back": [
        *[SET_BACK, step("customer_writes", kind="question"), ANSWER, FAIL],
        *[step("customer_edits", kind="question", age=0), RETRY],
    ],
    "reopened after a set-back": [SET_BACK, MAIL, ANSWER, MAIL, CLOSE, REOPEN],
    "snoozed after a set-back": [SET_BACK, MAIL, ANSWER, MAIL, SNOOZE, step("unsnooze", by="anna")],
    "a scheduled answer misses a question after a set-back": [SET_BACK, SCHEDULE, MAIL, LATER],
    "urgent after an answer": [ANSWER, URGENT, CLOSE, LATER, URGENT, COLLEAGUE, WITHDRAW],
    "the answer before urgent is withdrawn": [ANSWER, ANSWER, URGENT, WITHDRAW, WITHDRAW, CLOSE],
    "a question after urgent": [ANSWER, CLOSE, THANKS, URGENT, MAIL, SNOOZE, LATER, CLOSE],
    "a handover continues the wait that a bot ended": [BY_BOT, HAND_OVER, COLLEAGUE],
    "a bot's handover keeps an earlier answer": [ANSWER, URGENT, BY_BOT, HAND_OVER, COLLEAGUE],
    "a visitor signs in during a snooze": [SNOOZE, SIGN_IN, LATER, ANSWER, LATER, LATER],
    "a visitor signs in after the reminder": [ANSWER, LATER, SIGN_IN, LATER, LATER],
    "a visitor signs in before a retry": [MAIL, REPLY, BOUNCE, SIGN_IN, RETRY],
    "an article helps": [step("article_is_offered"), HELPED, THANKS, LATER, PERSON, HELPED],
    "an answer before the article is withdrawn": [ANSWER, MAIL, HELPED, WITHDRAW, HELPED],
    "an article helps before a scheduled answer": [SCHEDULE, CLOSE, MAIL, HELPED, LATER],
    "bot ignores the request for a person": [BY_BOT, PERSON, BY_BOT, ANSWER, WITHDRAW, BY_BOT],
    "request for a person is snoozed": [PERSON, SNOOZE, BY_BOT, LATER, BY_BOT, ANSWER],
    "author disabled": [
        SCHEDULE,
        CLOSE,
        Step("change_account", {"agent": "anna", "state": "disabled"}),
        LATER,
    ],
    "handed to another team": [
        SCHEDULE,
        step("hand_over", by="anna", to="ben", team="billing"),
        LATER,
    ],
    "edited before a scheduled answer": [
        SCHEDULE,
        step("customer_edits", kind="question", age=0),
        LATER,
    ],
    "two scheduled answers": [SCHEDULE, SCHEDULE, step("customer_writes", kind="question"), LATER],
    "only answer fails after Done": [ANSWER, CLOSE, FAIL, LATER, CLOSE, LATER],
    "second answer fails": [ANSWER, ANSWER, SNOOZE, FAIL, FAIL, ANSWER],
    "sent after all": [ANSWER, CLOSE, FAIL, step("retry_answers", fails_again=True), RETRY],
    "both answers sent after all": [ANSWER, ANSWER, FAIL, FAIL, RETRY],
    "edited before a retry": [ANSWER, FAIL, step("customer_edits", kind="question", age=0), RETRY],
    "reply bounces twice": [MAIL, REPLY, CLOSE, LATER, BOUNCE, RETRY, BOUNCE, LATER, RETRY],
    "bounce after automatic closing": [MAIL, REPLY, LATER, LATER, BOUNCE, MAIL, RETRY],
    "mail ends a snooze": [REPLY, SNOOZE, MAIL, SCHEDULE, MAIL, LATER, BOUNCE],
    "edit that does not arrive": [ANSWER, CLOSE, step("edit_does_not_arrive"), LATER],
    "sent early after closing": [SCHEDULE, CLOSE, step("unschedule_answer", send_now=True)],
    "failed edit outlasts a scheduled answer": [
        ANSWER,
        SCHEDULE,
        step("edit_does_not_arrive"),
        LATER,
    ],
    "rated by e-mail": [ANSWER, CLOSE, step("customer_rates_by_mail", kind="bad", age=0)],
    "given back after thanks for no answer": [
        CLOSE,
        THANKS,
        step("close", by="anna", as_thanks=True, is_stale=False),
        step("reopen_or_take", by="anna", action="GiveBack"),
    ],
    "only answer withdrawn": [ANSWER, WITHDRAW, LATER, LATER],
    "withdrawn after thanks": [ANSWER, THANKS, CLOSE, WITHDRAW],
    "handed over after scheduling": [
        ANSWER,
        SCHEDULE,
        step("hand_over", by="anna", to=None, team="billing"),
        LATER,
    ],
    "handed to an agent who is then disabled": [
        ANSWER,
        step("hand_over", by="anna", to="ben", team=None),
        Step("change_account", {"agent": "ben", "state": "disabled"}),
        LATER,
    ],
    "question after a snooze expires": [
        ANSWER,
        SNOOZE,
        LATER,
        step("customer_writes", kind="question"),
        EXPIRY,
        ANSWER,
    ],
    "reminder before a scheduled answer": [
        ANSWER,
        SNOOZE,
        step("schedule_answer", by="anna", delay_ms=30 * MINUTE_MS),
        *[LATER] * 3,
    ],
    "scheduled answer to a reminder": [ANSWER, SNOOZE, LATER, SCHEDULE, LATER],
    "first of two mailed replies bounces": [
        step("customer_writes", kind="question", by_mail=True),
        *[step("answer", by="anna", is_mailed=True)] * 2,
        step("answer_bounces", age=1),
    ],
    "snoozed unanswered": [SNOOZE, LATER, SNOOZE, LATER, ANSWER],
    "rated after a scheduled answer": [SCHEDULE, LATER, CLOSE, RATE],
    "answer between two topics is not rated": [CLOSE, ANSWER, MAIL, BY_BOT, CLOSE, RATE],
    "answer after retention starts a topic": [CLOSE, EXPIRY, ANSWER, MAIL, BY_BOT, CLOSE, RATE],
    "held, and sent": [AT_DESK, COLLEAGUE, MAIL, LATER, step("decide_held_answer", send=True)],
    "held, and dropped": [AT_DESK, COLLEAGUE, LATER, step("decide_held_answer", send=False)],
    "restored before Undo ends": [SEND_AND_DONE, RESTORE, LATER, ANSWER],
    "restored before it is due": [SCHEDULE, CLOSE, RESTORE, LATER],
    "restored when overdue": [SCHEDULE, CLOSE, step("database_is_restored", is_slow=True), LATER],
    "held after closing": [AT_DESK, COLLEAGUE, MAIL, CLOSE, LATER],
    "not held for a bot, its author or a lost answer": [
        *(AT_DESK, BY_BOT, ANSWER, COLLEAGUE, FAIL, LATER),
    ],
    "two colleagues schedule": [
        step("schedule_answer", by="root", delay_ms=MINUTE_MS + 1000, at_desk=True),
        *(AT_DESK, LATER, step("decide_held_answer", send=False)),
    ],
    "withdrawn after an outage": [MAIL, ANSWER, LATER, LATER, step("withdraw_queued_answer")],
    "it arrived": [MAIL, ANSWER, step("answer_is_unconfirmed"), step("answer_has_arrived")],
    "no answer needed": [
        step("close", by="anna", as_thanks=False, is_stale=False, needs_none=True),
        *(LATER, MAIL, CLOSE),
    ],
    "duplicate outlasts a scheduled answer": [ANSWER, SCHEDULE, DUPLICATE, LATER, ANSWER],
    "snoozed duplicate outlasts a scheduled answer": [ANSWER, SCHEDULE, DUPLICATE, *LONG_SNOOZE],
    "snoozed mark outlasts a scheduled answer": [SCHEDULE, MARK, *LONG_SNOOZE],
    "scheduled answer during a snooze": [SCHEDULE, *LONG_SNOOZE],
    "duplicate is more than thanks": [ANSWER, THANKS, SNOOZE, DUPLICATE, CLOSE],
    "duplicate is undone": [ANSWER, Step(DUPLICATE.name, DUPLICATE.arguments | {"undo": True})],
    "continued by e-mail": [CONTINUED, ANSWER, CONTINUED, WITHDRAW],
    "redirected, and spam": [
        SNOOZE,
        step("answer_somebody_else"),
        MAIL,
        step("close_as_spam", by="anna"),
    ],
    "spam is undone": [SNOOZE, SPAM, SPAM, BLOCK, SPAM, *REPEATS, UNDO_SPAM, *REPEATS, ANSWER],
    "spam stops a scheduled answer": [SCHEDULE, SPAM, LATER, UNDO_SPAM],
    "undoing spam keeps an earlier block": [BLOCK, TAKE, SPAM, UNDO_SPAM],
    "an answer is withdrawn from spam": [ANSWER, SPAM, WITHDRAW, UNDO_SPAM],
    "a letter leaves after Done": [MAIL, LETTER, CLOSE, LATER],
    "a letter is undone after Done": [MAIL, LETTER, CLOSE, UNDO, LATER],
    "a second letter is undone after Done": [MAIL, REPLY, LETTER, CLOSE, UNDO],
    "a mail crosses a letter": [MAIL, LETTER, MAIL, LATER],
    "snoozed during the hold": [MAIL, LETTER, UNTIL_REPLY, EXPIRY],
    "a forward is answered": [step("forward"), UNTIL_REPLY, step("forward_is_answered"), ANSWER],
    "Take is repeated after Done": [TAKE, CLOSE, *REPEATS],
    "Done is repeated after Take": [CLOSE, TAKE, *REPEATS],
    "filtered by agent": [CLOSE, Step("filter_statistics", {"agent": "anna"})],
    "Send and done, undone and repeated": [MAIL, SEND_AND_DONE, UNDO_SEND, SEND_AND_DONE, LATER],
    "a mail crosses Send and done": [
        MAIL,
        REPLY,
        SEND_AND_DONE,
        UNDO_SEND,
        SEND_AND_DONE,
        MAIL,
        LATER,
    ],
    "a handover keeps a snooze": [ANSWER, MAIL, SNOOZE, HAND_OVER_ALL, LATER],
    "a handover keeps a scheduled answer": [ANSWER, MAIL, SCHEDULE, HAND_OVER_ALL, LATER],
    "a handover reopens nothing": [ANSWER, CLOSE, HAND_OVER_ALL, LATER],
}
QUICK_STORY = "only answer withdrawn"


def tell(
    url: str, story: list[Step], *, is_imported: bool = False, starts_done: bool = False
) -> None:
    with contextlib.ExitStack() as stack:
        machine = CaseMachine(url)
        stack.callback(machine.teardown)
        machine.open_shop(
            auto_assign=is_imported,
            has_prompt_timers=True,
            is_imported=is_imported,
            starts_done=starts_done,
        )
        for next_step in story:
            machine.happen(next_step)
            machine.nobody_is_forgotten()
            assert machine.accepted[next_step.name], f"refused: {next_step}"


@pytest.mark.parametrize(
    "story",
    [pytest.param(s, marks=() if s == QUICK_STORY else pytest.mark.long) for s in STORIES],
)
def test_story(new_sqlite, story):
    tell(new_sqlite(), STORIES[story])


@pytest.mark.long
def test_a_question_waits_in_a_case_that_started_as_done(new_sqlite):
    notice = step("bot_sends_notice", is_scheduled=True, fails=False, withdraw=False)
    story = [LATER, THANKS, MAIL, notice, ANSWER, notice, CLOSE, RATE, EXPIRY]
    tell(new_sqlite(), story, starts_done=True)


@pytest.mark.parametrize("act", ["done", "snooze", "block"])
def test_a_program_without_seq_leaves_a_question_waiting(new_sqlite, act):
    with pytest.raises(AssertionError, match=r"^refused: .*act_without_seq"):
        tell(new_sqlite(), [step("act_without_seq", by="root", act=act)])


@pytest.mark.long
@pytest.mark.parametrize("action", ["Close", "Snooze", "Block"])
def test_a_bot_leaves_a_persons_customer_waiting(new_sqlite, action):
    with pytest.raises(AssertionError, match=r"^refused: .*bot_puts_aside"):
        tell(new_sqlite(), [BOT_HANDS_OVER, step("bot_puts_aside", action=action)])


def test_a_forward_is_handed_over_with_its_source(new_sqlite):
    with contextlib.closing(Driver(new_sqlite(), ("anna", "ben"))) as product:
        product.receive_mail("zoe", "Where is my tent?")
        product.act("anna", "zoe", "Take")
        forward = product.forward("anna", "zoe")
        assert product.case(forward).assignee == "anna"
        product.hand_over_all("anna", "ben", "root")
        assert product.case(forward).assignee == product.case("zoe").assignee != "anna"


def test_answers_are_held_on_a_database_server(server):
    tell(ReusedMysql(server).emptied().url, STORIES["two colleagues schedule"])


@pytest.mark.long
def test_a_repeated_import_undoes_nothing(new_sqlite):
    steps = [LATER, SNOOZE, LATER, ANSWER, WITHDRAW, CLOSE, EXPIRY]
    story = [one for next_step in steps for one in (next_step, step("import_again"))]
    tell(new_sqlite(), story, is_imported=True)


@pytest.mark.long
def test_an_imported_wait_stays_uncounted_after_retention(new_sqlite):
    story = [MAIL, EXPIRY, step("import_again"), ANSWER, MAIL, EXPIRY, step("import_again"), ANSWER]
    tell(new_sqlite(), story, is_imported=True)


@pytest.mark.long
def test_an_imported_wait_stays_uncounted_past_a_scheduled_answer(new_sqlite):
    tell(new_sqlite(), [SCHEDULE, CLOSE, MARK, LATER, ANSWER], is_imported=True)


def test_model_notices_a_withdrawal_that_has_no_effect(new_sqlite, monkeypatch):
    monkeypatch.setattr(Driver, "edit", lambda *_: None)
    with pytest.raises(Violation, match="a customer is forgotten"):
        tell(new_sqlite(), [ANSWER, WITHDRAW])
