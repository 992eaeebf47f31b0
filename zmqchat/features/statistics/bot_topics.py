"""Finds how the topics went in which a bot answered or handed over.

Short conversations are read many at once. In a long one, each topic has queries of its own, whose
bounds are constants: in a subquery, MariaDB would read through the history for each topic.
"""

import collections
import enum
import itertools
from collections.abc import Collection, Iterator
from typing import Any, NamedTuple

from peewee import JOIN, SQL, Select, fn

from zmqchat.protocol.cases import BotReason, CaseAction, ClosingReason, SnoozeReason
from zmqchat.protocol.client_events import MAX_NUMBER, Role
from zmqchat.store.cases.case_history import is_answer, is_question_by
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.cases.wait_rules import earliest
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.slow_work import stop_if_abandoned
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    MessageTable,
    TopicTable,
    UserTable,
    fetch_rows,
)

MAX_SHORT_MESSAGES = 200
_TOPICS_PER_QUERY = 400  # SQLite allows 500 terms in a union
MOVED_ELSEWHERE = (ClosingReason.DUPLICATE, ClosingReason.CONTINUED, ClosingReason.REDIRECTED)
_CLAIMS = (CaseAction.TAKE, CaseAction.REOPEN, CaseAction.WAIT, CaseAction.URGENT)  # by an agent


class BotOutcome(enum.Enum):
    """What became of a bot's topic."""

    SOLVED = enum.auto()  # the customer said so
    UNCONFIRMED = enum.auto()  # it ended without that, and without a person
    HANDED_OVER = enum.auto()


class Act(NamedTuple):
    """A bot's message or handover."""

    conversation: int
    customer: str
    at: int


class _Row(NamedTuple):
    """A stored topic, with the case entry that closed it."""

    started_at: int
    first_seq: int
    ended_at: int | None
    entry: int | None
    last_seq: int | None
    reason: str | None
    solved_by: str | None
    is_done: bool  # its conversation, now


class _Bounds(NamedTuple):
    """Selects the messages and the case entries of a topic."""

    conversation: int
    first_seq: int
    last_seq: int
    first_entry: int
    last_entry: int


class _Topic(NamedTuple):
    bounds: _Bounds
    ended_at: int | None = None
    reason: str | None = None  # of its closing
    solved_by: str | None = None

    def is_running_at(self, later: Act) -> bool:
        is_open = self.ended_at is None or later.at <= self.ended_at
        return is_open and later.conversation == self.bounds.conversation


def list_bots(database: Database) -> list[str]:
    """Return the accounts of all bots, also of those that are disabled or have no token."""
    return [name for (name,) in _select_bots(database)]


@PreparedQuery
def _select_bots() -> Any:
    user = UserTable
    return user.select(user.name).where(user.role == str(Role.AGENT), user.is_bot)


def is_handover(bots: list[str]) -> Any:
    """Match the case entries with which a bot asked for a person."""
    entry, handover = CaseEntryTable, str(BotReason.HANDOVER)
    reason = fn.COALESCE(entry.reason, entry.added_reason, handover)  # old rows have none
    is_requeue = (fn.COALESCE(entry.kind, "") == str(CaseAction.WAIT)) & (reason == handover)
    is_give = _is_give(bots) & entry.assignee.is_null(False)  # not to a team
    return fn.COALESCE(entry.author, "").in_(bots) & (is_requeue | is_give)


def _is_give(bots: list[str]) -> Any:
    """Match the entries that give a case to a person or a team, not to a bot."""
    entry = CaseEntryTable
    is_to_people = fn.COALESCE(entry.assignee, "").not_in(bots)
    return (fn.COALESCE(entry.kind, "") == str(CaseAction.ASSIGN)) & is_to_people


