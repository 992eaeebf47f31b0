"""Counts the junk that the team's figures leave out."""

from __future__ import annotations

from collections.abc import Iterable

from zmqchat.features.statistics import sources
from zmqchat.features.statistics.facts import Period
from zmqchat.features.statistics.sources import ReportSource
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.slow_work import stop_if_abandoned
from zmqchat.store.models import ConversationTable, fetch_rows


def count_junk(database: Database, period: Period) -> int:
    """Count the conversations with junk among the period's ended waits and ratings."""
    if period.counting == "all":
        return 0
    found = set[int]()
    for source in _list_sources(period):
        stop_if_abandoned()
        query = source.select(period.scope, period.days).where(source.is_junk)
        if period.lag_days:
            query = query.where(source.timestamp <= int(period.cutoff_ms()))
        found.update(one for (one,) in fetch_rows(database, query.select(ConversationTable.id)))
    return len(found)


def _list_sources(period: Period) -> Iterable[ReportSource]:
    yield sources.ended_waits(with_untimed=True)
    yield sources.ratings()
    if period.scope.agent is not None:  # these waits count for the agent who closed them
        yield sources.unanswered_waits()
