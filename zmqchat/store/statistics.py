"""Team statistics: waiting customers, and the answers and ratings of a range of days.

An answer is a message that ends a wait, so consecutive messages count once. The median and the 90th
percentile are actual waiting times (nearest rank). Waits are attributed to the day they ended.
"""

from __future__ import annotations

import bisect
import datetime
import itertools
import zoneinfo
from collections.abc import Callable, Collection, Sequence
from typing import Any, NamedTuple

import msgspec
import peewee
from peewee import fn

from zmqchat.protocol.cases import ClosingReason, Rating
from zmqchat.protocol.names import get_customer_site
from zmqchat.store import accounts
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import CaseEntryTable, ConversationTable, EndedWaitTable
from zmqchat.store.topic_statistics import TopicFigures, count_topics

DAY_MS = 24 * 3600 * 1000


class Figures(msgspec.Struct, rename="camel"):
    """The statistics of an agent, a site or a day, or the total."""

    name: str  # an account, a site or a date; "" for the total, or if unknown
    conversations: int = 0  # conversations with at least one answer
    answers: int = 0
    good: int = 0  # ratings
    bad: int = 0


class Numbers(msgspec.Struct, rename="camel"):
    """The statistics of a range of days."""

    waiting: int  # customers who are currently waiting
    longest_ms: int | None  # the longest current wait
    median_ms: int | None  # median time from the first unanswered message to the answer
    most_ms: int | None  # 90th percentile of the waiting time
    unanswered: int  # waits that ended without an answer, because the case was closed
    total: Figures
    agents: list[Figures]
    sites: list[Figures]
    days: list[Figures]  # every day of the range
    display_names: dict[str, str]
    topics: TopicFigures


class DayRange(NamedTuple):
    """Days in a time zone. ``boundaries`` has each day's start, then the last day's end."""

    first: datetime.date
    boundaries: Sequence[int]  # milliseconds since 1970

    def dates(self) -> dict[int, str]:
        """Return the ISO date of each day, keyed by its start time."""
        days = enumerate(self.boundaries[:-1])
        return {ms: (self.first + datetime.timedelta(number)).isoformat() for number, ms in days}

    def start_of(self, ms: int) -> int:
        return self.boundaries[bisect.bisect_right(self.boundaries, ms) - 1]


def days_between(first: datetime.date, last: datetime.date, zone: zoneinfo.ZoneInfo) -> DayRange:
    midnight = datetime.time()
    dates = [first + datetime.timedelta(n) for n in range((last - first).days + 2)]
    starts = [datetime.datetime.combine(date, midnight, zone) for date in dates]
    return DayRange(first, [int(start.timestamp() * 1000) for start in starts])


class _RatingRow(NamedTuple):
    """A rating, with the keys that it is counted by."""

    is_good: bool
    agent: str | None
    site: str
    day: int  # the beginning of the day


def read(
    database: Database, days: DayRange, now_ms: int, teams: Collection[str] | None = None
) -> Numbers:
    """Compute the statistics of these days, and of the customers who are currently waiting.

    With ``teams``, count only the conversations that currently belong to one of them.
    """
    waits = ConversationTable.select(
        fn.COUNT(ConversationTable.id), fn.MIN(ConversationTable.waiting_since)
    )
    if teams is not None:
        waits = waits.where(ConversationTable.team.in_(sorted(teams)))
    ((waiting, since),) = _rows(
        database, waits.where(ConversationTable.waiting_since.is_null(False))
    )
    in_range = EndedWaitTable.ended_at.between(days.boundaries[0], days.boundaries[-1] - 1)
    if teams is not None:
        in_range &= EndedWaitTable.conversation.in_(_conversations_in(teams))
    answered = in_range & EndedWaitTable.agent.is_null(False)
    ratings = _ratings(database, days, teams)

    def by(key: Any, key_of: Callable[[_RatingRow], Any]) -> dict[Any, Figures]:
        return _aggregate(
            database, answered, key, [(key_of(item), item.is_good) for item in ratings]
        )

    total = by(peewee.Value(0), lambda _: 0).get(0, Figures(""))
    agents = by(EndedWaitTable.agent, lambda item: item.agent)
    by_day = by(_truncate_to_day(database, EndedWaitTable.ended_at, days), lambda item: item.day)
    return Numbers(
        waiting=waiting,
        longest_ms=None if since is None else max(0, now_ms - since),
        median_ms=_percentile(database, answered, total.answers, 50),
        most_ms=_percentile(database, answered, total.answers, 90),
        unanswered=_count_unanswered(database, in_range),
        total=msgspec.structs.replace(total, name=""),
        agents=_busiest_first(agents),
        sites=_busiest_first(by(EndedWaitTable.site, lambda item: item.site)),
        days=[
            msgspec.structs.replace(by_day.get(begin, Figures("")), name=date)
            for begin, date in days.dates().items()
        ],
        display_names=accounts.display_names(database, [name for name in agents if name]),
        topics=count_topics(database, days.boundaries[0], days.boundaries[-1] - 1, teams),
    )


