"""A bot's row says which topics were confirmed as solved, only ended, or went to a person."""

import contextlib
import dataclasses

import pytest
from msgspec import structs

from tests.features.statistics.history import ms
from tests.features.statistics.periods import assert_lists_match, list_all, make_period
from tests.store.stores import change_rules, draft, opened, store_draft
from zmqchat.features.statistics import bot_topics, export, overview, report
from zmqchat.features.statistics.csv_format import CSV_FORMATS
from zmqchat.features.statistics.export_table import ExportTable
from zmqchat.features.statistics.listing import Selection
from zmqchat.features.statistics.sources import ReportScope
from zmqchat.protocol.cases import ClosingReason
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, bots
from zmqchat.store.cases import bot_work, cases
from zmqchat.store.cases.case_events import Close, Give, MarkUnanswered, Reopen, Snooze, Take
from zmqchat.store.cases.case_state import Author

DAY, NEXT_DAY, LAST_DAY = "2026-12-01", "2026-12-11", "2026-12-31"
DAY_MS = 24 * 3600_000
COLUMNS = ["bot_solved", "bot_unconfirmed", "bot_handed_over"]
ANNA, ROBO = Author("anna", "Anna"), Author("robo", "Robo")
MESSAGES = {
    "ask": draft("zoe", "Where is my tent?"),
    "thank": draft("zoe", "Thanks!"),
    "click": draft("zoe", "That solved it"),
    "person": structs.replace(draft("zoe", "Talk to a person"), wants_person=True),
    "anna": draft("zoe", "On its way.", agent="anna"),
    **{
        name: structs.replace(draft("zoe", "Monday.", agent=name), by_bot=True, assigns_case=False)
        for name in ("robo", "otto")
    },
}
ACTIONS = {
    "done": Close(ANNA),
    "robo-done": Close(ROBO),
    "spam": Close(ANNA, reason=ClosingReason.SPAM),
    "duplicate": Close(ANNA, reason=ClosingReason.DUPLICATE),
    "reopen": Reopen(ANNA),
    "take": Take(ANNA),
    "snooze": Snooze(ANNA),
    "unanswered": MarkUnanswered(ANNA),
    "pass-on": Give(ANNA, team=""),
    "robo-take": Take(ROBO),
    "handover": MarkUnanswered(ROBO),
    "to-anna": Give(ROBO, to="anna"),
    "to-otto": Give(ROBO, to="otto"),
    "to-team": Give(ROBO, team=""),
}
STATEMENTS = {
    "no-reasons": "UPDATE case_entry SET reason = NULL, added_reason = NULL",
    "by-node": "UPDATE case_entry SET author = '', reason = 'inactive'",
}
NONE, SOLVED, UNCONFIRMED, HANDED_OVER = (0, 0, 0), (1, 0, 0), (0, 1, 0), (0, 0, 1)

# "later" lets ten days pass.
STORIES = {
    "ask robo thank": SOLVED,
    "ask robo-take robo ask robo click thank": SOLVED,
    "ask robo later ask robo thank": SOLVED,
    "ask robo thank anna": SOLVED,
    "ask otto ask robo thank": SOLVED,
    "ask robo later": NONE,
    "ask robo robo-done": UNCONFIRMED,
    "ask robo robo-done thank": UNCONFIRMED,
    "ask robo done": UNCONFIRMED,
    "ask robo later done by-node": UNCONFIRMED,
    "ask robo ask otto thank": UNCONFIRMED,
    "ask handover": HANDED_OVER,
    "ask handover no-reasons": HANDED_OVER,
    "ask robo handover anna thank done": HANDED_OVER,
    "ask to-anna": HANDED_OVER,
    "ask robo person": HANDED_OVER,
    "ask robo later person done": HANDED_OVER,
    "ask robo anna": HANDED_OVER,
    "ask robo take done": HANDED_OVER,
    "ask robo snooze": HANDED_OVER,
    "ask robo thank reopen": HANDED_OVER,
    "ask robo thank reopen anna done": HANDED_OVER,
    "ask robo thank unanswered done": HANDED_OVER,
    "ask robo pass-on": HANDED_OVER,
    "ask robo unanswered anna": HANDED_OVER,
    "ask robo thank robo": SOLVED,
    "ask anna done thank robo anna": NONE,
    "ask anna done robo": NONE,
    "ask robo to-team": NONE,
    "ask robo to-otto": NONE,
    "ask to-team anna done": NONE,
    "ask person anna done": NONE,
    "robo ask anna done": NONE,
    "ask robo spam": NONE,
    "ask handover spam": NONE,
    "ask robo duplicate": NONE,
    "ask take anna done later ask robo": NONE,
    "ask take anna done later ask robo thank": SOLVED,
    "ask robo thank ask take anna done": SOLVED,
    "ask robo thank ask robo robo-done ask robo person": (1, 1, 1),
    "ask handover done ask robo thank ask robo thank ask robo": (2, 0, 1),
}


