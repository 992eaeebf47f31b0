"""Team statistics: waits, answers and ratings over a date range; see docs/owners/statistics.md.

An *answer* is a message that ends a wait, so consecutive replies count once. The median and the
90th percentile are observed wait times (nearest rank). A completed wait is attributed to the day on
which it ended, and an ongoing wait to today. A wait continues while the case is snoozed.
"""

from __future__ import annotations

import dataclasses
from typing import Any, Literal

import msgspec
import peewee
from peewee import JOIN, SQL, fn

from zmqchat.features.statistics import sources
from zmqchat.features.statistics.sources import UNFILTERED, DayRange, ReportScope, ReportSource
from zmqchat.features.statistics.topics import TopicFigures, count_topics
from zmqchat.protocol.cases import Rating
from zmqchat.store.accounts import accounts
from zmqchat.store.cases.wait_marks import is_handed_over, restarted_since
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    LabelTable,
    TopicLabelTable,
    fetch_rows,
)

PROMPT_ANSWER_MS = 2 * 60_000

_Grouping = Literal["total", "agent", "site", "team", "label", "day"]


class Figures(msgspec.Struct, rename="camel"):
    """The statistics of an agent, a site, a team, a label or a day, or the total."""

    name: str  # an account, site, team id, label name or date; "" if total or unassigned
    conversations: int = 0  # conversations with at least one answer
    answers: int = 0
    prompt: int = 0  # answers within two minutes
    late: int = 0  # waits longer than two minutes, including ongoing ones
    median_ms: int | None = None  # the median waiting time, including ongoing waits
    p90_ms: int | None = msgspec.field(default=None, name="mostMs")  # the 90th percentile
    good: int = 0  # the number of good ratings
    bad: int = 0


class StatisticsReport(msgspec.Struct, rename="camel"):
    """The statistics of a range of days."""

    waiting: int  # customers who are currently waiting
    longest_ms: int | None  # the longest current wait
    median_ms: int | None  # this field and the next are copied from ``total``
    p90_ms: int | None = msgspec.field(name="mostMs")
    unanswered: int  # waits that ended without an answer, because the case was closed
    helped: int  # waits that ended because the customer said that an article helped
    total: Figures
    per_agent: bool  # false if per-agent statistics are disabled
    agents: list[Figures]
    sites: list[Figures]
    teams: list[Figures]
    labels: list[Figures]
    days: list[Figures]  # every day of the range
    display_names: dict[str, str]
    topics: TopicFigures


def read(
    database: Database, days: DayRange, now_ms: int, scope: ReportScope = UNFILTERED
) -> StatisticsReport:
    """Compute statistics for these days and for the customers who are currently waiting."""
    queue = sources.queued_cases(now_ms).select(scope)
    since = fn.COALESCE(sources.asked_at(), ConversationTable.waiting_since)
    start = restarted_since(since, now_ms)
    ((waiting, oldest),) = fetch_rows(database, queue.select(fn.COUNT(since), fn.MIN(start)))
    group_by = _Aggregator(database, days, now_ms, scope).group_by
    total = group_by("total").get("", Figures(""))
    agents = group_by("agent") if scope.per_agent else {}
    by_day = group_by("day")
    topics = count_topics(database, days.boundaries[0], days.boundaries[-1] - 1, scope)
    labels = {label.name: Figures(label.name) for label in topics.labels} | group_by("label")
    if topics.unlabelled:
        labels.setdefault("", Figures(""))
    return StatisticsReport(
        waiting=waiting,
        longest_ms=None if oldest is None else max(0, now_ms - oldest),
        median_ms=total.median_ms,
        p90_ms=total.p90_ms,
        helped=sources.helped_waits().select(scope, days).count(database),
        unanswered=sources.unanswered_waits().select(scope, days).count(database),
        total=total,
        per_agent=scope.per_agent,
        agents=_busiest_first(agents),
        sites=_busiest_first(group_by("site")),
        teams=_busiest_first(group_by("team")),
        labels=_busiest_first(labels),
        days=[
            msgspec.structs.replace(by_day.get(start_ms, Figures("")), name=date)
            for start_ms, date in days.dates().items()
        ],
        display_names=accounts.display_names(database, [name for name in agents if name]),
        topics=topics,
    )