def _count_unanswered(database: Database, in_range: Any) -> int:
    """Count the waits that ended without an answer, unless the customer only said thanks."""
    wait, entry = EndedWaitTable, CaseEntryTable
    thanks = entry.select().where(
        entry.conversation == wait.conversation,
        entry.create_time == wait.ended_at,
        entry.reason == str(ClosingReason.THANKS),
    )
    query = wait.select().where(in_range, wait.agent.is_null(), ~fn.EXISTS(thanks))
    return int(query.count(database))


def _conversations_in(teams: Collection[str]) -> Any:
    query = ConversationTable.select(ConversationTable.id)
    return query.where(ConversationTable.team.in_(sorted(teams)))


def _aggregate(
    database: Database, answered: Any, key: Any, ratings: list[tuple[Any, bool]]
) -> dict[Any, Figures]:
    """Group answers by a column, and add ``ratings``, each given with its key."""
    conversations = fn.COUNT(EndedWaitTable.conversation.distinct())
    query = EndedWaitTable.select(key.alias("name"), conversations, fn.COUNT(EndedWaitTable.id))
    rows = _rows(database, query.where(answered).group_by(peewee.SQL("name")))
    groups = {name: Figures(str(name), *counts) for name, *counts in rows}
    for name, is_good in ratings:
        figures = groups.setdefault(name, Figures(str(name or "")))
        figures.good += is_good
        figures.bad += not is_good
    return groups


def _busiest_first(figures: dict[Any, Figures]) -> list[Figures]:
    return sorted(figures.values(), key=lambda item: (-item.answers, item.name))


def _percentile(database: Database, answered: Any, answers: int, percent: int) -> int | None:
    """Return the time within which this percentage of customers was answered."""
    waited = EndedWaitTable.ended_at - EndedWaitTable.since
    offset = max(0, (answers * percent + 99) // 100 - 1)
    query = EndedWaitTable.select(waited).where(answered).order_by(waited).limit(1).offset(offset)
    wait_ms: int | None = query.bind(database).scalar()
    return wait_ms


def _truncate_to_day(database: Database, column: Any, days: DayRange) -> Any:
    """Build an SQL expression that truncates a timestamp to its day, allowing for DST changes."""
    on_server = isinstance(database, peewee.MySQLDatabase)

    def day_start(start: int) -> Any:
        # SQLite may lack MOD(), and the MySQL driver treats % as a placeholder.
        elapsed = column - start
        remainder = peewee.Expression(elapsed, peewee.OP.MOD, DAY_MS)
        return column - (fn.MOD(elapsed, DAY_MS) if on_server else remainder)

    changes: list[tuple[Any, Any]] = []
    start = days.boundaries[0]
    for begin, end in itertools.pairwise(days.boundaries):
        if end - begin != DAY_MS:
            changes += [(column < begin, day_start(start)), (column < end, begin)]
            start = end
    return peewee.Case(None, changes, day_start(start)) if changes else day_start(start)


def _ratings(database: Database, days: DayRange, teams: Collection[str] | None) -> list[_RatingRow]:
    """Read all ratings: there is at most one each time that a case is closed."""
    columns = (
        CaseEntryTable.kind,
        CaseEntryTable.given_to,
        CaseEntryTable.author,
        CaseEntryTable.create_time,
    )
    in_range = CaseEntryTable.create_time.between(days.boundaries[0], days.boundaries[-1] - 1)
    query = CaseEntryTable.select(*columns).where(CaseEntryTable.kind.in_(list(Rating)) & in_range)
    if teams is not None:
        query = query.where(CaseEntryTable.conversation.in_(_conversations_in(teams)))
    return [
        _RatingRow(kind == Rating.GOOD, agent, get_customer_site(customer), days.start_of(at))
        for kind, agent, customer, at in _rows(database, query)
    ]


def _rows(database: Database, query: Any) -> list[Any]:
    return list(query.tuples().bind(database))
