"""The figures of *Now*: waiting and overdue conversations, by channel and by assignee."""

import collections
from collections.abc import Iterable

import msgspec
from peewee import SQL, fn

from zmqchat.config import Config
from zmqchat.features.statistics import sources
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.rows import IS_SNOOZED
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.queue.order import QueueEntry
from zmqchat.store.queue.reader import QueueContext, QueueFilter, read_queue

DUE_SOON_MS = 3600_000


class ChannelFigures(msgspec.Struct, rename="camel"):
    """The conversations of one kind of channel."""

    channel: str  # "" for the chat
    target_s: int
    open: int  # without snoozed ones
    waiting: int
    overdue: int
    deadline: str | None  # the earliest one
    window_ends_at: str | None  # the earliest end of a reply window that is closing


class QueueFigures(msgspec.Struct, rename="camel"):
    """The queue at this moment."""

    waiting: int
    here: int  # waiting customers who are in the chat now
    overdue: int
    due_soon: int  # not overdue, and due within an hour
    channels: list[ChannelFigures]
    overdue_by_assignee: dict[str, int]  # "" for unassigned conversations


def read(
    database: Database,
    context: QueueContext,
    viewer: Viewer,
    teams: frozenset[str] | None,
    config: Config,
    used: Iterable[str],
) -> QueueFigures:
    """Report on the chat, the ``used`` kinds of channel, and others that have open cases.

    ``teams`` limits all figures except those by assignee, which stand beside the workload.
    """
    now_ms, targets = context.now_ms, config.desk.targets
    seen = read_queue(database, context, QueueFilter(viewer))
    entries = [entry for entry in seen if teams is None or entry.team in teams]
    overdue = _overdue(entries)
    open_counts = _count_open(database, viewer, teams)
    targets_s = {"": targets.chat_s, EMAIL_CHANNEL: targets.email_s}

    def describe(kind: str) -> ChannelFigures:
        waiting = [entry for entry in entries if entry.channel == kind]
        return ChannelFigures(
            kind,
            target_s=targets_s.get(kind, targets.messenger_s),
            open=open_counts.get(kind, 0),
            waiting=len(waiting),
            overdue=sum(entry.channel == kind for entry in overdue),
            deadline=_earliest(entry.deadline for entry in waiting),
            window_ends_at=_earliest(map(_closing_window_end, waiting)),
        )

    kinds = sorted({"", *used, *open_counts}, key=lambda kind: (kind == EMAIL_CHANNEL, kind))
    return QueueFigures(
        waiting=len(entries),
        here=sum(entry.is_here for entry in entries),
        overdue=len(overdue),
        due_soon=sum(0 <= entry.deadline - now_ms <= DUE_SOON_MS for entry in entries),
        channels=[*map(describe, kinds)],
        overdue_by_assignee=dict(collections.Counter(one.assignee or "" for one in _overdue(seen))),
    )


def read_overdue(database: Database, context: QueueContext, viewer: Viewer) -> list[QueueEntry]:
    return _overdue(read_queue(database, context, QueueFilter(viewer)))


def _overdue(entries: Iterable[QueueEntry]) -> list[QueueEntry]:
    return [entry for entry in entries if entry.deadline < entry.now_ms]


def _closing_window_end(entry: QueueEntry) -> int | None:
    is_closing = (entry.closing_at or 0) <= entry.now_ms < (entry.window_ends_at or 0)
    return entry.window_ends_at if is_closing else None


def _earliest(times_ms: Iterable[int | None]) -> str | None:
    first = min(filter(None, times_ms), default=None)
    return None if first is None else iso_time(first)


def _count_open(database: Database, viewer: Viewer, teams: frozenset[str] | None) -> dict[str, int]:
    table = ConversationTable
    assignees = [name for (name,) in fetch_rows(database, table.select(table.assignee).distinct())]
    kind = fn.COALESCE(sources.customer_channel(), "").alias("bucket")
    query = (
        table.select(kind, fn.COUNT(table.id))
        .where(table.is_done == 0, ~IS_SNOOZED, visible(viewer))
        .group_by(SQL("bucket"))
    )
    if teams is not None:
        query = query.where(fn.COALESCE(table.team, "").in_(sorted(teams)))
    counts: collections.Counter[str] = collections.Counter()
    # Naming the assignees lets their index skip the closed cases.
    for where in (table.assignee.in_([*filter(None, assignees)]), table.assignee.is_null()):
        counts.update(dict(fetch_rows(database, query.where(where))))
    return counts
