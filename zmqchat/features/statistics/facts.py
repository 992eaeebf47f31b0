"""Reads the waits, ratings and topics of a period, one by one.

All figures count these *facts*, and the lists show them, so the page, the API and the file agree.
"""

import dataclasses
import datetime
import enum
import functools
import itertools
import math
import operator
import zoneinfo
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Any, Literal

import msgspec
from peewee import SQL, Case, Value, fn

from zmqchat.config.targets import DeadlineRules
from zmqchat.features.statistics import bot_topics, sources
from zmqchat.features.statistics.bot_topics import Act, BotOutcome
from zmqchat.features.statistics.later_closings import LaterClosings
from zmqchat.features.statistics.sources import DayRange, ReportScope, ReportSource
from zmqchat.features.statistics.topic_labels import TopicLabels, keep_labelled
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import case_history, topics, wait_marks
from zmqchat.store.cases.case_state import WaitEnd
from zmqchat.store.cases.thanks import is_question, is_thanks, may_be_thanks
from zmqchat.store.cases.wait_clock import WaitClock
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.slow_work import stop_if_abandoned
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    MessageTable,
    TopicTable,
    UserTable,
    fetch_rows,
)
from zmqchat.store.models.desk import WaitMarkTable
from zmqchat.store.settings import past_rules

Grouping = Literal["label", "agent", "team", "site", "channel"]

_DAYS_PER_QUERY = 7  # limits the rows in memory
_LOOKAHEAD_DAYS = 90  # limits the search for waits that outlasted a period
_QUARTER_MS = 15 * 60_000  # every time zone's hours begin on a quarter of a UTC hour


class FactKind(enum.IntEnum):
    """What happened."""

    ANSWERED = enum.auto()
    WAITING = enum.auto()
    UNANSWERED = enum.auto()
    HELPED = enum.auto()
    OTHER_END = enum.auto()  # a bot ended the wait, or no answer was owed; counts only if late
    GOOD = enum.auto()
    BAD = enum.auto()
    TOPIC = enum.auto()  # it was closed
    # A topic in which a bot acted, at the time of its first answer or handover; see `BotOutcome`.
    BOT_SOLVED = enum.auto()
    BOT_UNCONFIRMED = enum.auto()
    BOT_HANDED_OVER = enum.auto()


TIMED = frozenset({FactKind.ANSWERED, FactKind.WAITING})  # these make up the usual wait
QUESTIONS = TIMED | {FactKind.UNANSWERED, FactKind.HELPED}
WITH_TARGET = TIMED | {FactKind.UNANSWERED, FactKind.OTHER_END}
RATINGS = frozenset({FactKind.GOOD, FactKind.BAD})
_KIND_OF_OUTCOME = {
    BotOutcome.SOLVED: FactKind.BOT_SOLVED,
    BotOutcome.UNCONFIRMED: FactKind.BOT_UNCONFIRMED,
    BotOutcome.HANDED_OVER: FactKind.BOT_HANDED_OVER,
}
_BOT_TOPICS = frozenset(_KIND_OF_OUTCOME.values())
_PAST = (  # in the order of reading
    *(FactKind.ANSWERED, FactKind.UNANSWERED, FactKind.HELPED),
    *(FactKind.GOOD, FactKind.BAD, FactKind.TOPIC),
)
_WITH_DURATION = TIMED | {FactKind.TOPIC}
_LOCATE = operator.attrgetter("conversation", "at")
_KINDS = {int(kind): kind for kind in FactKind}


