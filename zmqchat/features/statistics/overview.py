"""The figures of the statistics page: in total, by day, by hour of the week, and by group."""

import array
import bisect
import collections
import math
from collections.abc import Collection, Iterator, Mapping, Sequence

import msgspec

from zmqchat.config.targets import DeadlineRules
from zmqchat.features.labels import queries as labels
from zmqchat.features.statistics import facts
from zmqchat.features.statistics.facts import Fact, FactKind, Grouping, Period
from zmqchat.features.statistics.sources import DAY_MS
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.settings import past_rules

_HOUR_MS = 3600_000
_MAX_SCHEDULE_DAYS = 28  # enough to see past days off


class Summary(msgspec.Struct, rename="camel"):
    """The figures of a period, a day or a group."""

    key: str  # a date, or one of `Fact.group_keys`; "" for the total or none
    name: str  # the display name of a label or an agent; otherwise the key
    conversations: int  # conversations with at least one answer
    unanswered: int  # waits that ended without an answer, because the case was closed
    usual_wait_ms: int | None  # the median wait in opening hours, including ongoing waits
    p90_wait_ms: int | None  # the shortest of these waits that 90% did not exceed
    good: int  # the number of good ratings
    bad: int
    helped: int  # waits that ended because the customer said that an article helped
    answers: int  # without those to imported questions, which have no target
    within_target: int  # the answers that came within their channel's target
    missed_target: int  # the late answers, and the waits that are overdue or were closed overdue
    topics_closed: int
    usual_time_to_done_ms: int | None  # the median from the first question, in opening hours
    # The topics in which a bot answered or handed over. They count only in its own figures.
    bot_solved: int  # the customer confirmed that they were solved
    bot_unconfirmed: int  # they ended without that, and without a person
    bot_handed_over: int  # they went to a person
    is_bot: bool = False  # a bot's row by agent, or the total if the filter selects a bot
    incoming: int | None = None  # conversations in which a wait began; null for a group


class BusyHour(msgspec.Struct, rename="camel"):
    """One hour of one weekday."""

    conversations: int  # those in which a wait began in this hour
    is_open: bool


class Overview(msgspec.Struct, rename="camel"):
    """The figures of a range of days."""

    total: Summary
    days: list[Summary]  # every day, or every `step` days, keyed by the first one
    busy_hours: list[list[BusyHour]]  # 7 weekdays from Monday, with 24 hours each
    has_hours: bool  # whether opening hours apply to any of the waits
    per_agent: bool  # false if per-agent statistics are disabled
    has_sites: bool  # whether any of the waits or ratings belongs to a site
    is_cut_off: bool  # whether `lag` left out the end of the period
    omitted_junk: int  # the conversations that were left out as junk


class _MeasuredFact(msgspec.Struct, gc=False):
    """A fact with the values that are expensive to compute."""

    fact: Fact
    waited_ms: int | None
    is_late: bool


def _measure(counted: list[Fact]) -> Iterator[list[_MeasuredFact]]:
    """Yield a list for each kind. Tallies count such lists much faster than single facts."""
    for kind in {fact.kind for fact in counted}:
        yield [
            _MeasuredFact(fact, fact.waited_ms() if fact.has_duration else None, fact.is_late())
            for fact in counted
            if fact.kind is kind
        ]


def _median(values: Sequence[int]) -> int | None:
    """Return the median of sorted values, as a spreadsheet computes it.

    >>> _median([15, 120]), _median([1, 15, 120])
    (67, 15)
    """
    middle = len(values) // 2
    return (values[middle] + values[~middle]) // 2 if values else None


