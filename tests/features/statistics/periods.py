"""Builds periods, and compares their figures with their lists."""

import dataclasses
import datetime
import statistics
import zoneinfo

from zmqchat.config import Config
from zmqchat.config.sections.auth import Auth
from zmqchat.config.sections.sites import Site
from zmqchat.config.sections.support import Hours
from zmqchat.config.targets import DeadlineRules
from zmqchat.features.statistics import listing, report
from zmqchat.features.statistics.facts import Period
from zmqchat.features.statistics.listing import Selection
from zmqchat.features.statistics.sources import ReportScope, days_between

UNFILTERED = ReportScope()
SHOP_HOURS = {"shop": Hours(time_zone="UTC", mon="9:00-17:00", fri="9:00-17:00")}


def make_period(first, last, zone, now, hours=SHOP_HOURS):
    time_zone = zoneinfo.ZoneInfo(zone)
    days = days_between(*map(datetime.date.fromisoformat, (first, last)), time_zone)
    sites = [Site(name=name, hours=own) for name, own in hours.items()]
    rules = DeadlineRules(Config(nodes=[], auth=Auth(sites=sites)))
    return Period(days, time_zone, now, UNFILTERED, rules)


def read_report(database, days, now, scope=UNFILTERED):
    """Read what ``/api/numbers`` returns for a shop without opening hours."""
    period = make_period(str(days.first), str(days.last), "UTC", now, hours={})
    return report.read(database, dataclasses.replace(period, days=days, scope=scope))


async def list_all(store, period, selection):
    rows, size = [], 40
    while True:
        page = await store.read(listing.read, period, selection, len(rows), size)
        rows += page.rows
        if len(page.rows) < size:
            assert page.count == len(rows)
            return rows


async def assert_lists_match(store, period, summary, by=None):
    conversations, unanswered, waits, ratings = [
        await list_all(store, period, Selection(figure, by, summary.key if by else ""))
        for figure in ("conversations", "unanswered", "wait", "ratings")
    ]
    assert len({row.conversation for row in conversations}) == len(conversations)
    assert (len(conversations), len(unanswered)) == (summary.conversations, summary.unanswered)
    times = [row.waited_ms for row in waits]
    assert times == sorted(times, reverse=True)
    assert len({(row.conversation, row.time) for row in waits}) == len(waits)
    assert (int(statistics.median(times)) if times else None) == summary.usual_wait_ms
    judged = await list_all(store, period, Selection("target", by, summary.key if by else ""))
    expected = [True] * summary.missed_target + [False] * summary.within_target
    assert [row.is_late for row in judged] == expected
    topics, timed = [
        await list_all(store, period, Selection(figure, by, summary.key if by else ""))
        for figure in ("topics", "time_to_done")
    ]
    times = [row.waited_ms for row in timed]
    assert (len(topics), times) == (summary.topics_closed, sorted(times, reverse=True))
    assert (int(statistics.median(times)) if times else None) == summary.usual_time_to_done_ms
    assert [row.rating for row in ratings] == ["bad"] * summary.bad + ["good"] * summary.good
    for figure in ("bot_solved", "bot_unconfirmed", "bot_handed_over") if summary.is_bot else ():
        listed = await list_all(store, period, Selection(figure, by, summary.key if by else ""))
        assert len(listed) == getattr(summary, figure)