class Fact(msgspec.Struct, gc=False):
    """A wait, a rating, a closed topic, or a bot's topic."""

    kind: FactKind
    rules: DeadlineRules  # the targets and opening hours that applied when it ended
    id: int  # of its row: the ended wait, the waiting conversation, the rating's entry or the topic
    since: int  # the time of the question; for a rating, the same as ``at``
    stored_since: int  # differs for a mail that was read late, or a case that the team requeued
    at: int  # the time that decides its day
    conversation: int
    customer: str
    site: str
    agent: str | None
    team: str | None
    has_bot: bool  # its agent is a bot
    is_timed: bool = True  # false if the question was imported before it had an answer
    is_junk: bool = False
    snoozed_at: int | None = None  # of a running wait that is snoozed now
    has_marks: bool = False  # its conversation has a `WaitMark`
    target_team: str | None = None  # whose targets apply; ``team`` changes with later handovers
    is_thanks: bool = False  # an unanswered wait that has only thanks
    target_since: int | None = None  # when its target began to run; by default, ``since``
    hours_site: str = ""  # the site whose opening hours apply
    labels: tuple[str, ...] = ()  # their ids; only read for grouping by label

    @property
    def has_duration(self) -> bool:
        return self.kind in _WITH_DURATION and self.is_timed

    def waited_ms(self) -> int:
        return self.rules.open_times[self.hours_site].between(self.since, self.at)

    def is_late(self) -> bool:
        """Whether a wait has missed its target. Past reply windows are not stored."""
        if self.kind not in WITH_TARGET or not self.is_timed or self.is_thanks:
            return False
        channel, since = get_customer_channel(self.customer), self.target_since or self.since
        deadline = self.rules.target_time(channel, self.hours_site, since, self.target_team)
        return (self.snoozed_at or self.at) > deadline

    def group_keys(self, by: Grouping | None) -> Sequence[str]:
        """Return labels' ids, an account, a team's id, a site or a kind of channel; "" for none."""
        if by is None:
            return ("",)
        if by == "label":
            return self.labels or ("",)
        if by == "agent" and self.kind is FactKind.HELPED:
            return ()
        if by == "channel":
            return (get_customer_channel(self.customer),)
        return (getattr(self, by) or "",)


