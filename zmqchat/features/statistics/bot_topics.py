"""Finds how the topics went in which a bot answered or handed over.

Short conversations are read completely, and long ones only around the bot's acts. Rows are
assigned to topics here: in a subquery, MariaDB would read through the history for each topic.
"""

import bisect
import collections
import enum
import itertools
import operator
from collections.abc import Collection, Iterable, Iterator
from typing import Any, NamedTuple

from peewee import JOIN, fn

from zmqchat.protocol.cases import BotReason, CaseAction, ClosingReason, SnoozeReason
from zmqchat.protocol.client_events import MAX_NUMBER, Role
from zmqchat.store.cases.case_history import is_answer, is_question_by
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.cases.wait_rules import earliest
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.lockstep import read_each
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.slow_work import stop_if_abandoned
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    MessageTable,
    TopicTable,
    UserTable,
)

MAX_SHORT_MESSAGES = 50  # of a longer topic, the rest is read only if needed
_MESSAGES_PER_PAGE = 1000
MOVED_ELSEWHERE = (ClosingReason.DUPLICATE, ClosingReason.CONTINUED, ClosingReason.REDIRECTED)
_CLAIMS = (CaseAction.TAKE, CaseAction.REOPEN, CaseAction.WAIT, CaseAction.URGENT)  # by an agent
_FIRST_COLUMN = operator.itemgetter(0)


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

    def may_be_followed_at(self, at: int) -> bool:
        """Whether an open topic without a row could have begun after this one."""
        return self.ended_at is not None and self.ended_at < at and not self.is_done


class _Bounds(NamedTuple):
    """Selects the messages and the case entries of a topic."""

    first_seq: int
    last_seq: int
    first_entry: int
    last_entry: int

    @property
    def head_end(self) -> int:
        return min(self.last_seq, self.first_seq + MAX_SHORT_MESSAGES)


class _Topic(NamedTuple):
    bounds: _Bounds
    ended_at: int | None = None
    reason: str | None = None  # of its closing
    solved_by: str | None = None


class _Message(NamedTuple):
    seq: int
    at: int
    is_question: bool
    is_bots_answer: bool
    needs_person: bool  # a request for a person, or a person's answer


class _Entry(NamedTuple):
    """A case entry that makes a topic a person's."""

    id: int
    seq: int | None
    at: int
    is_bots_handover: bool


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
    histories = [
        _History(conversation, list(own))
        for conversation, own in itertools.groupby(sorted(acts), lambda act: act.conversation)
    ]
    outcomes: dict[Act, BotOutcome] = {}
    for batch in batched(histories):
        stop_if_abandoned()
        long = _read_short(database, bots, bot, {one.conversation: one for one in batch})
        _read_long(database, bots, bot, long)
        for history in batch:
            outcomes.update(history.find_outcomes(database, bots, bot))
    return outcomes


class _History:
    """The part of a conversation that decides the topics of some acts. All lists are sorted."""

    def __init__(self, conversation: int, acts: list[Act]) -> None:
        self.conversation, self.acts = conversation, acts
        self.topics: dict[_Topic, set[Act]] = collections.defaultdict(set)
        self.messages: list[_Message] = []  # at least up to each topic's `head_end`
        self.entries: list[_Entry] = []
        self.last_seq = 0

    def assign_acts(self, stored: list[_Row]) -> None:
        topic = None
        for act in self.acts:
            if topic is None or (topic.ended_at is not None and topic.ended_at < act.at):
                topic = _find_topic(stored, act.at)
            self.topics[topic].add(act)

    def list_heads(self) -> list[tuple[int, int]]:
        """Return the first and the last seq of the topics' heads, with adjacent ones merged."""
        spans: list[tuple[int, int]] = []
        for bounds in sorted(topic.bounds for topic in self.topics):
            if spans and bounds.first_seq <= spans[-1][1] + MAX_SHORT_MESSAGES:
                spans[-1] = spans[-1][0], max(spans[-1][1], bounds.head_end)
            else:
                spans.append((bounds.first_seq, bounds.head_end))
        return spans

    def find_outcomes(
        self, database: Database, bots: list[str], bot: str
    ) -> Iterator[tuple[Act, BotOutcome]]:
        for topic, own in self.topics.items():
            bounds = topic.bounds
            entries = _slice(self.entries, bounds.first_entry, bounds.last_entry)
            entries = [one for one in entries if one.seq is None or one.seq >= bounds.first_seq]
            # A greeting before the customer's first message answers nothing.
            messages = itertools.dropwhile(
                lambda one: not one.is_question, self._read_messages(database, bots, bot, bounds)
            )
            has_person, answered_at = bool(entries), None
            for message in messages:
                has_person = has_person or message.needs_person
                if message.is_bots_answer:
                    answered_at = message.at
                    break
            first_at = earliest(answered_at, *(one.at for one in entries if one.is_bots_handover))
            if (first := self.acts[0]._replace(at=first_at or 0)) not in own:
                continue
            if has_person or any(one.needs_person for one in messages):
                yield first, BotOutcome.HANDED_OVER
            elif topic.reason == ClosingReason.SOLVED and topic.solved_by == bot:
                yield first, BotOutcome.SOLVED
            elif topic.ended_at is not None and topic.reason not in MOVED_ELSEWHERE:
                yield first, BotOutcome.UNCONFIRMED

    def _read_messages(
        self, database: Database, bots: list[str], bot: str, bounds: _Bounds
    ) -> Iterator[_Message]:
        yield from _slice(self.messages, bounds.first_seq, bounds.head_end)
        seq = bounds.head_end
        while seq < min(bounds.last_seq, self.last_seq):
            stop_if_abandoned()
            first_seq, seq = seq + 1, min(bounds.last_seq, seq + _MESSAGES_PER_PAGE)
            rows = _select_span(database, bots, bot, self.conversation, first_seq, seq)
            yield from sorted(map(_Message._make, rows))