def find_outcomes(
    database: Database, bots: list[str], bot: str, acts: Collection[Act]
) -> dict[Act, BotOutcome]:
    """Of a bot's messages and handovers, return those that were the first in their topic.

    A topic without an outcome is left out.
    """
    short = _read_short_conversations(database, {act.conversation for act in acts})
    topics: dict[_Topic, set[Act]] = collections.defaultdict(set)
    topic = None
    for act in sorted(acts):
        if topic is None or not topic.is_running_at(act):
            stop_if_abandoned()
            topic = _find_topic(database, act, short.get(act.conversation))
        topics[topic].add(act)
    in_short = [topic for topic in topics if topic.bounds.conversation in short]
    courses = dict(_read_courses(database, bots, bot, in_short))
    outcomes = {}
    for topic, own in topics.items():
        stop_if_abandoned()
        conversation, customer, _ = next(iter(own))
        scope, course = (bots, customer, *topic.bounds), courses.get(topic)
        times = course[:2] if course else _select_first_acts(database, bot, *scope)[0]
        if (first := Act(conversation, customer, earliest(*times) or 0)) not in own:
            continue
        if any(course[2:] if course else _select_persons(database, *scope)[0]):
            outcomes[first] = BotOutcome.HANDED_OVER
        elif topic.reason == ClosingReason.SOLVED and topic.solved_by == bot:
            outcomes[first] = BotOutcome.SOLVED
        elif topic.ended_at is not None and topic.reason not in MOVED_ELSEWHERE:
            outcomes[first] = BotOutcome.UNCONFIRMED
    return outcomes


def _read_short_conversations(database: Database, ids: Collection[int]) -> dict[int, list[_Row]]:
    """Return the stored topics of each short conversation, newest first."""
    found: dict[int, list[_Row]] = {}
    for batch in batched(ids):
        for conversation, *columns in _select_short(database, list(batch)):
            rows = found.setdefault(conversation, [])
            if (row := _Row(*columns)).first_seq is not None:
                rows.append(row)
    return {conversation: sorted(rows, reverse=True) for conversation, rows in found.items()}


@PreparedQuery
def _select_short(ids: list[int]) -> Any:
    table, topic, entry = ConversationTable, TopicTable, CaseEntryTable
    query = table.select(table.id, *_list_topic_columns()).join(topic, JOIN.LEFT_OUTER)
    query = query.join(entry, JOIN.LEFT_OUTER, on=entry.id == topic.entry)
    return query.where(table.id.in_(ids), table.last_seq + 0 <= MAX_SHORT_MESSAGES)


@PreparedQuery
def _select_last_topics(conversation: int, at: int) -> Any:
    topic, entry = TopicTable, CaseEntryTable
    query = topic.select(*_list_topic_columns()).join(ConversationTable)
    query = query.join_from(topic, entry, JOIN.LEFT_OUTER)
    query = query.where(topic.conversation == conversation, topic.started_at <= at)
    return query.order_by(topic.started_at.desc(), topic.first_seq.desc()).limit(2)


def _list_topic_columns() -> list[Any]:
    topic, entry = TopicTable, CaseEntryTable
    closing = entry.id, entry.seq, fn.COALESCE(entry.reason, entry.added_reason), entry.assignee
    return [topic.started_at, topic.first_seq, topic.ended_at, *closing, ConversationTable.is_done]


@PreparedQuery
def _select_next_start(conversation: int, at: int) -> Any:
    topic = TopicTable
    query = topic.select(topic.id).where(topic.conversation == conversation, topic.started_at > at)
    return query.limit(1)


def _find_topic(database: Database, act: Act, stored: list[_Row] | None) -> _Topic:
    """Return the last topic that had started. ``stored`` is None in a long conversation."""
    conversation, _, at = act
    if stored is None:
        rows = [_Row(*row) for row in _select_last_topics(database, conversation, at)]
    else:
        rows = [row for row in stored if row.started_at <= at]
    if not rows:  # an open topic may have no row yet
        return _Topic(_Bounds(conversation, 0, MAX_NUMBER, 0, MAX_NUMBER))
    last = rows[0]
    if last.ended_at is not None and last.ended_at < at and not last.is_done:
        has_next = stored[0] != last if stored else _select_next_start(database, conversation, at)
        if not has_next:
            first_seq = (last.last_seq or last.first_seq) + 1
            return _Topic(_Bounds(conversation, first_seq, MAX_NUMBER, last.entry or 0, MAX_NUMBER))
    first_entry = (rows[1].entry or 0) if len(rows) > 1 else 0
    last_seq, last_entry = last.last_seq or MAX_NUMBER, last.entry or MAX_NUMBER
    bounds = _Bounds(conversation, last.first_seq, last_seq, first_entry, last_entry)
    return _Topic(bounds, last.ended_at, last.reason, last.solved_by)


