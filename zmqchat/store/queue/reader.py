"""Reads the queue in its order, without transferring all of a long queue for one page.

The database cannot sort by deadline. The reader therefore walks once through the index of
``waiting_since``, and keeps the best rows. A *lane* holds customers of one channel and one site.
Within it, a later wait has a later deadline: once a lane has fallen behind the end of the page, the
database leaves out its remaining rows, except those that something else may move forward, such as
a team's shorter target.
"""

import collections
from collections.abc import Collection, Iterator, Mapping, Sequence
from operator import attrgetter
from typing import Any, NamedTuple

from peewee import SQL, Case, fn

from zmqchat.config.targets import DeadlineRules, TargetKind
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases.imported import IS_DORMANT
from zmqchat.store.cases.topics import has_label
from zmqchat.store.cases.wait_marks import is_marked
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer, visible
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.queue.deadlines import window_end_sql
from zmqchat.store.queue.lanes import get_lane, is_in_lane
from zmqchat.store.queue.order import RECENT_CHAT_MS, QueueEntry, QueueKey, QueueRank
from zmqchat.store.queue.target_starts import IS_WOKEN, read_target_starts

BATCH_ROWS = 250
_MAX_LANES = 200  # bounds the size of a statement; further lanes are read completely

_NAME, _SINCE = ConversationTable.customer, ConversationTable.waiting_since
_IS_URGENT = (ConversationTable.is_urgent == 1) | IS_WOKEN
_HAS_OTHER_START = IS_WOKEN | is_marked()
# Positions in a row of `_select`. Rows stay plain tuples, since a page can read thousands.
_NAME_AT = 0
_SINCE_AT = 1
_TEAM_AT = 5
_HAS_OTHER_START_AT = 8
_ID_AT = 9  # only in `read_page`
_get_key = attrgetter("key")


class QueueContext(NamedTuple):
    """What the order depends on, besides the database."""

    rules: DeadlineRules
    messengers: Mapping[str, Capabilities]
    here: frozenset[str]
    now_ms: int
    left_ago_ms: Mapping[str, int] = {}  # for those of ``here`` who have left


class QueueFilter(NamedTuple):
    """Selects waiting conversations; None matches all."""

    viewer: Viewer = UNRESTRICTED
    label: int | None = None
    team: str | None = None  # "" for no team
    assignee: str | None = None  # "" for unassigned
    channel: str | None = None  # a kind; "" for the chat
    names: Collection[str] | None = None
    with_dormant: bool = True
    conditions: Sequence[Any] = ()  # on `ConversationTable`


WHOLE_QUEUE = QueueFilter()


def read_queue(
    database: Database,
    context: QueueContext,
    selection: QueueFilter = WHOLE_QUEUE,
    *,
    after: QueueKey | None = None,
    limit: int | None = None,
) -> list[QueueEntry]:
    """Return the first ``limit`` entries whose keys follow ``after``, in order."""
    scan = _QueueScan(database, context, selection, after, limit)
    if selection.names is not None:
        scan.read_names(_narrow_to_waiting(database, selection.names))
    elif limit is None:
        scan.read_all()
    else:
        scan.read_page()
    return scan.best


def _narrow_to_waiting(database: Database, names: Collection[str]) -> Collection[str]:
    """Most open pages are not waiting, so start from the queue if it is much shorter."""
    if len(names) <= BATCH_ROWS:
        return names
    limit = len(names) // 4
    query = ConversationTable.select(_NAME).where(_SINCE >= 0).order_by(_SINCE).limit(limit)
    waiting = [name for (name,) in database.execute(query).fetchall()]
    return set(waiting).intersection(names) if len(waiting) < limit else names