def _slice[Row: (_Message, _Entry)](rows: list[Row], first: int, last: int) -> list[Row]:
    start = bisect.bisect_left(rows, first, key=_FIRST_COLUMN)
    return rows[start : bisect.bisect_right(rows, last, key=_FIRST_COLUMN)]


def _find_topic(stored: list[_Row], at: int) -> _Topic:
    """Return the last topic that had started."""
    if not (count := bisect.bisect_right(stored, at, key=_FIRST_COLUMN)):
        return _Topic(_Bounds(0, MAX_NUMBER, 0, MAX_NUMBER))  # an open topic may have no row yet
    last = stored[count - 1]
    if count == len(stored) and last.may_be_followed_at(at):
        first_seq = (last.last_seq or last.first_seq) + 1
        return _Topic(_Bounds(first_seq, MAX_NUMBER, last.entry or 0, MAX_NUMBER))
    first_entry = (stored[count - 2].entry or 0) if count > 1 else 0
    last_seq, last_entry = last.last_seq or MAX_NUMBER, last.entry or MAX_NUMBER
    bounds = _Bounds(last.first_seq, last_seq, first_entry, last_entry)
    return _Topic(bounds, last.ended_at, last.reason, last.solved_by)


def _read_short(
    database: Database, bots: list[str], bot: str, histories: dict[int, _History]
) -> list[_History]:
    """Complete the histories of short conversations, and return the others."""
    short, long = [], []
    for conversation, last_seq in _select_lengths(database, list(histories)):
        histories[conversation].last_seq = last_seq
        if last_seq <= MAX_SHORT_MESSAGES:
            short.append(conversation)
        else:
            long.append(histories[conversation])
    if short:
        topics = _group(_select_all_topics(database, short))
        messages = _group(_select_all_messages(database, bots, bot, short))
        entries = _group(_select_all_entries(database, bots, bot, short))
        for conversation in short:
            history = histories[conversation]
            history.assign_acts(sorted(map(_Row._make, topics[conversation])))
            history.messages = sorted(map(_Message._make, messages[conversation]))
            history.entries = sorted(map(_Entry._make, entries[conversation]))
    return long


def _group(rows: Iterable[tuple[Any, ...]]) -> dict[int, list[tuple[Any, ...]]]:
    groups = collections.defaultdict(list)
    for row in rows:
        groups[row[0]].append(row[1:])
    return groups


def _read_long(database: Database, bots: list[str], bot: str, histories: list[_History]) -> None:
    def read_entries(database: Database, history: _History) -> list[tuple[Any, ...]]:
        first = min(topic.bounds.first_entry for topic in history.topics)
        last = max(topic.bounds.last_entry for topic in history.topics)
        return _select_entries_between(database, bots, bot, history.conversation, first, last)

    def read_head(database: Database, head: tuple[_History, int, int]) -> list[tuple[Any, ...]]:
        history, first_seq, last_seq = head
        return _select_span(database, bots, bot, history.conversation, first_seq, last_seq)

    for history, stored in zip(
        histories, read_each(database, _read_nearby_topics, histories), strict=True
    ):
        history.assign_acts(stored)
    for history, rows in zip(histories, read_each(database, read_entries, histories), strict=True):
        history.entries = sorted(map(_Entry._make, rows))
    heads = [(history, *span) for history in histories for span in history.list_heads()]
    for (history, *_), rows in zip(heads, read_each(database, read_head, heads), strict=True):
        history.messages += sorted(map(_Message._make, rows))


