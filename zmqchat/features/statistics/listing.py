"""Lists the conversations behind a figure of `overview`."""

import heapq
import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, Literal, NamedTuple

import msgspec
from peewee import fn

from zmqchat.features.statistics import facts, sources
from zmqchat.features.statistics.facts import (
    QUESTIONS,
    RATINGS,
    TIMED,
    WITH_TARGET,
    Fact,
    FactKind,
    Grouping,
    Period,
)
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import wait_marks
from zmqchat.store.cases.wait_clock import WaitClock
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import CaseEntryTable, ConversationTable, MessageTable, fetch_rows
from zmqchat.store.queue.order import QueueEntry

Figure = Literal[
    "conversations",
    "unanswered",
    "helped",
    "wait",
    "ratings",
    "busy",
    "target",
    "overdue",
    "topics",
    "time_to_done",
    "bot_solved",
    "bot_unconfirmed",
    "bot_handed_over",
]

MAX_EXCERPT_CHARS = 200

_KINDS: dict[Figure, frozenset[FactKind]] = {
    "conversations": frozenset({FactKind.ANSWERED}),
    "unanswered": frozenset({FactKind.UNANSWERED}),
    "helped": frozenset({FactKind.HELPED}),
    "wait": TIMED,
    "ratings": RATINGS,
    "busy": QUESTIONS,
    "target": WITH_TARGET,
    "topics": frozenset({FactKind.TOPIC}),
    "time_to_done": frozenset({FactKind.TOPIC}),
    "bot_solved": frozenset({FactKind.BOT_SOLVED}),
    "bot_unconfirmed": frozenset({FactKind.BOT_UNCONFIRMED}),
    "bot_handed_over": frozenset({FactKind.BOT_HANDED_OVER}),
}
_RATING_NAMES = {FactKind.GOOD: "good", FactKind.BAD: "bad"}


class Selection(NamedTuple):
    """One figure: of the whole period, of a group, or of an hour of the week."""

    figure: Figure
    by: Grouping | None = None
    key: str = ""
    hour_of_week: tuple[int, int] | None = None


class ListedConversation(msgspec.Struct, rename="camel"):
    """A conversation, with the question or the rating for which it was counted."""

    conversation: str
    customer_name: str
    time: str  # of the question or the rating
    msg: str  # the start of the question, or of the rating's comment
    agent: str | None  # null if there is none, or if per-agent statistics are disabled
    agent_name: str | None
    waited_ms: int | None  # in opening hours; null unless it is measured or late
    rating: str | None  # good or bad
    entry: int | None  # the id of the rating's case entry
    is_late: bool  # it missed its target
    is_waiting: bool
    overdue_since: str | None  # the queue's deadline, if it is still waiting and that has passed


class ConversationListing(msgspec.Struct):
    """A page of the conversations behind a figure."""

    count: int  # the rows of all pages
    rows: list[ListedConversation]


def read(
    database: Database,
    period: Period,
    selection: Selection,
    offset: int,
    limit: int,
    overdue: Sequence[QueueEntry] = (),
) -> ConversationListing:
    """List the longest waits, missed targets or bad ratings first, then the newest."""
    figure, by, key, hour_of_week = selection
    kinds = _KINDS[figure]
    batches = facts.read(database, period, kinds, by)
    if figure == "busy":  # the busy hours count questions, also if a bot answered
        outlasting = facts.read_outlasting(database, period, by)
        batches = itertools.chain(map(period.select_questions, batches), outlasting)
    else:
        batches = (period.select_counted(batch, by) for batch in batches)
    found: Iterable[Fact] = (fact for batch in batches for fact in batch if fact.kind in kinds)
    found = (
        fact
        for fact in found
        if key in fact.group_keys(by) and hour_of_week in (None, period.hour_of_week(fact.since))
    )
    if figure in ("wait", "target", "time_to_done"):
        found = (fact for fact in found if fact.is_timed)
    if figure == "target":
        found = (fact for fact in found if fact.kind is FactKind.ANSWERED or fact.is_late())
    if figure in ("conversations", "busy"):
        found = _latest_per_conversation(found)
    count = 0

    def counted() -> Iterator[Fact]:
        nonlocal count
        for fact in found:
            count += 1
            yield fact

    ranks: dict[Figure, Callable[[Fact], int]] = {
        "wait": Fact.waited_ms,
        "time_to_done": Fact.waited_ms,
        "target": Fact.is_late,
    }
    rank = ranks.get(figure, lambda fact: fact.kind is FactKind.BAD)
    top = heapq.nlargest(
        offset + limit, counted(), key=lambda fact: (rank(fact), fact.since, fact.kind, fact.id)
    )
    return ConversationListing(count, list(_describe(database, top[offset:], overdue)))