class _Tally:
    def __init__(self) -> None:
        self._counts = dict.fromkeys(FactKind, 0)
        self._answered = array.array("q")  # far smaller than a set
        self._waits = array.array("q")
        self._times_to_done = array.array("q")
        self._within_target = self._missed_target = 0
        self.is_bot = False

    def add(self, same_kind: list[_MeasuredFact]) -> None:
        kind = same_kind[0].fact.kind
        durations = [one.waited_ms for one in same_kind if one.waited_ms is not None]
        late = sum([one.is_late for one in same_kind])
        (self._times_to_done if kind is FactKind.TOPIC else self._waits).extend(durations)
        self._missed_target += late
        if kind is FactKind.ANSWERED:
            self._answered.extend([one.fact.conversation for one in same_kind])
            self._within_target += len(durations) - late
        self._counts[kind] += len(durations if kind is FactKind.ANSWERED else same_kind)

    def summarize(self, key: str, name: str) -> Summary:
        waits, counts = sorted(self._waits), self._counts
        return Summary(
            key,
            name,
            conversations=len(set(self._answered)),
            unanswered=counts[FactKind.UNANSWERED],
            usual_wait_ms=_median(waits),
            p90_wait_ms=waits[math.ceil(0.9 * len(waits)) - 1] if waits else None,
            good=counts[FactKind.GOOD],
            bad=counts[FactKind.BAD],
            helped=counts[FactKind.HELPED],
            answers=counts[FactKind.ANSWERED],
            within_target=self._within_target,
            missed_target=self._missed_target,
            topics_closed=counts[FactKind.TOPIC],
            usual_time_to_done_ms=_median(sorted(self._times_to_done)),
            bot_solved=counts[FactKind.BOT_SOLVED],
            bot_unconfirmed=counts[FactKind.BOT_UNCONFIRMED],
            bot_handed_over=counts[FactKind.BOT_HANDED_OVER],
            is_bot=self.is_bot,
        )


class _PeriodTally(_Tally):
    """Also counts the conversations that came in, whenever and however their waits ended."""

    def __init__(self) -> None:
        super().__init__()
        self._incoming = array.array("q")

    def add_questions(self, questions: list[Fact]) -> None:
        self._incoming.extend([fact.conversation for fact in questions])

    def summarize(self, key: str, name: str) -> Summary:
        summary = super().summarize(key, name)
        summary.incoming = len(set(self._incoming))
        return summary


class DayTallies:
    """Counts facts per ``step`` days."""

    def __init__(self, period: Period, step: int) -> None:
        self._dates = period.days.dates()
        self._starts = period.days.boundaries[:-1:step]
        self._tallies = [_PeriodTally() for _ in self._starts]

    def add(self, same_kind: list[_MeasuredFact]) -> None:
        for tally, part in self._split(same_kind, [one.fact.at for one in same_kind]):
            tally.add(part)

    def add_questions(self, questions: list[Fact]) -> None:
        for tally, part in self._split(questions, [fact.since for fact in questions]):
            tally.add_questions(part)

    def _split[Item](
        self, items: list[Item], times: list[int]
    ) -> list[tuple[_PeriodTally, list[Item]]]:
        parts = collections.defaultdict(list)
        for item, ms in zip(items, times, strict=True):
            parts[bisect.bisect_right(self._starts, ms) - 1].append(item)
        return [(self._tallies[index], part) for index, part in parts.items()]

    def summarize(self) -> list[Summary]:
        return [
            tally.summarize(self._dates[start], self._dates[start])
            for start, tally in zip(self._starts, self._tallies, strict=True)
        ]


class GroupTallies:
    """Counts facts per group."""

    def __init__(self, by: Grouping) -> None:
        self._by = by
        self._tallies: dict[str, _Tally] = collections.defaultdict(_Tally)

    def add(self, same_kind: list[_MeasuredFact]) -> None:
        parts, by = collections.defaultdict(list), self._by
        for one in same_kind:
            for key in one.fact.group_keys(by):
                parts[key].append(one)
        for key, part in parts.items():
            self._tallies[key].is_bot = self._by == "agent" and bool(part[0].fact.has_bot)
            self._tallies[key].add(part)

    def summarize(self, database: Database) -> list[Summary]:
        """Return the figures of each group that has any, the one with most conversations first."""
        names: dict[str, str] = {}
        if self._by == "agent":
            names = accounts.display_names(database, list(self._tallies))
        elif self._by == "label":
            names = {str(label.id): label.name for label in labels.read(database)}
        rows = [tally.summarize(key, names.get(key, key)) for key, tally in self._tallies.items()]
        return sorted(rows, key=lambda row: (row.key == "", -row.conversations, row.name))


