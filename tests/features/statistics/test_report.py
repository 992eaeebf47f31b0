"""Team statistics, compared with a direct count over a random history."""

import asyncio
import collections
import datetime
import math
import random
import zoneinfo
from statistics import median
from typing import Any

import pytest

from tests.features.statistics.history import NAMES, SITES, SPANS, Event, simulate
from tests.features.statistics.periods import read_report
from tests.store.stores import TempDatabase, draft, one_batch, opened, send, store_draft
from zmqchat.errors import Refused
from zmqchat.features.labels import queries as labels
from zmqchat.features.statistics import report as statistics
from zmqchat.features.statistics.ratings import read as read_ratings
from zmqchat.features.statistics.sources import ReportScope, days_between
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import Close, Give, MarkUnanswered, Reopen
from zmqchat.store.cases.case_state import Author


def expected_statistics(events: list[Event], first: str, last: str, zone: str) -> dict[str, Any]:
    """Replay all events in order, and count those in the range."""
    since: dict[str, int] = {}
    assignees: dict[str, str] = {}
    last_agents: dict[str, str] = {}
    closed: set[str] = set()
    answered: set[str] = set()  # in the current topic
    rated: dict[str, tuple[int, str, str]] = {}  # by whom: when first, how, whose
    waits = []
    ratings = []
    for at, customer, what, agent in events:
        if what == "asks":
            since.setdefault(customer, at)
        if what in ("answers", "done") and customer in since:
            waits.append((at, at - since.pop(customer), customer, agent if what != "done" else ""))
        if what == "answers":
            assignees.setdefault(customer, agent or "")
            last_agents[customer] = agent or ""
            answered.add(customer)
        if what == "done":
            closed.add(customer)
        if what == "asks" and customer in closed:
            closed.remove(customer)
            answered.discard(customer)
        if what in ("done", "asks") and customer in rated:
            ratings.append((customer, *rated.pop(customer)))
        if what in ("good", "bad"):
            whose = last_agents.get(customer, "")
            whose = whose if customer in answered or whose == assignees.get(customer) else ""
            begun = rated.get(customer, (at, "", whose))
            rated[customer] = (begun[0], what, begun[2])
    ratings += [(customer, *rating) for customer, rating in rated.items()]

    def day(at: int) -> str:
        moment = datetime.datetime.fromtimestamp(at / 1000, zoneinfo.ZoneInfo(zone))
        return moment.date().isoformat()

    waits = [wait for wait in waits if first <= day(wait[0]) <= last]
    answers = [wait for wait in waits if wait[3]]
    tables: dict[str, Any] = collections.defaultdict(dict)
    get_customer_site = dict(zip(NAMES, SITES, strict=True))
    for at, _, customer, agent in answers:
        keys = {"agents": agent, "sites": get_customer_site[customer], "days": day(at), "total": ""}
        for table, key in keys.items():
            row = tables[table].setdefault(key, [set(), 0, 0, 0])
            row[0].add(customer)
            row[1] += 1
    for customer, at, what, agent in ratings:
        if first <= day(at) <= last:
            keys = {
                "agents": agent,
                "sites": get_customer_site[customer],
                "days": day(at),
                "total": "",
            }
            for table, key in keys.items():
                tables[table].setdefault(key, [set(), 0, 0, 0])[2 if what == "good" else 3] += 1
    now = events[-1].at + 1000
    so_far = [now - at for at in since.values() if first <= day(now) <= last]
    times = sorted([wait[1] for wait in answers] + so_far)
    ranked = [int(median(times)), times[math.ceil(len(times) * 0.9) - 1]] if times else [None, None]
    found = {
        table: {key: (len(row[0]), *row[1:]) for key, row in rows.items()}
        for table, rows in tables.items()
    }
    return {
        "waiting": (len(since), min(since.values(), default=None)),
        "ranked": ranked,
        "unanswered": len(waits) - len(answers),
        **{table: found.get(table, {}) for table in ("agents", "sites", "days", "total")},
    }


def actual_statistics(found: statistics.StatisticsReport, now: int) -> dict[str, Any]:
    """Convert the database's statistics to the same form."""

    def rows(figures: list[statistics.Figures]) -> dict[str, Any]:
        columns = [(one.conversations, one.answers, one.good, one.bad) for one in figures]
        names = [one.name for one in figures]
        assert len(set(names)) == len(names)
        return {name: row for name, row in zip(names, columns, strict=True) if any(row)}

    first = None if found.longest_ms is None else now - found.longest_ms
    return {
        "waiting": (found.waiting, first),
        "ranked": [found.median_ms, found.p90_ms],
        "unanswered": found.unanswered,
        "agents": rows(found.agents),
        "sites": rows(found.sites),
        "days": rows(found.days),
        "total": rows([found.total]),
    }


@pytest.mark.parametrize("seed", [1, pytest.param(2, marks=pytest.mark.large)])
@pytest.mark.long
async def test_statistics_match_history_in_any_range_and_time_zone(
    db: TempDatabase, seed: int
) -> None:
    events = await simulate(db, random.Random(seed))
    now = events[-1].at + 1000
    async with opened(db) as store:
        for first, last, zone in SPANS:
            dates = [datetime.date.fromisoformat(date) for date in (first, last)]
            days = days_between(dates[0], dates[1], zoneinfo.ZoneInfo(zone))
            found = await store.read(read_report, days, now)
            assert len(found.days) == (dates[1] - dates[0]).days + 1
            expected = expected_statistics(events, first, last, zone)
            assert expected["total"], "the span has something to count"
            assert actual_statistics(found, now) == expected