@dataclasses.dataclass
class Period:
    """The days and filters of one request."""

    days: DayRange
    zone: zoneinfo.ZoneInfo
    now_ms: int
    scope: ReportScope
    deadlines: DeadlineRules  # the current ones
    lag_days: int = 0  # count only up to this time of day, that many days ago
    _hours: dict[int, tuple[int, int]] = dataclasses.field(default_factory=dict)

    def list_kinds(self, *, by_agent: bool) -> frozenset[FactKind]:
        """Return the kinds that a report needs. Only a bot's own figures have its topics."""
        has_bot_figures = by_agent or self.scope.agent is not None
        return frozenset(FactKind) if has_bot_figures else frozenset(FactKind) - _BOT_TOPICS

    def _as_counted(self, fact: Fact, by: Grouping | None = None) -> Fact | None:
        """A bot's work counts only in its own row, but does not undo a missed target."""
        if fact.is_junk:
            return None
        if fact.kind is FactKind.WAITING:
            # Before opening, it would look like an instant answer.
            return fact if fact.is_timed and fact.waited_ms() > 0 else None
        if fact.has_bot and by != "agent" and self.scope.agent is None:
            if fact.kind not in WITH_TARGET:
                return None
            fact = msgspec.structs.replace(fact, kind=FactKind.OTHER_END)
        return fact if fact.kind is not FactKind.OTHER_END or fact.is_late() else None

    def select_counted(self, batch: Iterable[Fact], by: Grouping | None = None) -> list[Fact]:
        """Return the facts that are part of the figures, as they count there."""
        return [counted for fact in batch if (counted := self._as_counted(fact, by))]

    def select_questions(self, batch: Iterable[Fact]) -> list[Fact]:
        """Return the waits that began in this period, whoever ended them."""
        start, end = self.days.boundaries[0], self.days.boundaries[-1]
        waits = (fact for fact in batch if fact.kind in QUESTIONS and not fact.is_junk)
        return [fact for fact in waits if start <= fact.since < end]

    def cutoff_ms(self) -> float:
        now = datetime.datetime.fromtimestamp(self.now_ms / 1000, self.zone)
        return (now - datetime.timedelta(self.lag_days)).timestamp() * 1000

    def hour_of_week(self, ms: int) -> tuple[int, int]:
        """Return the local weekday, with 0 for Monday, and the hour."""
        quarter = ms // _QUARTER_MS
        if quarter not in self._hours:
            local = datetime.datetime.fromtimestamp(ms // 1000, self.zone)
            self._hours[quarter] = local.weekday(), local.hour
        return self._hours[quarter]


def read(
    database: Database,
    period: Period,
    kinds: Collection[FactKind],
    by: Grouping | None = None,
    began_before: int | None = None,
) -> Iterator[list[Fact]]:
    """Yield batches of these kinds of facts. They have their labels only if ``by`` is "label"."""
    stored = _read_stored(database, period, kinds, began_before)
    cutoff_ms = period.cutoff_ms() if period.lag_days else math.inf
    for batch in stored:
        if by == "label" and batch:
            _add_labels(database, batch)
        marked = [fact for fact in batch if fact.has_marks and fact.kind not in RATINGS]
        clock = WaitClock(wait_marks.read(database, {fact.customer for fact in marked}))
        for fact in marked:
            if fact.kind is FactKind.TOPIC:  # only a mail's arrival applies
                fact.since = clock.start(fact.customer, fact.since, fact.since)
            else:
                wait = (fact.customer, fact.stored_since, fact.at)
                fact.since = clock.start(*wait)
                fact.target_since = clock.target_start(fact.rules, *wait, team=fact.target_team)
        for fact in batch:
            if fact.kind is FactKind.OTHER_END and fact.since == fact.stored_since:
                fact.is_thanks = fact.is_late() and _had_only_thanks(database, fact)
        yield [fact for fact in batch if fact.at <= cutoff_ms]


def _add_labels(database: Database, batch: list[Fact]) -> None:
    """A rating belongs to the last topic before it, however long ago that has ended."""
    times = [fact.at for fact in batch]
    first_ms = 0 if any(fact.kind in RATINGS for fact in batch) else min(times)
    found = TopicLabels(database, {fact.conversation for fact in batch}, first_ms, max(times))
    for fact in batch:
        if fact.kind is FactKind.TOPIC:
            fact.labels = found.of_topic(fact.id)
        else:
            is_rating = fact.kind in RATINGS
            fact.labels = found.at_time(fact.conversation, fact.at, may_have_ended=is_rating)


def _had_only_thanks(database: Database, fact: Fact) -> bool:
    query = sources.wait_messages(fact.conversation, fact.since, fact.at)
    rows = list(fetch_rows(database, query))
    agent, answer = next(((agent, text) for _, agent, text, _ in rows if agent), ("", ""))
    said = [not file and is_thanks(text, agent) for new, by, text, file in rows if new and not by]
    return bool(said) and all(said) and not is_question(answer)


def read_outlasting(
    database: Database, period: Period, by: Grouping | None = None
) -> Iterator[list[Fact]]:
    """Yield the waits that began in a period but outlasted it."""
    # A question before the cutoff counts, whenever it was answered.
    end_ms = min(period.days.boundaries[-1], round(period.cutoff_ms()) + 1)
    if not period.days.boundaries[0] < end_ms <= period.now_ms:
        return
    count = min(_LOOKAHEAD_DAYS, (period.now_ms - end_ms) // sources.DAY_MS + 2)
    first = datetime.datetime.fromtimestamp(end_ms // 1000, period.zone).date()
    days = sources.days_between(first, first + datetime.timedelta(count - 1), period.zone)
    later = dataclasses.replace(period, days=days, lag_days=0)
    for batch in read(database, later, QUESTIONS, by, end_ms):
        yield [fact for fact in period.select_questions(batch) if fact.since < end_ms <= fact.at]


def find_unanswered_junk(database: Database, period: Period) -> set[int]:
    """Return the conversations with an unanswered wait that is junk. Most of these are no facts."""
    source = sources.ended_waits()
    query = source.select(period.scope, period.days)
    query = query.select(ConversationTable.id, source.timestamp)
    if period.lag_days:
        query = query.where(source.timestamp <= int(period.cutoff_ms()))
    # CASE spares the answered waits the costlier test.
    is_junk = Case(None, [(source.agent.is_null(), source.is_junk)], 0)
    rows = list(fetch_rows(database, query.where(is_junk == 1)))
    locate = operator.itemgetter(0, 1)
    rows = keep_labelled(database, rows, period.scope.label, locate, may_have_ended=False)
    return {conversation for conversation, _ in rows}


def _may_begin_before(since: Any, ms: int) -> Any:
    mark = WaitMarkTable
    return (since < ms) | wait_marks.has_any((mark.since == since) & (mark.start < ms))


@functools.lru_cache(maxsize=256)
def _prepare_past(
    kind: FactKind, scope: ReportScope, began_before: int | None
) -> PreparedQuery[[int, int]]:
    """Prepare the query for one of `_PAST`. In a small shop, that takes longer than running it."""
    wait, entry = EndedWaitTable, CaseEntryTable
    row_id, since = wait.id, wait.since
    condition: Any = SQL("1 = 1")
    match kind:
        case FactKind.ANSWERED:
            source, condition = sources.ended_waits(), fn.COALESCE(wait.agent, "") != ""
        case FactKind.UNANSWERED:
            source = sources.unanswered_waits()
        case FactKind.HELPED:
            source = sources.helped_waits()
        case FactKind.TOPIC:
            source = sources.closed_topics()
            row_id, since = TopicTable.id, sources.first_question_time()
        case _:
            source, row_id, since = sources.ratings(), entry.id, entry.create_time
            rating = Rating.GOOD if kind is FactKind.GOOD else Rating.BAD
            condition = fn.COALESCE(entry.kind, "") == str(rating)
    query = _select(source, scope, kind, row_id, since).where(condition)
    if began_before is not None:
        query = query.where(_may_begin_before(since, began_before))
    return _prepare_range(query, source.timestamp)


def _read_stored(
    database: Database,
    period: Period,
    kinds: Collection[FactKind],
    began_before: int | None,
) -> Iterator[list[Fact]]:
    days, scope = period.days, period.scope
    rules_at = past_rules.read(database, period.deadlines)
    edges = [*days.boundaries[:-1:_DAYS_PER_QUERY], days.boundaries[-1]]
    for kind in _PAST:
        if kind in kinds:
            read_between = _prepare_past(kind, scope, began_before)
            label = None if kind is FactKind.TOPIC else scope.label  # its query applies the label
            is_rating = kind in RATINGS
            for start, end in itertools.pairwise(edges):
                stop_if_abandoned()
                batch = _to_facts(read_between(database, start, end - 1), rules_at)
                batch = keep_labelled(database, batch, label, _LOCATE, may_have_ended=is_rating)
                if kind is FactKind.UNANSWERED:
                    batch = _apply_closers(database, batch, scope)
                yield batch
    if not _BOT_TOPICS.isdisjoint(kinds):
        yield from _read_bot_topics(database, period, edges, rules_at)
    if FactKind.WAITING in kinds and edges[0] <= period.now_ms < edges[-1]:
        for source in (sources.queued_cases(period.now_ms), sources.snoozed_cases(period.now_ms)):
            yield _read_running(database, source, period)


def _read_bot_topics(
    database: Database, period: Period, edges: list[int], rules_at: past_rules.RulesAt
) -> Iterator[list[Fact]]:
    if not period.scope.per_agent or not (bots := bot_topics.list_bots(database)):
        return
    message, entry, scope = MessageTable, CaseEntryTable, period.scope
    undecided = FactKind.BOT_UNCONFIRMED
    answers = _select(sources.bot_messages(bots), scope, undecided, message.id, message.create_time)
    handovers = _select(sources.bot_handovers(bots), scope, undecided, entry.id, entry.create_time)
    read_handovers = _prepare_range(handovers, entry.create_time)
    for start, end in itertools.pairwise(edges):
        rows = itertools.chain(
            fetch_rows(database, answers.where(sources.is_sent_between(start, end - 1))),
            read_handovers(database, start, end - 1),
        )
        stop_if_abandoned()
        acts = [fact for fact in _to_facts(rows, rules_at) if not fact.is_junk]
        acts = keep_labelled(database, acts, period.scope.label, _LOCATE, may_have_ended=False)
        yield [
            fact
            for bot in {fact.agent or "" for fact in acts}
            for fact in _keep_first_acts(database, bots, bot, acts)
        ]


def _keep_first_acts(
    database: Database, bots: list[str], bot: str, acts: list[Fact]
) -> Iterator[Fact]:
    """Yield a fact for each of a bot's topics, with the kind of its outcome."""
    own = {Act(one.conversation, one.customer, one.at): one for one in acts if one.agent == bot}
    for act, outcome in bot_topics.find_outcomes(database, bots, bot, own).items():
        yield msgspec.structs.replace(own[act], kind=_KIND_OF_OUTCOME[outcome])


def _apply_closers(database: Database, waits: list[Fact], scope: ReportScope) -> list[Fact]:
    """Complete the agents of unanswered waits, and then apply what the scope says of agents."""
    if snoozed := [fact for fact in waits if fact.agent is None]:
        conversations = {fact.conversation for fact in snoozed}
        closings = LaterClosings(database, conversations, min(fact.at for fact in snoozed))
        for fact in snoozed:
            if closing := closings.first_after(fact.conversation, fact.at):
                fact.agent, fact.has_bot = closing.author, closing.by_bot
    kept = [fact for fact in waits if scope.agent in {None, fact.agent or ""}]
    if not scope.per_agent:
        for fact in kept:
            fact.agent = None
    return kept


def _read_running(database: Database, source: ReportSource, period: Period) -> list[Fact]:
    row_id = ConversationTable.id
    query = _select(source, period.scope, FactKind.WAITING, row_id, sources.question_time())
    running = _to_facts(fetch_rows(database, query), lambda _: period.deadlines)
    # The last message rules out thanks for most waits, without a query for each.
    last_texts = source.select(period.scope).select(row_id, sources.last_customer_text())
    texts = dict(fetch_rows(database, last_texts))
    for fact in running:
        text = texts.get(fact.id)
        if text is None or may_be_thanks(text):
            row = topics.find_conversation(database, fact.customer)
            fact.is_thanks = row is not None and case_history.is_only_thanks(
                database, row, fact.since
            )
    return running


def _prepare_range(query: Any, timestamp: Any) -> PreparedQuery[[int, int]]:
    def between(first_ms: int, last_ms: int) -> Any:
        return query.where(timestamp.between(first_ms, last_ms))

    return PreparedQuery(between)


def _to_facts(rows: Iterable[tuple[Any, ...]], rules_at: past_rules.RulesAt) -> list[Fact]:
    found = []
    for kind, row_id, since, at, *columns in rows:
        if since is None and kind == FactKind.WAITING:
            continue  # only a reminder has queued the case
        start = at if since is None else since  # a topic may have no question
        fact = Fact(_KINDS[kind], rules_at(at), row_id, start, start, at, *columns)
        fact.is_timed = fact.is_timed and since is not None
        fact.hours_site = fact.site or fact.rules.get_site(fact.customer)
        found.append(fact)
    return found


def _select(
    source: ReportSource, scope: ReportScope, kind: FactKind, row_id: Any, since: Any
) -> Any:
    if kind is FactKind.UNANSWERED:
        scope = scope._replace(agent=None, per_agent=True)  # left to `_apply_closers`
    query = source.select(scope)
    agent = source.agent if scope.per_agent else SQL("NULL")
    conversation = ConversationTable.id, ConversationTable.customer
    bots = UserTable.select(UserTable.id).where(UserTable.name == source.agent, UserTable.is_bot)
    kind_column: Any = Value(int(kind))
    if kind is FactKind.UNANSWERED:
        owes_nothing = (EndedWaitTable.reason == str(WaitEnd.THANKS)) | wait_marks.is_follow_up()
        kind_column = Case(None, [(owes_nothing, int(FactKind.OTHER_END))], int(kind))
    return query.select(
        kind_column,
        row_id,
        since,
        source.timestamp,
        *conversation,
        source.site,
        agent,
        ConversationTable.team,
        fn.EXISTS(bots),
        source.is_timed,
        source.is_junk,
        source.snoozed_at,
        wait_marks.has_any(),
        source.target_team,
    )