@dataclasses.dataclass
class _Aggregator:
    """Groups waits and ratings in the database, so that long ranges use little memory."""

    database: Database
    days: DayRange
    now_ms: int
    scope: ReportScope

    def group_by(self, by: _Grouping) -> dict[Any, Figures]:
        rows = fetch_rows(self.database, _summarize(self._waits(by)))
        groups = {name: Figures(str(name), *values) for name, *values in rows}
        counts = [_count_if(CaseEntryTable.kind == str(kind)) for kind in (Rating.GOOD, Rating.BAD)]
        ratings = self._select(sources.ratings(), by, *counts).group_by(SQL("bucket"))
        for name, good, bad in fetch_rows(self.database, ratings):
            figures = groups.setdefault(name, Figures(str(name)))
            figures.good, figures.bad = good, bad
        return groups

    def _waits(self, by: _Grouping) -> Any:
        """Select each wait's group and duration, plus its conversation if it was answered."""
        wait, since = EndedWaitTable, sources.asked_at()
        waited_ms = wait.ended_at - restarted_since(wait.since, wait.ended_at)
        columns = waited_ms.alias("waited"), wait.conversation.alias("answered")
        is_answered = wait.agent.is_null(False) & ~is_handed_over()
        waits = self._select(sources.ended_waits(), by, *columns).where(is_answered)
        start = restarted_since(since, self.now_ms)
        elapsed_ms = peewee.Case(None, [(start < self.now_ms, self.now_ms - start)], 0)
        for cases in (sources.queued_cases(self.now_ms), sources.snoozed_cases(self.now_ms)):
            ongoing = self._select(cases, by, elapsed_ms, SQL("NULL")).where(since.is_null(False))
            waits = waits.union_all(ongoing)
        return waits

    def _select(self, source: ReportSource, by: _Grouping, *columns: Any) -> Any:
        query = source.select(self.scope, self.days)
        if by == "label":
            query = query.join(
                TopicLabelTable, JOIN.LEFT_OUTER, TopicLabelTable.topic == source.topic
            )
            query = query.join(LabelTable, JOIN.LEFT_OUTER)
        keys: dict[_Grouping, Any] = {
            "total": peewee.Value(""),
            "agent": fn.COALESCE(source.agent, ""),
            "site": source.site,
            "team": fn.COALESCE(ConversationTable.team, ""),
            "label": fn.COALESCE(LabelTable.name, ""),
            "day": self.days.truncate(self.database, source.timestamp),
        }
        return query.select(keys[by].alias("bucket"), *columns)


def _summarize(waits: Any) -> Any:
    """Aggregate waits into all fields of `Figures` except the ratings."""
    bucket, waited, answered, share = map(SQL, ("bucket", "waited", "answered", "cumulative"))
    rank = fn.CUME_DIST().over(partition_by=[bucket], order_by=[waited]).alias("cumulative")
    ranked = waits.select_from(bucket, waited, answered, rank)
    return ranked.select_from(
        bucket,
        fn.COUNT(answered.distinct()),
        fn.COUNT(answered),
        _count_if((waited <= PROMPT_ANSWER_MS) & answered.is_null(False)),
        _count_if(waited > PROMPT_ANSWER_MS),
        *(fn.MIN(peewee.Case(None, [(share >= quantile, waited)])) for quantile in (0.5, 0.9)),
    ).group_by(bucket)


def _count_if(condition: Any) -> Any:
    return fn.COUNT(peewee.Case(None, [(condition, 1)]))


def _busiest_first(figures: dict[Any, Figures]) -> list[Figures]:
    return sorted(figures.values(), key=lambda group: (-group.answers, group.name))