async def test_wait_ended_in_a_batch_is_credited_to_first_answer(db: TempDatabase) -> None:
    now = 1000
    async with opened(db, clock=lambda: now) as store:
        await store_draft(store, draft("u1", "help"))
        now = 5000
        async with one_batch(store, db):
            sent = [
                send(store, draft("u1", "here", agent="anna")),
                send(store, draft("u1", "thanks")),
                send(store, draft("u1", "bye", agent="ben")),
                send(store, draft("u2", "hello, this is the desk", agent="ben")),
                send(store, draft("u3", "nobody answers")),
            ]
        await asyncio.gather(*sent)
        await store_draft(store, draft("u2", "and more", agent="ben"))
    rows = db.run("SELECT since, ended_at, agent FROM ended_wait")
    assert [tuple(row) for row in rows] == [(1000, 5000, "anna")]


async def test_rating_can_be_changed_while_case_is_closed(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store.write(accounts.save_customer, "u1", "Zoe")
        await store_draft(store, draft("u1", "help"))
        await store_draft(store, draft("u1", "here", agent="anna"))
        with pytest.raises(Refused, match="not done"):
            await store.write(cases.rate, "u1", Rating.GOOD, "")
        for _ in range(2):
            await store.write(cases.act, "u1", Close(Author("anna", "Anna")))
            assert await store.read(cases.find_rating, "u1") is None
            before, first = await store.write(cases.rate, "u1", Rating.BAD, "slow")
            after, second = await store.write(cases.rate, "u1", Rating.GOOD, "sorry")
            assert (first.id, first.to, first.agent) == (second.id, "anna", "Zoe")
            assert after.version > before.version
            assert after.entries > before.entries  # so that pages read them again
            assert await store.read(cases.find_rating, "u1") == second
            await store_draft(store, draft("u1", "one more thing"))
        entries = await store.read(case_entries.list_entries, "u1")
        assert [(one.kind, one.msg) for one in entries] == [("done", ""), ("good", "sorry")] * 2


async def test_resumed_wait_counts_once(db: TempDatabase) -> None:
    now = 1000
    async with opened(db, clock=lambda: now) as store:
        await store.write(
            accounts.add_user, "ben", role=Role.AGENT, display_name="Ben", password=None
        )
        for customer in ("u1", "u2"):
            await store_draft(store, draft(customer, "help"))
        now = 2000
        await store_draft(store, draft("u1", "a moment", agent="anna"))
        await store.write(cases.act, "u1", MarkUnanswered(Author("anna", "Anna")))
        await store.write(cases.act, "u2", Close(Author("anna", "Anna")))
        await store.write(cases.act, "u2", Reopen(Author("anna", "Anna")))
        now = 5000
        for customer in ("u1", "u2"):
            await store_draft(store, draft(customer, "here", agent="anna"))
        await store.write(cases.act, "u1", Give(Author("anna", "Anna"), to="ben", seen="anna"))
        await store_draft(store, draft("u1", "hello, I am Ben", agent="ben"))
    rows = db.run("SELECT since, ended_at, agent FROM ended_wait")
    assert [tuple(row) for row in rows] == [(1000, 5000, "anna")] * 2


@pytest.mark.long
async def test_labels_and_agents_get_their_own_waits_and_ratings(db: TempDatabase) -> None:
    now, day = 0, datetime.date(1970, 1, 1)
    days = days_between(day, day, zoneinfo.ZoneInfo("UTC"))
    async with opened(db, clock=lambda: now) as store:
        late, tax = [(await store.write(labels.create, name)).id for name in ("Late", "Tax")]
        topics = ([late, tax], "anna", 200_000, Rating.BAD), ([tax], "ben", 4000, Rating.GOOD)
        for ids, agent, wait_ms, rating in topics:
            now += 1000
            await store_draft(store, draft("u1", "help"))
            now += wait_ms
            await store_draft(store, draft("u1", "here", agent=agent))
            await store.write(labels.apply, "u1", ids, [])
            await store.write(cases.act, "u1", Close(Author(agent, agent)))
            now += 1000
            await store.write(cases.rate, "u1", rating, f"about {agent}")
        now += 1000
        await store_draft(store, draft("u1", "one more question"))
        now += 900_000

        report = await store.read(read_report, days, now)
        assert report.total == statistics.Figures(
            "", 1, 2, 1, 2, 200_000, 900_000, 1, 1, 2, 102_000, 0, 0, 0, False
        )
        assert report.days[0].p90_ms == 900_000
        assert [(row.name, row.median_ms, row.good, row.bad) for row in report.labels] == [
            ("Tax", 102_000, 1, 1),
            ("Late", 200_000, 0, 1),
            ("", 900_000, 0, 0),
        ]
        for scope, wait_ms in (ReportScope(label=late), 200_000), (ReportScope(agent="ben"), 4000):
            report = await store.read(read_report, days, now, scope)
            assert (report.p90_ms, report.waiting, report.topics.done) == (wait_ms, 0, 1)
        for offset, comment in enumerate(["about anna", "about ben"]):
            page = await store.read(read_ratings, days, ReportScope(label=tax), offset, 1)
            assert (page.good, page.bad, [row.msg for row in page.ratings]) == (1, 1, [comment])
