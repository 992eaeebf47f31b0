"""The figures of the statistics page, and the conversations behind them."""

import datetime
import random

import pytest

from tests.features.statistics.history import SPANS, ms, simulate
from tests.features.statistics.periods import SHOP_HOURS, assert_lists_match, list_all, make_period
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.labels import queries as labels
from zmqchat.features.statistics import export, listing, overview, report
from zmqchat.features.statistics.listing import Selection
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author

HOUR_MS = 3600_000


@pytest.mark.long
async def test_figures_agree_with_their_lists_and_with_the_report(db):
    events = await simulate(db, random.Random(1))
    now, (first, last, zone) = events[-1].at + 1000, SPANS[-1]
    async with opened(db, clock=lambda: now - 1000) as store:
        ids = [(await store.write(labels.create, name)).id for name in ("Late", "Tax")]
        for customer, chosen in ("shop:1", ids), ("ann", ids[:1]):
            await store_draft(store, draft(customer, "?"))
            await store.write(labels.apply, customer, chosen, [])

        plain = make_period(first, last, zone, now, hours={})
        expected, found = await store.read(report.read, plain), {}
        result = await store.read(overview.read, plain)
        assert result.total.unanswered == expected.unanswered > 0
        assert result.total.within_target == expected.total.prompt
        for by in "label", "agent", "team", "site":
            found[f"{by}s"] = await store.read(overview.read_groups, plain, by)
        for table, rows in (found | {"days": result.days}).items():
            assert {
                (row.name, row.conversations, row.usual_wait_ms, row.good, row.bad)
                for row in rows
                if row.usual_wait_ms is not None or row.good or row.bad
            } == {
                (row.name, row.conversations, row.median_ms, row.good, row.bad)
                for row in getattr(expected, table)
                if row.median_ms is not None or row.good or row.bad
            }
        assert len(found["labels"]) == 3

        # The export counts all of these in one pass, and a fact with two labels only once.
        exported = await store.read(export.read, plain)
        assert exported.overview == result
        found["weeks"] = (await store.read(overview.read, plain, 7)).days
        for table, rows in found.items():
            assert [row.summary for row in exported.rows if f"{row.by}s" == table] == rows

        period = make_period(first, last, zone, now)
        result = await store.read(overview.read, period)
        assert result.total.usual_wait_ms < expected.median_ms
        await assert_lists_match(store, period, result.total)
        for by in "label", "agent", "site":
            for row in await store.read(overview.read_groups, period, by):
                await assert_lists_match(store, period, row, by)
        for day in result.days[53:56]:  # summer time ends
            await assert_lists_match(store, make_period(day.key, day.key, zone, now), day)
        week = (await store.read(overview.read, period, 7)).days[7]
        assert (week.key, week.conversations > 0) == ("2026-10-20", True)
        await assert_lists_match(store, make_period(week.key, "2026-10-26", zone, now), week)
        assert any(cell.conversations for cell in result.busy_hours[6][:6])
        for hour, cell in enumerate(result.busy_hours[6][:6]):
            rows = await list_all(store, period, Selection("busy", hour_of_week=(6, hour)))
            assert len(rows) == cell.conversations
            for row in rows:
                local = datetime.datetime.fromisoformat(row.time).astimezone(period.zone)
                assert (local.weekday(), local.hour) == (6, hour)


async def test_a_wait_over_the_weekend_counts_the_hours_of_its_site(db):
    now = ms("2026-12-11") + 16 * HOUR_MS  # Friday
    async with opened(db, clock=lambda: now) as store:
        await store.write(accounts.save_customer, "shop:1", "Zoe")
        for customer in "shop:1", "forum:1", "shop:2":
            await store_draft(store, draft(customer, f"help {customer}"))
        now += 66 * HOUR_MS  # Monday, 10:00
        for customer in "shop:1", "forum:1":
            await store_draft(store, draft(customer, "here", agent="anna"))
        await store.write(cases.act, "shop:2", Close(Author("ben", "Ben")))
        period = make_period("2026-12-14", "2026-12-14", "Asia/Kolkata", now)
        waits = await list_all(store, period, Selection("wait"))
        assert [(row.customer_name, row.msg, row.waited_ms / HOUR_MS) for row in waits] == [
            ("forum:1", "help forum:1", 66),
            ("Zoe", "help shop:1", 2),
        ]
        (closed,) = await list_all(store, period, Selection("unanswered"))
        assert (closed.conversation, closed.agent) == ("shop:2", "ben")

        hours = dict.fromkeys(("shop", "forum"), SHOP_HOURS["shop"])
        period = make_period("2026-12-11", "2026-12-14", "Asia/Kolkata", now, hours)
        friday = (await store.read(overview.read, period)).busy_hours[4]
        assert [one.conversations for one in friday] == [0] * 21 + [3, 0, 0]
        assert [hour for hour, one in enumerate(friday) if one.is_open] == list(range(14, 23))


@pytest.mark.long
async def test_the_cost_does_not_grow_with_other_periods(db):
    async with opened(db):
        db.fill(4000, 16_000)  # MariaDB rightly scans small tables
        db.fill_people(4000)
        db.run(
            "INSERT INTO import_origin (origin_hash, name, is_erased, case_version)"
            " SELECT name, name, 0, 0 FROM user"
        )
        db.run(
            "INSERT INTO wait_mark (conversation_id, kind, since, at, start)"
            " SELECT id, 'arrival', 2, 2, 1 FROM conversation"
        )
        db.run(
            "INSERT INTO topic (conversation_id, first_seq, started_at, ended_at)"
            " SELECT id, 1, 1, 2 FROM conversation"
        )
    await simulate(db, random.Random(1))
    db.analyze()
    async with opened(db) as store:
        asked = []
        store._database.query_hooks.append(
            lambda event: asked.append((event.sql, event.params or ()))
        )
        period = make_period("2026-10-20", "2026-10-21", "UTC", ms("2026-10-21"))
        await store.read(overview.read, period)
        await store.read(overview.read_groups, period, "team")
        assert (await store.read(listing.read, period, Selection("wait", "label"), 0, 5)).rows
        # The few versions of the targets and hours are always read in full.
        selects = [
            one for one in asked if one[0].startswith("SELECT") and "past_rules" not in one[0]
        ]
        assert selects
        assert [scan for one in selects for scan in db.scans(*one, may_walk=False)] == []


async def test_groups_by_kind_of_channel(db):
    now = 10**12
    async with opened(db, clock=lambda: now) as store:
        names = ["v-pigeon-{}", "v-pigeon-{}@my-shop", "v-email-{}", "v-{}@my-shop"]
        for name in (*(one.format("a" * 16) for one in names), "v-pigeon-lover"):
            await store_draft(store, draft(name, "?"))
            await store_draft(store, draft(name, "Yes", agent="anna"))
        period = make_period("2001-09-09", "2001-09-09", "UTC", now, hours={})
        rows = await store.read(overview.read_groups, period, "channel")
        assert {row.key: row.conversations for row in rows} == {"pigeon": 2, "email": 1, "": 2}
        for row in rows:
            await assert_lists_match(store, period, row, "channel")
