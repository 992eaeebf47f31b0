"""Selects the waiting cases that automatic assignment considers in one step.

A short queue is read whole every time. A long one is read whole only at intervals that grow with
its length. In between, a step reads the live chats and a shortlist from the last complete read.
"""

import collections
from collections.abc import Iterable, Iterator

from zmqchat.features.assignment import queries
from zmqchat.features.assignment.queries import WaitingCase
from zmqchat.store.db.clock import Pause
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.queue.escalation import escalates_at
from zmqchat.store.queue.order import QueueEntry
from zmqchat.store.queue.reader import QueueContext, QueueFilter, read_queue

LONG_QUEUE = 500
SHORTLIST_PER_TEAM = 100  # per team, so that one without agents cannot hold up the others
PAUSE_PER_CASE_MS = 1
MAX_PAUSE_MS = 30_000


class AssignmentCandidates:
    """Reads cases in queue order. Its methods must not run concurrently."""

    def __init__(self) -> None:
        self.assignees: set[str] = set()  # the agents for whom customers are waiting
        self._shortlist: set[str] = set()
        self.is_queue_long = False
        self._pause = Pause()

    def read(self, database: Database, context: QueueContext) -> list[WaitingCase]:
        now_ms = context.now_ms
        names = context.here | self._shortlist if self._pause.is_active(now_ms) else None
        entries = []
        if queries.is_anyone_waiting(database):
            entries = read_queue(database, context, QueueFilter(names=names, with_dormant=False))
        chosen = list(_movable(entries))
        if names is None:
            self.assignees = set()
            self._shortlist = {entry.conversation for entry in chosen if entry.assignee is None}
            self.is_queue_long = len(entries) >= LONG_QUEUE
            if self.is_queue_long:
                self._pause.start(now_ms, min(PAUSE_PER_CASE_MS * len(entries), MAX_PAUSE_MS))
            else:
                self._pause.end()
        self.assignees |= {entry.assignee for entry in entries if entry.assignee}
        return queries.waiting_cases(database, chosen)

    def keep(self, conversations: Iterable[str]) -> None:
        """Consider these conversations in the next steps too."""
        self._shortlist.update(conversations)


def _movable(entries: Iterable[QueueEntry]) -> Iterator[QueueEntry]:
    unassigned: collections.Counter[str | None] = collections.Counter()
    for entry in entries:
        if entry.assignee is not None:
            if escalates_at(entry) <= entry.now_ms:
                yield entry
        elif entry.is_here:
            yield entry
        elif unassigned[entry.team] < SHORTLIST_PER_TEAM:
            unassigned[entry.team] += 1
            yield entry
