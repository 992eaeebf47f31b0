"""Divides a conversation into topics by replaying its case entries; no I/O.

A *topic* starts with a customer's question and ends when the case is closed. *Case entries* record
each closing and reopening. After a closing, the customer's next message starts a new topic, unless
it only says thanks. If an agent reopens the case first, the same topic continues.
"""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from zmqchat.protocol.cases import CaseAction, ClosingReason

REOPENING_ACTIONS = (
    CaseAction.REOPEN,
    CaseAction.WAIT,
    CaseAction.URGENT,
    CaseAction.TAKE,
    CaseAction.ASSIGN,
    CaseAction.UNASSIGN,
)


class StatusEntry(NamedTuple):
    """A case entry that closes or reopens the case."""

    id: int
    kind: str
    reason: str | None
    at: int  # milliseconds since 1970
    seq: int  # the seq of the last message before this entry


class TopicSpan(NamedTuple):
    """A topic's first message, and the entry that ended it."""

    first_seq: int
    started_at: int
    end: StatusEntry | None = None


def split_topics(
    first: TopicSpan,
    entries: Iterable[StatusEntry],
    find_next: Callable[[int], TopicSpan | None],
    *,
    is_done: bool,
) -> list[TopicSpan]:
    """Return ``first`` and all later topics, oldest first.

    ``find_next(seq)`` returns the next topic that starts after message ``seq``, if any.
    """
    topics = [first]
    next_topic: TopicSpan | None = None  # starts unless an agent reopens the case first
    is_new = False  # the last topic follows another one, and has never been closed
    for entry in entries:
        if next_topic is not None and next_topic.first_seq <= entry.seq:
            topics.append(next_topic)
            is_new = True
        if entry.kind in REOPENING_ACTIONS:
            topics[-1], next_topic = topics[-1]._replace(end=None), None
            continue
        if is_new and entry.reason == ClosingReason.THANKS:
            topics.pop()  # the agent closed it as a mere thank-you, so it is not a topic
        elif _was_open(topics[-1], entry):
            topics[-1] = topics[-1]._replace(end=entry)
        next_topic, is_new = find_next(entry.seq), False
    if is_done:
        return topics
    if next_topic is not None:
        return [*topics, next_topic]
    return [*topics[:-1], topics[-1]._replace(end=None)]


def _was_open(topic: TopicSpan, closing: StatusEntry) -> bool:
    """Unblocking an unanswered customer reopens the case without a reopening entry."""
    if topic.end is None:
        return True
    return topic.end.kind == CaseAction.BLOCK and closing.kind == CaseAction.DONE
