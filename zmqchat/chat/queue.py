"""The queue as one node sees it: the stored waits, and the customers who are in the chat."""

import collections
import hashlib
from collections.abc import Callable

import msgspec

from zmqchat.cluster.cluster import Cluster
from zmqchat.cluster.online import OnlineChange
from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.cases import Case
from zmqchat.store.database import Store
from zmqchat.store.queue.deadlines import with_deadlines
from zmqchat.store.queue.order import QueueEntry
from zmqchat.store.queue.reader import WHOLE_QUEUE, QueueContext, QueueFilter, read_queue

HERE_AFTER_LEAVING_S = 60.0


class WaitingQueue:
    """Reads the queue for the list, assignment, positions, alerts and statistics."""

    def __init__(self, store: Store, cluster: Cluster, now: Callable[[], float]) -> None:
        self._store = store
        self._cluster = cluster
        self._now = now
        self._departures: collections.deque[tuple[float, list[str]]] = collections.deque()

    def on_presence_change(self, change: OnlineChange) -> None:
        self._expire_departures()
        if change.closed:
            self._departures.append((self._now(), change.closed))

    def here(self) -> frozenset[str]:
        """Return the customers who are in the chat on any node, or were within the last minute."""
        self._cluster.flush_online()  # a customer who has just left is in neither list before this
        self._expire_departures()
        departed = (names for _, names in self._departures)
        return frozenset(self._cluster.online.users).union(*departed)

    def left_ago_ms(self) -> dict[str, int]:
        """Return how long ago the customers of `here` left, if they are not connected."""
        now, online = self._now(), self._cluster.online.users
        return {
            name: round((now - left_at) * 1000)
            for left_at, names in self._departures
            for name in names
            if name not in online
        }

    def _expire_departures(self) -> None:
        while self._departures and self._departures[0][0] <= self._now() - HERE_AFTER_LEAVING_S:
            self._departures.popleft()

    @property
    def rules_version(self) -> str:
        """Changes with the targets and opening hours; equal on nodes with equal settings."""
        inputs = msgspec.json.encode(self._store.deadline_rules.inputs)
        return hashlib.blake2b(inputs, digest_size=8).hexdigest()

    def context(self, now_ms: int) -> QueueContext:
        """Return a snapshot that a database thread may use."""
        return QueueContext(self._store.deadline_rules, self._store.messengers, self.here(), now_ms)

    async def read(
        self, now_ms: int, selection: QueueFilter = WHOLE_QUEUE, limit: int | None = None
    ) -> list[QueueEntry]:
        return await self._store.read(read_queue, self.context(now_ms), selection, limit=limit)

    async def read_here(
        self, now_ms: int, selection: QueueFilter = WHOLE_QUEUE
    ) -> list[QueueEntry]:
        """Return the start of the queue: the waiting customers who are in the chat."""
        context, names = self.context(now_ms), selection.names
        names = context.here if names is None else context.here.intersection(names)
        if not names:
            return []
        return await self._store.read(read_queue, context, selection._replace(names=names))

    async def with_deadline(self, conversation: str, case: Case) -> Case:
        try:
            return (await with_deadlines(self._store, {conversation: case}))[conversation]
        except StoreUnavailable:  # a committed change must not be reported as failed
            return case