def _read_nearby_topics(database: Database, history: _History) -> list[_Row]:
    """Return the stored topics that `_find_topic` needs for the acts."""
    conversation, first_at, last_at = history.conversation, history.acts[0].at, history.acts[-1].at
    rows = _select_last_topics(database, conversation, first_at)
    if first_at < last_at:
        rows += _select_topics_between(database, conversation, first_at, last_at)
    stored = sorted(map(_Row._make, rows))
    if stored and stored[-1].may_be_followed_at(last_at):
        stored += map(_Row._make, _select_next_topic(database, conversation, last_at))
    return stored


@PreparedQuery
def _select_lengths(ids: list[int]) -> Any:
    table = ConversationTable
    return table.select(table.id, table.last_seq).where(table.id.in_(ids))


def _select_topics(*columns: Any) -> Any:
    topic, entry = TopicTable, CaseEntryTable
    closing = entry.id, entry.seq, fn.COALESCE(entry.reason, entry.added_reason), entry.assignee
    own = topic.started_at, topic.first_seq, topic.ended_at
    query = topic.select(*columns, *own, *closing, ConversationTable.is_done)
    return query.join(ConversationTable).join_from(topic, entry, JOIN.LEFT_OUTER)


@PreparedQuery
def _select_all_topics(ids: list[int]) -> Any:
    return _select_topics(TopicTable.conversation).where(TopicTable.conversation.in_(ids))


@PreparedQuery
def _select_last_topics(conversation: int, at: int) -> Any:
    topic = TopicTable
    query = _select_topics().where(topic.conversation == conversation, topic.started_at <= at)
    return query.order_by(topic.started_at.desc(), topic.first_seq.desc()).limit(2)


@PreparedQuery
def _select_topics_between(conversation: int, after: int, until: int) -> Any:
    topic = TopicTable
    is_between = (topic.started_at > after) & (topic.started_at <= until)
    return _select_topics().where(topic.conversation == conversation, is_between)


@PreparedQuery
def _select_next_topic(conversation: int, at: int) -> Any:
    topic = TopicTable
    query = _select_topics().where(topic.conversation == conversation, topic.started_at > at)
    return query.order_by(topic.started_at).limit(1)


def _select_messages(bots: list[str], bot: str, *columns: Any) -> Any:
    message, customer = MessageTable, ConversationTable.customer
    is_request = (message.author == customer) & message.wants_person
    is_reply = is_answer(customer) & message.author.not_in(bots)
    is_own = is_answer(customer) & (message.author == bot)
    flags = is_question_by(customer), is_own, is_request | is_reply
    query = message.select(*columns, message.seq, message.create_time, *flags)
    return query.join(ConversationTable)


@PreparedQuery
def _select_all_messages(bots: list[str], bot: str, ids: list[int]) -> Any:
    conversation = MessageTable.conversation
    return _select_messages(bots, bot, conversation).where(conversation.in_(ids))


@PreparedQuery
def _select_span(bots: list[str], bot: str, conversation: int, first: int, last: int) -> Any:
    message = MessageTable
    query = _select_messages(bots, bot)
    return query.where(message.conversation == conversation, message.seq.between(first, last))


def _select_entries(bots: list[str], bot: str, *columns: Any) -> Any:
    entry = CaseEntryTable
    author = fn.COALESCE(entry.author, "")
    is_by_person = (author != SYSTEM_AUTHOR.account) & author.not_in(bots)
    is_taken = fn.COALESCE(entry.kind, "").in_(list(map(str, _CLAIMS)))
    is_attended = is_taken | _is_give(bots) | (entry.reason == str(SnoozeReason.SNOOZED))
    query = entry.select(*columns, entry.id, entry.seq, entry.create_time, author == bot)
    return query.where(is_handover(bots) | (is_by_person & is_attended))


@PreparedQuery
def _select_all_entries(bots: list[str], bot: str, ids: list[int]) -> Any:
    conversation = CaseEntryTable.conversation
    return _select_entries(bots, bot, conversation).where(conversation.in_(ids))


@PreparedQuery
def _select_entries_between(
    bots: list[str], bot: str, conversation: int, first: int, last: int
) -> Any:
    entry = CaseEntryTable
    query = _select_entries(bots, bot)
    return query.where(entry.conversation == conversation, entry.id.between(first, last))
