"""The response of ``/api/numbers``: the figures of `overview`, under this route's own names."""

import msgspec
from peewee import fn

from zmqchat.features.labels import queries as labels
from zmqchat.features.statistics import overview, sources
from zmqchat.features.statistics.facts import Grouping, Period
from zmqchat.features.statistics.overview import GroupTallies, Summary
from zmqchat.store.cases import wait_marks
from zmqchat.store.cases.wait_clock import WaitClock
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import ConversationTable, fetch_rows

_GROUPINGS: tuple[Grouping, ...] = ("agent", "site", "team", "label")


class Figures(msgspec.Struct, rename="camel"):
    """The statistics of an agent, a site, a team, a label or a day, or the total."""

    name: str  # an account, site, team id, label name or date; "" if total or unassigned
    conversations: int  # conversations with at least one answer
    answers: int
    prompt: int  # the answers within their target
    late: int  # the waits that missed their target
    median_ms: int | None  # the median wait in opening hours, including ongoing waits
    p90_ms: int | None = msgspec.field(name="mostMs")  # the 90th percentile
    good: int  # the number of good ratings
    bad: int
    topics_closed: int
    usual_time_to_done_ms: int | None
    bot_solved: int  # a bot's topics that the customer confirmed as solved
    bot_unconfirmed: int  # those that ended without that, and without a person
    bot_handed_over: int  # those that went to a person
    is_bot: bool  # a bot's row, which is not part of the total


class LabelFigures(labels.Label, frozen=True):
    """The closed topics with a label."""

    done: int


class TopicFigures(msgspec.Struct):
    """The closed topics. A topic counts for each of its labels."""

    done: int
    unlabelled: int
    labels: list[LabelFigures]  # most used first


class StatisticsReport(msgspec.Struct, rename="camel"):
    """The statistics of a range of days."""

    waiting: int  # customers who are currently waiting
    longest_ms: int | None  # the longest current wait, including closed hours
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


def read(database: Database, period: Period) -> StatisticsReport:
    """Compute statistics for a period and for the customers who are currently waiting."""
    per_agent = period.scope.per_agent
    groups = {by: GroupTallies(by) for by in _GROUPINGS if by != "agent" or per_agent}
    found = overview.read(database, period, groups=groups, counts_incoming=False)
    rows = {by: tallies.summarize(database) for by, tallies in groups.items()}
    agents, total = rows.get("agent", []), found.total
    starts = _read_queue_starts(database, period)
    return StatisticsReport(
        waiting=len(starts),
        longest_ms=max(0, period.now_ms - min(starts)) if starts else None,
        median_ms=total.usual_wait_ms,
        p90_ms=total.p90_wait_ms,
        unanswered=total.unanswered,
        helped=total.helped,
        total=_rename("", total),
        per_agent=per_agent,
        agents=_busiest_first([_rename(row.key, row) for row in agents]),
        sites=_busiest_first([_rename(row.key, row) for row in rows["site"]]),
        teams=_busiest_first([_rename(row.key, row) for row in rows["team"]]),
        labels=_busiest_first([_rename(row.name, row) for row in rows["label"]]),
        days=[_rename(row.key, row) for row in found.days],
        display_names={row.key: row.name for row in agents if row.key},
        topics=_list_topics(database, total, rows["label"]),
    )


def _read_queue_starts(database: Database, period: Period) -> list[int]:
    """Return when the wait of each queued customer began."""
    since = fn.COALESCE(sources.question_time(), ConversationTable.waiting_since)
    queue = sources.queued_cases(period.now_ms).select(period.scope)
    waits = dict(fetch_rows(database, queue.select(ConversationTable.customer, since)))
    clock = WaitClock(wait_marks.read(database, waits))
    return [clock.start(customer, since, period.now_ms) for customer, since in waits.items()]


def _list_topics(database: Database, total: Summary, by_label: list[Summary]) -> TopicFigures:
    done = {row.key: row.topics_closed for row in by_label}
    rows = [
        LabelFigures(label.id, label.name, label.colour, count)
        for label in labels.read(database)
        if (count := done.get(str(label.id)))
    ]
    rows.sort(key=lambda row: -row.done)
    return TopicFigures(total.topics_closed, done.get("", 0), rows)


def _rename(name: str, summary: Summary) -> Figures:
    return Figures(
        name,
        conversations=summary.conversations,
        answers=summary.answers,
        prompt=summary.within_target,
        late=summary.missed_target,
        median_ms=summary.usual_wait_ms,
        p90_ms=summary.p90_wait_ms,
        good=summary.good,
        bad=summary.bad,
        topics_closed=summary.topics_closed,
        usual_time_to_done_ms=summary.usual_time_to_done_ms,
        bot_solved=summary.bot_solved,
        bot_unconfirmed=summary.bot_unconfirmed,
        bot_handed_over=summary.bot_handed_over,
        is_bot=summary.is_bot,
    )


def _busiest_first(rows: list[Figures]) -> list[Figures]:
    return sorted(rows, key=lambda row: (-row.answers, row.name))