@contextlib.asynccontextmanager
async def played(db, story, bot_names=("robo", "otto")):
    """Yield the store and the month. The bots have no token."""
    now = ms(DAY)

    def add_accounts(transactions):
        accounts.add_user(transactions, "anna", role=Role.AGENT, password=None)
        for name in bot_names:
            with transactions.write() as now_ms:
                bots.enable(transactions, now_ms, name, name.title())

    async with opened(db, clock=lambda: now) as store:
        change_rules(store, keep_done_on_thanks=True)
        await store.write(add_accounts)
        for step in story.split():
            now += 10 * DAY_MS if step == "later" else 1000
            if step in ACTIONS:
                await store.write(cases.act, "zoe", ACTIONS[step])
            elif step in STATEMENTS:
                db.run(STATEMENTS[step])
            elif step in MESSAGES and (await store_draft(store, MESSAGES[step])).is_confirmation:
                await store.write(bot_work.close_confirmed, "zoe")
        yield store, make_period(DAY, LAST_DAY, "UTC", now + 1000, hours={})


def figures(row):
    return tuple(getattr(row, column) for column in COLUMNS) if row else NONE


async def read_bot(store, period):
    rows = await store.read(overview.read_groups, period, "agent")
    assert all(figures(row) == NONE for row in rows if not row.is_bot)
    return next((row for row in rows if row.key == "robo"), None)


async def read_file(store, period):
    table = ExportTable(CSV_FORMATS[","], "", {}, {})
    headings, *rows = table.rows(await store.read(export.read, period))
    return [dict(zip(headings, row, strict=True)) for row in rows]


@pytest.mark.parametrize("story", STORIES)
async def test_outcomes(db, story, monkeypatch):
    async with played(db, story) as (store, period):
        row = await read_bot(store, period)
        assert figures(row) == STORIES[story]
        if row:
            await assert_lists_match(store, period, row, "agent")
        db.run(f"UPDATE conversation SET last_seq = last_seq + {bot_topics.MAX_SHORT_MESSAGES}")
        assert figures(await read_bot(store, period)) == STORIES[story], "in a long conversation"
        monkeypatch.setattr(bot_topics, "MAX_SHORT_MESSAGES", 0)
        monkeypatch.setattr(bot_topics, "_MESSAGES_PER_PAGE", 2)
        assert figures(await read_bot(store, period)) == STORIES[story], "in long topics"


async def test_the_page_the_api_and_the_file_agree(db):
    story = "ask robo thank " + "ask robo robo-done " * 2 + "ask handover done " * 3
    async with played(db, story) as (store, period):
        numbers = await store.read(report.read, period)
        assert [figures(row) for row in numbers.agents if row.is_bot] == [(1, 2, 3)]
        assert figures(numbers.total) == NONE
        (row,) = [row for row in await read_file(store, period) if row["by"] == "bot"]
        assert [row[column] for column in COLUMNS] == [1, 2, 3]

        only_bot = dataclasses.replace(period, scope=ReportScope(agent="robo"))
        assert figures((await store.read(overview.read, only_bot)).total) == (1, 2, 3)
        (listed,) = await list_all(store, only_bot, Selection("bot_solved"))
        assert (listed.conversation, listed.msg) == ("zoe", "Where is my tent?")
        sales = ReportScope(teams=frozenset({"sales"}))
        for scope in (sales, ReportScope(label=1), ReportScope(channel="x")):
            assert await read_bot(store, dataclasses.replace(period, scope=scope)) is None


@pytest.mark.parametrize(
    ("story", "expected"),
    [
        ("ask robo later ask robo thank", [SOLVED, NONE]),
        ("ask robo later handover", [HANDED_OVER, NONE]),
        ("ask handover later handover", [HANDED_OVER, NONE]),
        ("robo later ask robo thank", [NONE, SOLVED]),
        ("ask robo thank later ask robo person", [SOLVED, HANDED_OVER]),
    ],
)
async def test_a_topic_counts_on_the_day_when_the_bot_first_acted(db, story, expected):
    async with played(db, story) as (store, month):
        days = [make_period(day, day, "UTC", month.now_ms, hours={}) for day in (DAY, NEXT_DAY)]
        assert [figures(await read_bot(store, day)) for day in days] == expected


@pytest.mark.parametrize("confirmation", ["thank", "click"])
async def test_a_confirmation_is_no_question_and_no_work_of_the_team(db, confirmation):
    async with played(db, f"ask robo later {confirmation} later") as (store, period):
        found = await store.read(overview.read, period)
        assert sum(day.incoming for day in found.days) == 1
        total = found.total
        assert (total.unanswered, total.missed_target, total.topics_closed) == (0, 0, 0)
        (row,) = await store.read(overview.read_groups, period, "agent")
        assert (row.key, row.unanswered, row.topics_closed) == ("robo", 0, 1)


async def test_the_file_has_the_columns_only_with_bots_and_figures_per_agent(db):
    async with played(db, "ask anna done", bot_names=()) as (store, period):
        assert "bot_solved" not in (await read_file(store, period))[0]
        await store.write(bots.renew, "robo", None)
        assert "bot_solved" in (await read_file(store, period))[0]
        anonymous = dataclasses.replace(period, scope=ReportScope(per_agent=False))
        assert "bot_solved" not in (await read_file(store, anonymous))[0]