class _QueueScan:
    """Collects the best entries of several queries."""

    def __init__(
        self,
        database: Database,
        context: QueueContext,
        selection: QueueFilter,
        after: QueueKey | None,
        limit: int | None,
    ) -> None:
        self.best: list[QueueEntry] = []
        self._database = database
        self._context = context
        self._channel = selection.channel
        self._after = after
        self._limit = limit
        self._window_end = _select_window_end(context.messengers)
        self._is_changed = ConversationTable.updated_at > context.now_ms - RECENT_CHAT_MS
        self._query = self._select().where(*_conditions(selection))

    def read_all(self) -> None:
        self._keep(self._fetch(self._query.where(_SINCE >= 0)))  # ">= 0" selects the index

    def read_names(self, names: Collection[str]) -> None:
        rows: list[Any] = []
        # "+ 0" makes the database use the index of names. Peewee is slow with long lists.
        query = self._query.where(_SINCE + 0 >= 0)
        for batch in batched(names):
            values = SQL(f"({','.join([self._database.param] * len(batch))})", batch)
            rows += self._fetch(query.where(_NAME.in_(values)))
        self._keep(rows)

    def read_page(self) -> None:
        row_id = ConversationTable.id
        ordered = self._query.select_extend(row_id).order_by(_SINCE, row_id).limit(BATCH_ROWS)
        query = ordered.where(_SINCE >= 0)
        lanes: dict[str | None, list[str]] = collections.defaultdict(list)
        may_read_rest = True
        while True:
            rows = self._fetch(query)
            self._keep(rows)
            if len(rows) < BATCH_ROWS:
                break
            for row in rows:
                name = row[_NAME_AT]
                lanes[get_lane(name)].append(name)
            since = rows[-1][_SINCE_AT]
            last_id = rows[-1][_ID_AT]
            query = ordered.where(since <= _SINCE, (since < _SINCE) | (row_id > last_id))
            if narrowed := list(self._narrow(lanes, since)):
                may_reach_page = Case(None, narrowed, 1) | _IS_URGENT | is_marked()
                if teams := self._find_teams_ahead(lanes, since):
                    may_reach_page |= fn.COALESCE(ConversationTable.team, "").in_(sorted(teams))
                query = query.where(may_reach_page)
            if may_read_rest and len(narrowed) == len(lanes):
                if self._read_if_few(query):
                    break
                may_read_rest = False
        if lanes:  # rows may have been left out, and the database does not know who is here
            self.read_names(self._context.here)

    def _read_if_few(self, query: Any) -> bool:
        """Try to read all remaining rows unsorted, which is twice as fast on a database server."""
        rows = self._fetch(query.order_by().limit(2 * BATCH_ROWS))
        self._keep(rows)
        return len(rows) < 2 * BATCH_ROWS

    def _narrow(self, lanes: dict[str | None, list[str]], since: int) -> Iterator[tuple[Any, Any]]:
        """Yield SQL for each lane that is behind and for its remaining rows, the largest first."""
        for lane, names in sorted(lanes.items(), key=lambda item: -len(item[1]))[:_MAX_LANES]:
            if lane is not None and (rest := self._rest_of_lane(names[0], since)) is not None:
                yield is_in_lane(self._database, lane), rest

    def _rest_of_lane(self, customer: str, since: int) -> Any:
        """Return SQL for a lane's waits from ``since`` that can reach the page; None if all can."""
        channel, site = get_customer_channel(customer), self._context.rules.get_site(customer)
        if self._channel not in (None, channel):
            return SQL("0")
        if len(self.best) != self._limit:
            return None
        rules, last = self._context.rules, self.best[-1]

        def is_behind(kind: TargetKind) -> bool:
            return self._is_behind(kind, site, since, None)

        if not is_behind(rules.kind(customer, since)):
            return None
        if channel == EMAIL_CHANNEL:
            return SQL("0")
        if channel:  # a window that is still open may be closing; an ended one may be the deadline
            return ~self._window_end.between(last.deadline + 1, self._context.now_ms)
        # A chat's target changes whenever the shop opens or closes.
        change = rules.open_times[site].next_change(since)
        if change is None or (is_behind(TargetKind.CHAT) and is_behind(TargetKind.EMAIL)):
            return self._is_changed
        return self._is_changed | (change <= _SINCE)

    def _find_teams_ahead(self, lanes: dict[str | None, list[str]], since: int) -> set[str]:
        """Return the teams whose shorter targets let waits from ``since`` reach a full page."""
        rules, teams = self._context.rules, set[str]()
        if len(self.best) != self._limit:
            return teams
        sites = {rules.get_site(names[0]) for names in lanes.values()}
        for kind in TargetKind:
            for team in rules.list_faster_teams(kind):
                if not all(self._is_behind(kind, site, since, team) for site in sites):
                    teams.add(team)
        return teams

    def _is_behind(self, kind: TargetKind, site: str, since: int, team: str | None) -> bool:
        deadline = self._context.rules.time_for(kind, site, since, team)
        return (QueueRank.OTHER, deadline, since) > self.best[-1].key[:3]

    def _select(self) -> Any:
        table, message = ConversationTable, MessageTable
        newest = message.select(message.create_time).where(
            message.conversation == table.id, message.seq == table.last_seq
        )
        written_at = Case(None, [(self._is_changed, newest)])
        details = (table.team, table.assignee, IS_DORMANT, _HAS_OTHER_START)
        return table.select(_NAME, _SINCE, _IS_URGENT, written_at, self._window_end, *details)

    def _fetch(self, query: Any) -> Sequence[Any]:
        return list(self._database.execute(query).fetchall())

    def _keep(self, rows: Sequence[Any]) -> None:
        entries = {entry.conversation: entry for entry in self.best}  # a row can be read twice
        rules = self._context.rules
        marked = {row[_NAME_AT]: row[_SINCE_AT] for row in rows if row[_HAS_OTHER_START_AT]}
        teams = {row[_NAME_AT]: row[_TEAM_AT] for row in rows if row[_HAS_OTHER_START_AT]}
        now_ms = self._context.now_ms
        starts = read_target_starts(self._database, rules, marked, teams, marked, now_ms)
        for row in rows:
            entry = _make_entry(self._context, row)
            if entry.conversation in starts:
                entry = _move_deadline(rules, entry, starts[entry.conversation])
            is_selected = self._channel in (None, entry.channel)
            if is_selected and (self._after is None or entry.key > self._after):
                entries[entry.conversation] = entry
        self.best = sorted(entries.values(), key=_get_key)[: self._limit]


