"""The page's way of counting, and its export."""

import csv
import dataclasses
import io
import re

import pytest

from tests.features.statistics.history import ms
from tests.features.statistics.periods import assert_lists_match, make_period
from tests.store.stores import draft, opened, store_draft
from tests.web.teams import call, configure, request, start_conversation, two_teams
from zmqchat.features.statistics import export, overview
from zmqchat.features.statistics.csv_format import CSV_FORMATS
from zmqchat.features.statistics.export_table import ExportTable
from zmqchat.features.statistics.sources import ReportScope
from zmqchat.protocol.cases import Rating
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author

MINUTE_MS = 60_000


def to_rows(figures, language=""):
    headings, *rows = ExportTable(CSV_FORMATS["tab"], language, {}, {}).rows(figures)
    return {(row[0], row[1]): dict(zip(headings, row, strict=True)) for row in rows}


async def test_the_teams_figures_leave_out_bots_and_closed_hours(db):
    now = ms("2026-12-12")  # Saturday
    async with opened(db, clock=lambda: now) as store:
        await store.write(accounts.save_customer, "robo", "=Robo")
        db.run("UPDATE user SET is_bot = 1 WHERE name = 'robo'")
        for customer in "shop:1", "shop:2", "shop:3":
            await store_draft(store, draft(customer, "?"))
        now += 1000
        for customer in "shop:1", "shop:2":
            await store_draft(store, draft(customer, "!", agent="robo"))
        await store.write(cases.act, "shop:1", Close(Author("robo", "Robo")))
        await store.write(cases.rate, "shop:1", Rating.BAD, "")
        now = ms("2026-12-14") + (9 * 60 + 10) * MINUTE_MS
        await store_draft(store, draft("shop:3", "!", agent="anna"))

        period = make_period("2026-12-12", "2026-12-14", "UTC", now)
        figures = await store.read(export.read, period)
        await assert_lists_match(store, period, figures.overview.total)
        for by in "agent", "site":
            for row in await store.read(overview.read_groups, period, by):
                await assert_lists_match(store, period, row, by)
        only_bot = dataclasses.replace(period, scope=ReportScope(agent="robo"))
        assert (await store.read(overview.read, only_bot)).total.answers == 2

    rows = to_rows(figures)
    expected = {"answers": 1, "usual_wait_s": 600, "usual_wait": "10 min", "bad": 0}
    for key in ("total", "2026-12-12 – 2026-12-14"), ("day", "2026-12-14"), ("channel", "chat"):
        assert expected.items() <= rows[key].items()
    assert {"answers": 2, "bad": 1}.items() <= rows["bot", "'=Robo"].items()
    assert rows["previous", "2026-12-05 – 2026-12-07 09:10"]["usual_wait"] is None
    assert rows["hour", "Saturday 00:00"]["conversations_with_question"] == 3
    assert rows["day", "2026-12-12"]["incoming_conversations"] == 3
    assert to_rows(figures, "de")["Tag", "2026-12-14"]["Beantwortete Unterhaltungen"] == 1


async def test_export_reads_each_week_once_and_builds_each_query_once(db):
    async def list_statements(first):
        asked.clear()
        await store.read(export.read, make_period(first, "2024-12-31", "UTC", ms("2024-12-31")))
        outlasting = re.compile(r"start. <")  # these look beyond the period
        return [sql for sql in asked if " BETWEEN " in sql and not outlasting.search(sql)]

    async with opened(db) as store:
        asked = []
        store._database.query_hooks.append(lambda event: asked.append(event.sql))
        for first, weeks in ("2024-12-25", 1), ("2024-12-04", 4):
            statements = await list_statements(first)
            # Two periods, each with six kinds of facts per week, and one query for junk.
            assert len(statements) == 2 * (6 * weeks + 1)
            assert len(set(map(id, statements))) == 6 + 2  # the periods share those for facts


async def test_the_edges_of_a_period(db):
    now = ms("2026-12-13")  # Sunday
    async with opened(db, clock=lambda: now) as store:

        async def read(day, lag_days=0):
            period = make_period(day, day, "UTC", now)
            period = dataclasses.replace(period, lag_days=lag_days)
            return await store.read(overview.read, period)

        for customer in "shop:1", "shop:2":
            await store_draft(store, draft(customer, "?"))
        now += MINUTE_MS
        assert (await read("2026-12-13")).total.usual_wait_ms is None  # not open yet
        now = ms("2026-12-14") + 600 * MINUTE_MS
        await store_draft(store, draft("shop:1", "!", agent="anna"))
        assert (await read("2026-12-13")).busy_hours[6][0].conversations == 2
        assert (await read("2026-12-14")).busy_hours[6][0].conversations == 0
        now = ms("2026-12-21") + 599 * MINUTE_MS
        assert (await read("2026-12-14", lag_days=7)).total.answers == 0
        now += 2 * MINUTE_MS
        assert (await read("2026-12-14", lag_days=7)).total.answers == 1


@pytest.mark.long
async def test_the_export_respects_teams_and_the_per_agent_switch(tmp_path):
    async with two_teams(tmp_path) as here:

        async def read_answers(user, by):
            file = (await request(here, user, "/api/numbers?format=csv")).body
            rows = csv.DictReader(io.StringIO(file.decode("utf-8-sig")))
            return [row["answers"] for row in rows if row["by"] == by]

        for customer, team, agent in ("ann", "sales", "lea"), ("ben", "support", "sam"):
            await start_conversation(here, customer, team)
            await call(here, agent, "/api/messages", {"msg": "hi", "receiver": here[customer].user})
        assert await read_answers("root", "agent") == ["1", "1"]
        assert await read_answers("lea", "total") == ["1"]
        await configure(here, "desk/-", agent_statistics=False)
        assert await read_answers("root", "agent") == []


async def test_a_comparison_counts_questions_that_outlasted_its_cutoff(db):
    now = ms("2026-12-07")
    async with opened(db, clock=lambda: now) as store:
        for customer in "answered", "waiting":
            await store_draft(store, draft(customer, "?"))
        now += 20 * MINUTE_MS
        await store_draft(store, draft("answered", "!", agent="anna"))
        await store_draft(store, draft("too-late", "?"))
        period = make_period("2026-12-07", "2026-12-07", "UTC", ms("2026-12-14") + 10 * MINUTE_MS)
        period = dataclasses.replace(period, lag_days=7)
        total = (await store.read(overview.read, period)).total
        assert (total.incoming, total.conversations) == (2, 0)