def read(
    database: Database,
    period: Period,
    step: int = 1,
    groups: Mapping[Grouping, GroupTallies] | None = None,
    weeks: DayTallies | None = None,
    *,
    counts_incoming: bool = True,
) -> Overview:
    """Return the overview. ``groups`` and ``weeks`` count the same facts, without another read."""
    groups = groups or {}
    total, days, has_sites = _PeriodTally(), DayTallies(period, step), False
    by_time: list[_PeriodTally | DayTallies] = [total, days, weeks] if weeks else [total, days]
    agents = groups.get("agent")
    tallies = [*by_time, *(group for group in groups.values() if group is not agents)]
    used: set[tuple[DeadlineRules, str]] = set()  # the rules and site of each measured wait
    asked: dict[tuple[int, int], set[int]] = collections.defaultdict(set)
    junk = facts.find_unanswered_junk(database, period)

    def add_questions(questions: list[Fact]) -> None:
        for fact in questions:
            asked[period.hour_of_week(fact.since)].add(fact.conversation)
        for tally in by_time:
            tally.add_questions(questions)

    kinds = period.list_kinds(by_agent=agents is not None)
    for batch in facts.read(database, period, kinds, by="label" if "label" in groups else None):
        junk.update([fact.conversation for fact in batch if fact.is_junk])
        if counts_incoming:
            add_questions(period.select_questions(batch))
        counted = period.select_counted(batch)
        has_bots = any(fact.has_bot for fact in batch)  # then the agents' rows count other facts
        for measured in _measure(counted):
            for tally in [*tallies, agents] if agents and not has_bots else tallies:
                tally.add(measured)
        if agents and has_bots:
            for measured in _measure(period.select_counted(batch, "agent")):
                agents.add(measured)
        total.is_bot |= period.scope.agent is not None and has_bots and bool(counted)
        has_sites = has_sites or any(fact.site for fact in counted)
        used.update([(fact.rules, fact.hours_site) for fact in counted if fact.has_duration])
    for questions in facts.read_outlasting(database, period) if counts_incoming else ():
        add_questions(questions)
    rules_at = past_rules.read(database, period.deadlines)
    used = used or {(rules_at(period.days.boundaries[-1]), "")}
    open_hours = _find_open_hours(period, rules_at, {site for _, site in used})
    return Overview(
        total=total.summarize("", ""),
        days=days.summarize(),
        busy_hours=[
            [BusyHour(len(asked[day, hour]), (day, hour) in open_hours) for hour in range(24)]
            for day in range(7)
        ],
        has_hours=any(rules.open_times[site].has_hours for rules, site in used),
        per_agent=period.scope.per_agent,
        has_sites=has_sites,
        is_cut_off=period.lag_days > 0 and period.cutoff_ms() < period.days.boundaries[-1],
        omitted_junk=len(junk),
    )


def _find_open_hours(
    period: Period, rules_at: past_rules.RulesAt, sites: Collection[str]
) -> set[tuple[int, int]]:
    """Return the hours of the week in which any of these sites was open."""
    boundaries = period.days.boundaries
    length = min(max(len(boundaries) - 1, 7), _MAX_SCHEDULE_DAYS) * DAY_MS + _HOUR_MS
    return {
        period.hour_of_week(start)
        for start in range(boundaries[-1] - length, boundaries[-1], _HOUR_MS)
        if any(
            rules_at(start + _HOUR_MS).open_times[site].between(start, start + _HOUR_MS)
            for site in sites
        )
    }


def read_groups(database: Database, period: Period, by: Grouping) -> list[Summary]:
    tallies = GroupTallies(by)
    for batch in facts.read(database, period, period.list_kinds(by_agent=by == "agent"), by):
        for measured in _measure(period.select_counted(batch, by)):
            tallies.add(measured)
    return tallies.summarize(database)
