"""Lists customers' ratings with their comments."""

import collections
import operator
from typing import Any

import msgspec
from peewee import JOIN, SQL, Case, fn

from zmqchat.features.statistics import sources
from zmqchat.features.statistics.sources import DayRange, ReportScope
from zmqchat.features.statistics.topic_labels import keep_labelled
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import CaseEntryTable, ConversationTable, UserTable, fetch_rows

_JUNK = "junk"  # counted in place of its kind
_ORDER = (
    CaseEntryTable.kind != str(Rating.BAD),
    CaseEntryTable.create_time.desc(),
    CaseEntryTable.id.desc(),
)


class ListedRating(msgspec.Struct, rename="camel"):
    """A customer's rating."""

    time: str
    entry: int  # the id of its case entry
    conversation: str
    customer_name: str
    rating: str  # good or bad
    msg: str
    agent_name: str | None  # null if unassigned, or if per-agent statistics are disabled


class RatingPage(msgspec.Struct, rename="camel"):
    """A page of ratings, with the totals of all pages."""

    good: int
    bad: int
    ratings: list[ListedRating]
    omitted_junk: int  # the ratings that were left out as junk


def read(
    database: Database, days: DayRange, scope: ReportScope, offset: int, limit: int
) -> RatingPage:
    """List the bad ratings and then the good ones, each newest first."""
    entry, source = CaseEntryTable, sources.ratings()
    query = source.select(scope, days)
    kind = Case(None, [(source.is_junk, _JUNK)], entry.kind)
    if scope.label is None:
        by_kind = query.select(kind.alias("bucket"), fn.COUNT(entry.id)).group_by(SQL("bucket"))
        counts = dict(fetch_rows(database, by_kind))
        if _JUNK in counts:
            query = query.where(~source.is_junk)
        query = query.offset(offset).limit(limit)
    else:
        labelled = _read_labelled(database, query, kind, scope.label)
        counts = collections.Counter(bucket for _, bucket in labelled)
        listed = [one for one, bucket in labelled if bucket != _JUNK]
        query = query.where(entry.id.in_(listed[offset : offset + limit]))
    agent = fn.COALESCE(UserTable.display_name, entry.assignee) if scope.per_agent else SQL("NULL")
    columns = entry.id, ConversationTable.customer, entry.agent, entry.kind, entry.msg, agent
    page = (
        query.select(entry.create_time, *columns)
        .join(UserTable, JOIN.LEFT_OUTER, UserTable.name == entry.assignee)
        .order_by(*_ORDER)
    )
    rows = [
        ListedRating(iso_time(created_ms), *row) for created_ms, *row in fetch_rows(database, page)
    ]
    omitted = counts.get(_JUNK, 0)
    return RatingPage(counts.get(Rating.GOOD, 0), counts.get(Rating.BAD, 0), rows, omitted)


def _read_labelled(database: Database, query: Any, kind: Any, label: int) -> list[tuple[int, str]]:
    """Return the id and the kind of each rating with this label, in the order of the list."""
    entry = CaseEntryTable
    query = query.select(entry.conversation, entry.create_time, entry.id, kind).order_by(*_ORDER)
    rows, locate = list(fetch_rows(database, query)), operator.itemgetter(0, 1)
    kept = keep_labelled(database, rows, label, locate, may_have_ended=True)
    return [(one, bucket) for *_, one, bucket in kept]
