"""Finds how the topics went in which a bot answered or handed over.

Each topic has queries of its own, whose bounds are constants. In a subquery or a join, MariaDB
would read through the conversation's history for each topic.
"""

import enum
from typing import Any, NamedTuple

from peewee import JOIN, Select, fn

from zmqchat.protocol.cases import BotReason, CaseAction, ClosingReason, SnoozeReason
from zmqchat.protocol.client_events import MAX_NUMBER, Role
from zmqchat.store.cases.case_history import is_answer, is_question_by
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.cases.wait_rules import earliest
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    MessageTable,
    TopicTable,
    UserTable,
)

MOVED_ELSEWHERE = (ClosingReason.DUPLICATE, ClosingReason.CONTINUED, ClosingReason.REDIRECTED)
_CLAIMS = (CaseAction.TAKE, CaseAction.REOPEN, CaseAction.WAIT, CaseAction.URGENT)  # by an agent


class BotOutcome(enum.Enum):
    """What became of a bot's topic."""

    SOLVED = enum.auto()  # the customer said so
    UNCONFIRMED = enum.auto()  # it ended without that, and without a person
    HANDED_OVER = enum.auto()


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


class BotTopics:
    """Counts each topic once per bot, at the time of the bot's first answer or handover in it."""

    def __init__(self, database: Database, bots: list[str]) -> None:
        self._database, self._bots = database, bots
        # By conversation and bot: the last topic, and the time at which it has yet to be counted.
        self._latest: dict[tuple[int, str], tuple[_Topic, int | None]] = {}

    def find_outcome(
        self, conversation: int, customer: str, bot: str, at: int
    ) -> BotOutcome | None:
        """Call this for the bots' messages and handovers, oldest first.

        Return None unless it is the first that counts in its topic, and that topic has an outcome.
        """
        database, bots, key = self._database, self._bots, (conversation, bot)
        topic, first_at = self._latest.get(key, (None, None))
        if topic is None or (topic.ended_at is not None and topic.ended_at < at):
            topic = _find_topic(database, conversation, at)
            first_at = earliest(
                *_select_first_acts(database, bot, bots, customer, *topic.bounds)[0]
            )
        self._latest[key] = topic, None if first_at == at else first_at
        if first_at != at:
            return None
        if any(_has_person(database, bots, customer, *topic.bounds)[0]):
            return BotOutcome.HANDED_OVER
        if topic.ended_at is None or topic.reason in MOVED_ELSEWHERE:
            return None
        is_solved = topic.reason == ClosingReason.SOLVED and topic.solved_by == bot
        return BotOutcome.SOLVED if is_solved else BotOutcome.UNCONFIRMED


def _find_topic(database: Database, conversation: int, at: int) -> _Topic:
    """Return the last topic that had started at a time. The open one may have no row yet."""
    rows = _select_last_topics(database, conversation, at)
    if not rows:
        return _Topic(_Bounds(conversation, 0, MAX_NUMBER, 0, MAX_NUMBER))
    entry, first_seq, last_seq, ended_at, reason, solved_by, is_followed = rows[0]
    if is_followed and ended_at is not None and ended_at < at:
        after_seq = first_seq if last_seq is None else last_seq
        return _Topic(_Bounds(conversation, after_seq + 1, MAX_NUMBER, entry, MAX_NUMBER))
    first_entry = (rows[1][0] or 0) if len(rows) > 1 else 0
    last_seq, last_entry = last_seq or MAX_NUMBER, entry or MAX_NUMBER
    bounds = _Bounds(conversation, first_seq, last_seq, first_entry, last_entry)
    return _Topic(bounds, ended_at, reason, solved_by)


@PreparedQuery
def _select_last_topics(conversation: int, at: int) -> Any:
    topic, entry, table = TopicTable, CaseEntryTable, ConversationTable
    # The customer has written since the newest stored topic ended.
    open_case = table.select(table.id).where(table.id == conversation, ~table.is_done)
    other = TopicTable.alias()
    later = other.select(other.id).where(other.conversation == conversation, other.started_at > at)
    query = topic.select(
        topic.entry,
        topic.first_seq,
        entry.seq,
        topic.ended_at,
        fn.COALESCE(entry.reason, entry.added_reason),
        entry.assignee,
        fn.EXISTS(open_case) & ~fn.EXISTS(later),
    )
    query = query.join(entry, JOIN.LEFT_OUTER, on=entry.id == topic.entry)
    query = query.where(topic.conversation == conversation, topic.started_at <= at)
    return query.order_by(topic.started_at.desc(), topic.first_seq.desc()).limit(2)


@PreparedQuery
def _select_first_acts(bot: str, bots: list[str], customer: str, *bounds: int) -> Any:
    """Select the times of a bot's first answer and of its first handover in a topic."""
    message, entry, topic = MessageTable, CaseEntryTable, _Bounds(*bounds)
    answers = _select_messages(customer, topic).where(message.author == bot, is_answer(customer))
    answered_at = answers.select(message.create_time).order_by(message.seq).limit(1)
    is_own = fn.COALESCE(entry.author, "") == bot
    handovers = _select_entries(topic).where(is_own, is_handover(bots))
    return Select(columns=[answered_at, handovers.select(fn.MIN(entry.create_time + 0))])


@PreparedQuery
def _has_person(bots: list[str], customer: str, *bounds: int) -> Any:
    """Select whether a message has made a topic a person's, and whether a case entry has."""
    message, entry, topic = MessageTable, CaseEntryTable, _Bounds(*bounds)
    is_request = (message.author == customer) & message.wants_person
    is_reply = is_answer(customer) & message.author.not_in(bots)
    author = fn.COALESCE(entry.author, "")
    is_by_person = (author != SYSTEM_AUTHOR.account) & author.not_in(bots)
    is_taken = fn.COALESCE(entry.kind, "").in_(list(map(str, _CLAIMS)))
    is_attended = is_taken | _is_give(bots) | (entry.reason == str(SnoozeReason.SNOOZED))
    messages = _select_messages(customer, topic).where(is_request | is_reply)
    entries = _select_entries(topic).where(is_handover(bots) | (is_by_person & is_attended))
    return Select(columns=[fn.EXISTS(messages), fn.EXISTS(entries)])


def _select_messages(customer: str, topic: _Bounds) -> Any:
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
