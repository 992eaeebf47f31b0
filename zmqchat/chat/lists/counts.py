"""Sends the length of a list to the pages that have loaded only a part of it.

One query counts the conversations in groups of equal team, assignee, channel, labels and urgency.
A page gets the groups that it may see, and adds them up for any filter.
"""

import asyncio
import collections
from collections.abc import Iterable, Mapping

from zmqchat.chat.sessions.heads import read_with_retry
from zmqchat.chat.sessions.hub import Session
from zmqchat.protocol.client_events import CountedList
from zmqchat.protocol.client_frames import lists_frame
from zmqchat.store.database import Store
from zmqchat.store.db.read_order import Urgency, reading_as
from zmqchat.store.db.visibility import Viewer, may_see
from zmqchat.store.messages import list_filters
from zmqchat.store.messages.list_filters import CountGroup
from zmqchat.tasks import Tasks

RECOUNT_S = 2.0  # the shortest time between two queries
MAX_GROUPS = 4000  # more could overflow an outbox


class CountSender:
    """Counts one list after each change, while a session follows it."""

    def __init__(self, store: Store, name: CountedList) -> None:
        self.name = name
        self.is_busy = False
        self._store = store
        # The access with which each session got its counts; None if it has none.
        self._viewers: dict[Session, Viewer | None] = {}
        self._counts: dict[CountGroup, int] = {}
        self._is_stale = False
        self._tasks = Tasks()

    def add(self, session: Session) -> None:
        self._viewers.setdefault(session, None)
        self.recount()

    def remove(self, session: Session) -> None:
        self._viewers.pop(session, None)

    def recount(self) -> None:
        self._is_stale = True
        if self._viewers and not self.is_busy:
            self.is_busy = True
            self._tasks.spawn(self._run())

    async def stop(self) -> None:
        await self._tasks.cancel()

    async def _run(self) -> None:
        try:
            while self._is_stale and self._viewers:
                self._is_stale = False
                with reading_as(Urgency.LIST):
                    await read_with_retry(self._count)
                await asyncio.sleep(RECOUNT_S)
        finally:
            self.is_busy = False

    async def _count(self) -> None:
        sessions = list(self._viewers)  # later ones wait for a query that includes their user
        if self.name == "waiting":
            counts = await self._store.read(list_filters.group_waiting)
        else:
            users = {session.user for session in sessions}
            counts = await self._store.read(list_filters.group_assigned, users)
        changes = dict.fromkeys(self._counts.keys() - counts.keys(), 0)
        changes.update(counts.items() - self._counts.items())
        self._counts = counts
        current = {one for one in sessions if self._viewers.get(one) == one.viewer}
        self._send(current, changes, is_complete=False)
        self._send(set(sessions) - current, counts, is_complete=True)

    def _send(
        self, sessions: Iterable[Session], counts: Mapping[CountGroup, int], *, is_complete: bool
    ) -> None:
        for alike in self._group_sessions(sessions, counts):
            viewer, user = alike[0].viewer, alike[0].user
            groups = [
                (*group, count)
                for group, count in counts.items()
                if may_see(viewer, group.team, group.assignee)
                and (self.name == "waiting" or group.assignee == user)
            ]
            if not groups and not is_complete:
                continue
            fits = len(groups) <= MAX_GROUPS
            data = {"list": self.name, "complete": is_complete, "groups": groups if fits else None}
            event = lists_frame(counts=data)
            for session in alike:
                if session in self._viewers:
                    self._viewers[session] = session.viewer if fits else None
                    session.push(event)

    def _group_sessions(
        self, sessions: Iterable[Session], groups: Iterable[CountGroup]
    ) -> Iterable[list[Session]]:
        """Return lists of sessions that get the same event."""
        teams_by_assignee = collections.defaultdict(set)
        for group in groups:
            if group.team is not None:
                teams_by_assignee[group.assignee].add(group.team)
        alike = collections.defaultdict(list)
        for session in sessions:
            teams = session.viewer.visible_teams
            sees_more = teams is not None and not teams_by_assignee[session.user] <= teams
            user = session.user if sees_more or self.name == "mine" else None
            alike[teams, user].append(session)
        return alike.values()
