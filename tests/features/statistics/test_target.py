"""How each way of handling a question counts: for the target, and as a closed topic."""

import pytest

from tests.features.statistics.history import ms
from tests.features.statistics.periods import assert_lists_match, make_period
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.statistics import overview
from zmqchat.protocol.cases import ClosingReason
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Block, Close, MarkUrgent, Reopen, Snooze
from zmqchat.store.cases.case_state import Author

DAY, NEXT_DAY = "2026-12-14", "2026-12-15"
HOUR_MS = 3600_000
ANNA, ROBO = Author("anna", "Anna"), Author("robo", "Robo")
TEXTS = {"ask": "Where is my tent?", "thank": "Thanks!"}
ACTIONS = {
    "done": Close(ANNA),
    "robo-done": Close(ROBO),
    "spam": Close(ANNA, reason=ClosingReason.SPAM),
    "waive": Close(ANNA, needs_no_answer=True),
    "block": Block(ANNA),
    "duplicate": Close(ANNA, reason=ClosingReason.DUPLICATE),
    "reopen": Reopen(ANNA),
    "urgent": MarkUrgent(ANNA),
    "snooze": Snooze(ANNA, until=ms(DAY) + 100 * HOUR_MS),
}

# "later" lets a day pass -> the waits within target, and those that missed it.
STORIES = {
    "ask": (0, 0),
    "ask done later": (0, 0),
    "ask robo later": (0, 0),
    "ask snooze later": (0, 0),
    "ask snooze later done": (0, 0),
    "ask snooze later reopen done": (0, 0),
    "ask snooze later reopen": (0, 0),
    "ask snooze reopen later": (0, 1),
    "ask later snooze reopen done": (0, 1),
    "ask anna later": (1, 0),
    "ask later": (0, 1),
    "ask later anna": (0, 1),
    "ask later robo": (0, 1),
    "ask later snooze": (0, 1),
    "ask later snooze anna": (0, 1),
    "ask later snooze done": (0, 1),
    "ask later done": (0, 1),
    "ask later robo-done": (0, 1),
    "ask later spam": (0, 0),
    "ask later block": (0, 0),
    "ask waive later": (0, 0),
    "ask later waive": (0, 1),
    "ask later snooze waive": (0, 1),
    "ask anna thank later waive": (1, 0),
    "ask anna thank later waive ask anna": (2, 0),
    "ask anna thank ask later waive": (1, 1),
    "ask anna thank later": (1, 0),
    "ask anna thank later done": (1, 0),
    "ask anna thank ask later": (1, 1),
    "ask anna urgent done later": (1, 0),
    "ask anna urgent later": (1, 1),
    "ask anna urgent later done": (1, 1),
}
# Each step takes a second -> the closed topics, and their usual time to Done in seconds.
TOPIC_STORIES = {
    "ask anna": (0, None),
    "ask anna done": (1, 2),
    "ask done thank": (1, 1),
    "ask done ask anna ask anna done": (2, 2.5),
    "ask done reopen": (0, None),
    "ask done reopen done": (1, 3),
    "ask anna urgent done": (1, 3),
    "anna anna ask done": (1, 1),
    "anna done": (1, None),
    "ask robo-done": (0, None),
    "ask duplicate": (0, None),
    "anna ask anna done expire": (1, None),
    "ask done ask spam": (1, 1),
    "ask done block": (0, None),
}


@pytest.mark.parametrize("story", STORIES)
async def test_within_target(db, story):
    total = await play(db, story)
    assert (total.within_target, total.missed_target) == STORIES[story]


@pytest.mark.parametrize("story", TOPIC_STORIES)
async def test_closed_topics(db, story):
    total, (count, seconds) = await play(db, story), TOPIC_STORIES[story]
    assert (total.topics_closed, total.usual_time_to_done_ms) == (count, seconds and seconds * 1000)


async def test_no_answer_needed_is_not_closed_without_an_answer(db):
    assert (await play(db, "ask later waive")).unanswered == 0


async def play(db, story):
    """Return the total, after comparing it and each agent's row with their lists."""
    now = ms(DAY)
    async with opened(db, clock=lambda: now) as store:
        await store.write(accounts.save_customer, *ROBO)
        db.run("UPDATE user SET is_bot = 1 WHERE name = 'robo'")
        for step in story.split():
            now += 1000
            if step == "later":
                now += 24 * HOUR_MS
            elif step == "expire":
                db.run("DELETE FROM message WHERE seq = 1")
            elif step in ACTIONS:
                await store.write(cases.act, "zoe", ACTIONS[step])
            elif step in TEXTS:
                await store_draft(store, draft("zoe", TEXTS[step]))
            else:
                await store_draft(store, draft("zoe", "On its way.", agent=step))
        period = make_period(DAY, NEXT_DAY, "UTC", now + 1000, hours={})
        total = (await store.read(overview.read, period)).total
        await assert_lists_match(store, period, total)
        for row in await store.read(overview.read_groups, period, "agent"):
            await assert_lists_match(store, period, row, "agent")
        return total
