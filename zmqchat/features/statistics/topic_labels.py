"""Finds the labels that a conversation had at a time, for many conversations at once.

A subquery would be shorter, but MariaDB seeks only by equality in one. For each wait of a regular
customer, it would read through the topics.
"""

import bisect
import collections
from collections.abc import Callable, Collection, Sequence
from typing import Any, NamedTuple

from peewee import JOIN, fn

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import TopicLabelTable, TopicTable


class _LabelledTopic(NamedTuple):
    started_at: int
    first_seq: int
    ended_at: int | None
    id: int


class TopicLabels:
    """The labels of the topics that were open at any time from ``first_ms`` to ``last_ms``."""

    def __init__(
        self, database: Database, conversations: Collection[int], first_ms: int, last_ms: int
    ) -> None:
        self._topics: dict[int, list[_LabelledTopic]] = collections.defaultdict(list)
        self._labels: dict[int, tuple[str, ...]] = {}
        for batch in batched(conversations):
            for conversation, label, *columns in _select(database, list(batch), first_ms, last_ms):
                topic = _LabelledTopic(*columns)
                if topic.id not in self._labels:
                    self._topics[conversation].append(topic)
                own = () if label is None else (str(label),)
                self._labels[topic.id] = self._labels.get(topic.id, ()) + own
        for topics in self._topics.values():
            topics.sort()

    def of_topic(self, topic: int) -> tuple[str, ...]:
        return self._labels.get(topic, ())

    def at_time(self, conversation: int, ms: int, *, may_have_ended: bool) -> tuple[str, ...]:
        """Return the label ids of the last topic that had started."""
        topics = self._topics.get(conversation, [])
        if not (count := bisect.bisect_right(topics, ms, key=lambda one: one.started_at)):
            return ()
        topic = topics[count - 1]
        is_open = topic.ended_at is None or topic.ended_at >= ms
        return self.of_topic(topic.id) if is_open or may_have_ended else ()


def keep_labelled[T](
    database: Database,
    rows: Sequence[T],
    label: int | None,
    locate: Callable[[T], tuple[int, int]],
    *,
    may_have_ended: bool,
) -> list[T]:
    """Filter rows by their topic's label, if any. ``locate`` returns a conversation and a time."""
    if label is None or not rows:
        return list(rows)
    places = [*map(locate, rows)]
    conversations, times = zip(*places, strict=True)
    first_ms = 0 if may_have_ended else min(times)
    found = TopicLabels(database, set(conversations), first_ms, max(times))
    return [
        row
        for row, place in zip(rows, places, strict=True)
        if str(label) in found.at_time(*place, may_have_ended=may_have_ended)
    ]


@PreparedQuery
def _select(conversations: list[int], first_ms: int, last_ms: int) -> Any:
    topic, link = TopicTable, TopicLabelTable
    columns = (getattr(topic, name) for name in _LabelledTopic._fields)
    query = topic.select(topic.conversation, link.label, *columns).join(link, JOIN.LEFT_OUTER)
    return query.where(
        topic.conversation.in_(conversations),
        fn.COALESCE(topic.ended_at, first_ms) >= first_ms,
        (topic.started_at <= last_ms) | (topic.ended_at + 0 <= last_ms),  # a clock was set back
    )