def _make_entry(context: QueueContext, row: Sequence[Any]) -> QueueEntry:
    name, since, is_urgent, written_at, window_ends_at, team, assignee, is_dormant = row[:8]
    return QueueEntry(
        context.now_ms,
        name,
        get_customer_channel(name),
        since,
        context.rules.deadline(name, since, window_ends_at, team=team),
        name in context.here,
        bool(is_urgent),
        written_at,
        window_ends_at,
        None if window_ends_at is None else context.rules.closing_at(name, window_ends_at),
        team,
        assignee,
        bool(is_dormant),
    )


def _move_deadline(rules: DeadlineRules, entry: QueueEntry, start: int) -> QueueEntry:
    deadline = rules.deadline(entry.conversation, start, entry.window_ends_at, team=entry.team)
    return entry._replace(deadline=deadline, queued_deadline=entry.deadline)


def _conditions(selection: QueueFilter) -> Iterator[Any]:
    yield visible(selection.viewer)
    yield from selection.conditions
    if selection.label is not None:
        yield has_label(selection.label)
    # COALESCE also avoids the indexes of these columns, which include all closed cases.
    if selection.team is not None:
        yield fn.COALESCE(ConversationTable.team, "") == selection.team
    if selection.assignee is not None:
        yield fn.COALESCE(ConversationTable.assignee, "") == selection.assignee
    if not selection.with_dormant:
        yield ~IS_DORMANT


def _select_window_end(messengers: Mapping[str, Capabilities]) -> Any:
    address, end = ChannelAddressTable, window_end_sql(messengers)
    if end is None:
        return SQL("NULL")
    return fn.COALESCE(address.select(end).where(address.customer == _NAME), None)
