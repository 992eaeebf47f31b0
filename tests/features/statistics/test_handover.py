"""After a bot's handover, its answer stays in its row, and the team's wait begins."""

import contextlib
import dataclasses

import pytest

from tests.features.statistics.history import ms
from tests.features.statistics.periods import assert_lists_match, list_all, make_period
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.statistics import listing, overview, report
from zmqchat.features.statistics.listing import Selection
from zmqchat.features.statistics.sources import ReportScope
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import Close, Give, MarkUrgent
from zmqchat.store.cases.case_state import Author
from zmqchat.store.queue.reader import QueueContext, read_queue

DAY = "2026-12-14"
MINUTE_MS = 60_000
CUSTOMER = "shop:1"
ROBO = Author("robo", "Robo")
ACTIONS = {"urgent": MarkUrgent(ROBO), "done": Close(Author("anna", "Anna"))}

# Steps, one per minute -> the minutes that each answer took for a person.
STORIES = {
    "ask robo done": {},
    "ask robo give anna done": {"anna": 1},
    "ask robo urgent anna done": {"anna": 1},
    "ask robo give done": {},
    "ask robo give robo done": {},
    "ask robo give robo give anna done": {"anna": 1},
    "ask robo ask robo give anna done": {"anna": 1},
    "ask anna urgent robo give ben done": {"anna": 1, "ben": 1},
}


@contextlib.asynccontextmanager
async def played(db, story):
    """Yield the store, and the day of the story."""
    now = ms(DAY)
    async with opened(db, clock=lambda: now) as store:
        await store.write(accounts.save_customer, *ROBO)
        db.run("UPDATE user SET is_bot = 1 WHERE name = 'robo'")
        for step in story.split():
            if step in ACTIONS:
                await store.write(cases.act, CUSTOMER, ACTIONS[step])
            elif step == "give":
                case = await store.read(case_entries.read_case, CUSTOMER)
                await store.write(cases.act, CUSTOMER, Give(ROBO, team="", seen=case.assignee))
            else:
                agent = None if step == "ask" else step
                await store_draft(store, draft(CUSTOMER, "text", agent=agent))
            now += MINUTE_MS
        period = make_period(DAY, DAY, "UTC", now, hours={})
        yield store, period


@pytest.mark.long
@pytest.mark.parametrize("story", STORIES)
async def test_answers(db, story):
    expected = STORIES[story]
    async with played(db, story) as (store, period):
        rows = await list_all(store, period, Selection("wait"))
        assert {row.agent: row.waited_ms / MINUTE_MS for row in rows} == expected
        total = (await store.read(overview.read, period)).total
        await assert_lists_match(store, period, total)

        numbers = await store.read(report.read, period)
        people = [row for row in numbers.agents if row.answers and not row.is_bot]
        assert {row.name: row.median_ms / MINUTE_MS for row in people} == expected
        assert numbers.total.answers == total.answers == len(expected)

        only_bot = dataclasses.replace(period, scope=ReportScope(agent="robo"))
        assert (await store.read(report.read, only_bot)).total.answers == story.count("robo")


async def test_a_customer_who_still_waits(db):
    async with played(db, "ask robo give") as (store, period):
        numbers = await store.read(report.read, period)
        assert numbers.total.answers == 0
        context = QueueContext(store.deadline_rules, {}, frozenset(), period.now_ms)
        queue = await store.read(read_queue, context)
        (row,) = (await store.read(listing.read_overdue, period, queue, 0, 1)).rows
        assert numbers.longest_ms == numbers.median_ms == row.waited_ms == MINUTE_MS