def read_overdue(
    database: Database, period: Period, overdue: Sequence[QueueEntry], offset: int, limit: int
) -> ConversationListing:
    """List entries of the queue, the earliest deadline first."""
    entries = sorted(overdue, key=lambda one: (one.deadline, one.conversation))[offset:][:limit]
    names = [entry.conversation for entry in entries]
    table = ConversationTable
    query = table.select(table.customer, table.id).where(table.customer.in_(names))
    ids = dict(fetch_rows(database, query))
    clock, rules = WaitClock(wait_marks.read(database, names)), period.deadlines
    page = [
        Fact(
            FactKind.WAITING,
            rules,
            id=ids[entry.conversation],
            since=clock.start(entry.conversation, entry.since, entry.now_ms),
            stored_since=entry.since,
            at=entry.now_ms,
            conversation=ids[entry.conversation],
            customer=entry.conversation,
            site="",
            agent=entry.assignee if period.scope.per_agent else None,
            team=None,
            has_bot=False,
            hours_site=rules.get_site(entry.conversation),
            target_team=entry.team,
            target_since=clock.target_start(
                rules, entry.conversation, entry.since, entry.now_ms, team=entry.team
            ),
        )
        for entry in entries
        if entry.conversation in ids  # unless the customer has just been erased
    ]
    return ConversationListing(len(overdue), list(_describe(database, page, entries)))


def _latest_per_conversation(found: Iterable[Fact]) -> Iterable[Fact]:
    latest: dict[int, Fact] = {}
    for fact in found:
        if fact.since > latest.setdefault(fact.conversation, fact).since:
            latest[fact.conversation] = fact
    return latest.values()


def _describe(
    database: Database, page: list[Fact], overdue: Sequence[QueueEntry]
) -> Iterator[ListedConversation]:
    deadlines = {entry.conversation: iso_time(entry.deadline) for entry in overdue}
    table = ConversationTable
    texts: list[tuple[Fact, str, str | None]] = []
    for fact in page:
        query = table.select(table.customer, _excerpt(fact)).where(table.id == fact.conversation)
        rows = fetch_rows(database, query)  # none if the customer has just been erased
        texts += [(fact, customer, text) for customer, text in rows]
    users = {customer for _, customer, _ in texts} | {fact.agent for fact in page if fact.agent}
    names = accounts.display_names(database, users)
    for fact, customer, text in texts:
        is_late = fact.is_late()
        yield ListedConversation(
            conversation=customer,
            customer_name=names.get(customer, customer),
            time=iso_time(fact.since),
            msg=text or "",
            agent=fact.agent,
            agent_name=fact.agent and names.get(fact.agent, fact.agent),
            waited_ms=fact.waited_ms() if fact.has_duration or is_late else None,
            rating=_RATING_NAMES.get(fact.kind),
            entry=fact.id if fact.kind in RATINGS else None,
            is_late=is_late,
            is_waiting=fact.kind is FactKind.WAITING,
            overdue_since=deadlines.get(customer) if fact.kind is FactKind.WAITING else None,
        )


def _excerpt(fact: Fact) -> Any:
    """Select a rating's comment, or the customer's latest message when a wait began."""
    entry, message = CaseEntryTable, MessageTable
    if fact.kind in RATINGS:
        return entry.select(fn.SUBSTR(entry.msg, 1, MAX_EXCERPT_CHARS)).where(entry.id == fact.id)
    earlier = message.select(fn.SUBSTR(message.msg, 1, MAX_EXCERPT_CHARS)).where(
        sources.is_sent_until(fact.conversation, max(fact.since, fact.stored_since)),
        # COALESCE avoids the index on author, whose rows would need sorting.
        fn.COALESCE(message.author, "") == ConversationTable.customer,
    )
    return earlier.order_by(message.seq.desc()).limit(1)
