"""Counts topics, in total and by label."""

from __future__ import annotations

from typing import Any

import msgspec
from peewee import fn

from zmqchat.features.labels import queries as labels
from zmqchat.features.statistics.sources import ReportScope
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import (
    ConversationTable,
    EndedWaitTable,
    TopicLabelTable,
    TopicTable,
    fetch_rows,
)


class LabelFigures(labels.Label, frozen=True):
    """The topics with a label: those that ended in the range, and those that are open now."""

    done: int
    open: int


class TopicFigures(msgspec.Struct):
    """The topics that ended in a range of days. A topic counts for each of its labels."""

    done: int
    unlabelled: int
    labels: list[LabelFigures]  # most used first


def count_topics(
    database: Database, first_ms: int, last_ms: int, scope: ReportScope
) -> TopicFigures:
    topics = scope.restrict(TopicTable.select().join(ConversationTable), TopicTable.id)
    if scope.agent is not None:
        topics = topics.where(_is_answered_by(scope.agent))
    ended = topics.where(TopicTable.ended_at.between(first_ms, last_ms))
    done = _count_by_label(database, ended)
    # The topic of a case that started as done has no end.
    is_open = TopicTable.ended_at.is_null() & ~ConversationTable.is_done
    still_open = _count_by_label(database, topics.where(is_open))
    rows = [
        LabelFigures(
            label.id, label.name, label.colour, done.get(label.id, 0), still_open.get(label.id, 0)
        )
        for label in labels.read(database)
        if label.id in done or label.id in still_open
    ]
    rows.sort(key=lambda row: (-row.done, -row.open))
    has_label = fn.EXISTS(TopicLabelTable.select().where(TopicLabelTable.topic == TopicTable.id))
    return TopicFigures(ended.count(database), ended.where(~has_label).count(database), rows)


def _is_answered_by(agent: str) -> Any:
    wait, topic = EndedWaitTable, TopicTable
    during = wait.ended_at.between(topic.started_at, fn.COALESCE(topic.ended_at, wait.ended_at))
    by_agent = fn.COALESCE(wait.agent, "") == agent  # COALESCE avoids the index on agent
    answers = wait.select().where(wait.conversation == topic.conversation, during, by_agent)
    return fn.EXISTS(answers)


def _count_by_label(database: Database, topics: Any) -> dict[int, int]:
    query = topics.select(TopicLabelTable.label, fn.COUNT(TopicTable.id))
    query = query.join_from(TopicTable, TopicLabelTable).group_by(TopicLabelTable.label)
    return dict(fetch_rows(database, query))
