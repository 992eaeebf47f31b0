"""Reads everything that *Over time* shows, as the rows of its export."""

import dataclasses
import datetime
import math
from typing import NamedTuple

from zmqchat.features.statistics import bot_topics, overview
from zmqchat.features.statistics.facts import Grouping, Period
from zmqchat.features.statistics.overview import DayTallies, GroupTallies, Overview, Summary
from zmqchat.features.statistics.sources import days_between
from zmqchat.store.db.dialects.base import Database

_WEEK_DAYS = 7
_SINGLE_DAYS = 14  # the page's chart shows longer periods by week
_GROUPINGS: tuple[Grouping, ...] = ("agent", "label", "team", "site", "channel")


class ExportedRow(NamedTuple):
    """The figures of a period, a day, a week or a group."""

    by: str
    name: str
    summary: Summary


class PageFigures(NamedTuple):
    """The content of an export."""

    overview: Overview
    rows: list[ExportedRow]
    has_bots: bool  # whether or not they did anything, so that each period has the same columns


def read(database: Database, period: Period) -> PageFigures:
    groups = {by: GroupTallies(by) for by in _GROUPINGS if by != "agent" or period.scope.per_agent}
    weeks = DayTallies(period, _WEEK_DAYS)
    current = overview.read(database, period, groups=groups, weeks=weeks)
    is_weekly = len(current.days) > _SINGLE_DAYS
    earlier = _previous_period(period)
    previous = overview.read(database, earlier, _WEEK_DAYS if is_weekly else 1)
    rows = [
        ExportedRow("total", _describe_days(period), current.total),
        ExportedRow("previous", _describe_days(earlier), previous.total),
    ]
    for by, tallies in groups.items():
        rows += _to_rows(by, tallies.summarize(database))
    if is_weekly:
        rows += _to_rows("week", weeks.summarize())
    rows += _to_rows("day", current.days)
    rows += _to_rows("previous_week" if is_weekly else "previous_day", previous.days)
    has_bots = period.scope.per_agent and bool(bot_topics.list_bots(database))
    return PageFigures(current, rows, has_bots)


def _to_rows(by: str, summaries: list[Summary]) -> list[ExportedRow]:
    return [ExportedRow("bot" if one.is_bot else by, one.name, one) for one in summaries]


def _previous_period(period: Period) -> Period:
    """Go back by whole weeks, as the page does, so that the weekdays match."""
    days = period.days
    shift = datetime.timedelta(weeks=math.ceil(len(days.dates()) / _WEEK_DAYS))
    earlier = days_between(days.first - shift, days.last - shift, period.zone)
    return dataclasses.replace(period, days=earlier, lag_days=shift.days)


def _describe_days(period: Period) -> str:
    if (
        period.lag_days
        and period.days.boundaries[0] <= period.cutoff_ms() < period.days.boundaries[-1]
    ):
        cutoff = datetime.datetime.fromtimestamp(period.cutoff_ms() / 1000, period.zone)
        return f"{period.days.first} – {cutoff:%Y-%m-%d %H:%M}"
    return f"{period.days.first} – {period.days.last}"