def _read_courses(
    database: Database, bots: list[str], bot: str, topics: list[_Topic]
) -> Iterator[tuple[_Topic, tuple[Any, ...]]]:
    """Yield the columns of `_first_acts` and `_persons` for topics of short conversations."""
    table, names = ConversationTable, ("position", *_Bounds._fields)
    position, *columns = (SQL(f"bounds.{name}") for name in names)
    bounds = _Bounds(*columns)  # type: ignore[arg-type]
    course = (
        *_first_acts(bot, bots, table.customer, bounds),
        *_persons(bots, table.customer, bounds),
    )
    for batch in itertools.batched(topics, _TOPICS_PER_QUERY, strict=False):
        stop_if_abandoned()
        rows = (zip((n, *topic.bounds), names, strict=True) for n, topic in enumerate(batch))
        terms = ("SELECT " + ",".join(f"{n:d} AS {name}" for n, name in row) for row in rows)
        source = SQL(f"({' UNION ALL '.join(terms)}) AS bounds")
        query = table.select(position, *course).from_(source, table)
        for number, *values in fetch_rows(database, query.where(table.id == bounds.conversation)):
            yield batch[number], tuple(values)


@PreparedQuery
def _select_first_acts(bot: str, bots: list[str], customer: str, *bounds: int) -> Any:
    return Select(columns=_first_acts(bot, bots, customer, _Bounds(*bounds)))


@PreparedQuery
def _select_persons(bots: list[str], customer: str, *bounds: int) -> Any:
    return Select(columns=_persons(bots, customer, _Bounds(*bounds)))


def _first_acts(bot: str, bots: list[str], customer: Any, topic: _Bounds) -> list[Any]:
    """Return SQL for the times of a bot's first answer and of its first handover in a topic."""
    message, entry = MessageTable, CaseEntryTable
    answers = _select_messages(customer, topic).where(message.author == bot, is_answer(customer))
    answered_at = answers.select(message.create_time).order_by(message.seq).limit(1)
    is_own = fn.COALESCE(entry.author, "") == bot
    handovers = _select_entries(topic).where(is_own, is_handover(bots))
    return [answered_at, handovers.select(fn.MIN(entry.create_time + 0))]


def _persons(bots: list[str], customer: Any, topic: _Bounds) -> list[Any]:
    """Return SQL for a message and for a case entry that made a topic a person's, or NULL."""
    message, entry = MessageTable, CaseEntryTable
    is_request = (message.author == customer) & message.wants_person
    is_reply = is_answer(customer) & message.author.not_in(bots)
    author = fn.COALESCE(entry.author, "")
    is_by_person = (author != SYSTEM_AUTHOR.account) & author.not_in(bots)
    is_taken = fn.COALESCE(entry.kind, "").in_(list(map(str, _CLAIMS)))
    is_attended = is_taken | _is_give(bots) | (entry.reason == str(SnoozeReason.SNOOZED))
    messages = _select_messages(customer, topic).where(is_request | is_reply)
    entries = _select_entries(topic).where(is_handover(bots) | (is_by_person & is_attended))
    return [messages.limit(1), entries.limit(1)]  # with EXISTS, MariaDB may read a whole table


def _select_messages(customer: Any, topic: _Bounds) -> Any:
    """Select a topic's messages from the customer's first. A greeting before it answers nothing."""

    def select_all(message: Any) -> Any:
        is_in_topic = message.seq.between(topic.first_seq, topic.last_seq)
        return message.select(message.seq).where(
            message.conversation == topic.conversation, is_in_topic
        )

    question = MessageTable.alias()
    questions = select_all(question).where(is_question_by(customer, question))
    first_seq = questions.order_by(question.seq).limit(1)
    return select_all(MessageTable).where(MessageTable.seq + 0 >= first_seq)


def _select_entries(topic: _Bounds) -> Any:
    entry = CaseEntryTable
    return entry.select(entry.id).where(
        entry.conversation == topic.conversation,
        entry.id.between(topic.first_entry, topic.last_entry),
        fn.COALESCE(entry.seq, topic.first_seq) >= topic.first_seq,
    )
