"""Recovers messages whose mesh frames were lost, by checking the database for changes.

`feeds` detects a lost frame when the conversation's next message arrives. This module covers the
case where no message follows. A recheck reads the conversations that have changed since the
previous recheck. It runs:

- every `RECHECK_S`;
- soon after a chat frame is missed. Each node numbers its frames 1, 2, 3 … (the origin
  sequence number, ``oseq`` on the wire), and sends the latest number in its heartbeats;
- soon after a node appears, recovers or goes down: it may have stored messages that it could not
  publish;
- every `QUICK_RECHECK_S` while a node is unreachable, or while rechecks find missing messages.

`feeds` then waits briefly for the missing messages, and reads those that do not arrive.
"""

from __future__ import annotations

import asyncio
import dataclasses
import math
import random
from collections.abc import Sequence

from zmqchat.chat.cases import Cases
from zmqchat.chat.feeds import Feeds
from zmqchat.cluster.cluster import Cluster
from zmqchat.store import conversations
from zmqchat.store.database import Store
from zmqchat.store.records import LOOK_BACK_MS, ConversationState
from zmqchat.tasks import PeriodicTask

RECHECK_S = 5.0
QUICK_RECHECK_S = 0.5
BATCH_ROWS = 1000
# Each recheck also covers this many of the conversations that local sessions follow. They are
# checked in rotation, regardless of their timestamps.
CONVERSATIONS_PER_RECHECK = 500

# Frames may be overtaken by heartbeats, or by other frames when there are two forwarders. A frame
# counts as missed only if it does not arrive within this time.
WINDOW_S = 0.1


@dataclasses.dataclass(slots=True)
class _Origin:
    """The frames received from one node."""

    incarnation: int  # identifies the node's current run
    highest: int  # the highest known frame number
    expected: int  # the next number; all lower ones have arrived or were reported as missed
    out_of_order: set[int] = dataclasses.field(default_factory=set)  # received ahead of `expected`
    deadline: float = math.inf  # when the gap below `highest` counts as missed


class FrameTracker:
    """Tracks the chat frames of other nodes, to find missed ones."""

    def __init__(self) -> None:
        self.next_due = math.inf  # when to call `check_for_missed` again
        self._new_node_recheck_at = math.inf
        self._origins: dict[int, _Origin] = {}

    def on_frame(self, node: int, incarnation: int, origin_seq: int, now: float) -> None:
        origin = self._origins.get(node)
        if origin is None or origin.incarnation != incarnation:
            self._add_origin(node, incarnation, origin_seq, now)
        elif origin_seq == origin.expected:
            origin.expected += 1
            if origin.deadline != math.inf:
                self._close_gap(origin)
        elif origin_seq > origin.expected:
            origin.out_of_order.add(origin_seq)
            self._open_gap(origin, origin_seq, now)

    def on_heartbeat(self, node: int, incarnation: int, origin_seq: int, now: float) -> None:
        """Record the number of a node's latest frame, as reported in its heartbeat."""
        origin = self._origins.get(node)
        if origin is None or origin.incarnation != incarnation:
            self._add_origin(node, incarnation, origin_seq, now)
        elif origin_seq >= origin.expected and origin_seq > origin.highest:
            self._open_gap(origin, origin_seq, now)

    def forget(self, node: int) -> None:
        self._origins.pop(node, None)

    def check_for_missed(self, now: float) -> bool:
        """Return whether any frames may have been missed. Each gap is reported once."""
        if now < self.next_due:
            return False
        any_missed = now >= self._new_node_recheck_at
        if any_missed:
            self._new_node_recheck_at = math.inf
        self.next_due = self._new_node_recheck_at
        for origin in self._origins.values():
            if origin.deadline <= now:
                any_missed = True
                origin.expected = origin.highest + 1
                origin.out_of_order.clear()
                origin.deadline = math.inf
            self.next_due = min(self.next_due, origin.deadline)
        return any_missed

    def _add_origin(self, node: int, incarnation: int, origin_seq: int, now: float) -> None:
        existing = self._origins.get(node)
        if existing is not None and existing.incarnation > incarnation:
            return
        self._origins[node] = _Origin(incarnation, highest=origin_seq, expected=origin_seq + 1)
        # The peer may have published frames before this node was connected.
        self._new_node_recheck_at = min(self._new_node_recheck_at, now + WINDOW_S)
        self.next_due = min(self.next_due, self._new_node_recheck_at)

    def _open_gap(self, origin: _Origin, origin_seq: int, now: float) -> None:
        origin.highest = max(origin.highest, origin_seq)
        if origin.deadline == math.inf:
            origin.deadline = now + WINDOW_S
            self.next_due = min(self.next_due, origin.deadline)

    def _close_gap(self, origin: _Origin) -> None:
        while origin.expected in origin.out_of_order:
            origin.out_of_order.discard(origin.expected)
            origin.expected += 1
        if origin.expected > origin.highest:
            origin.deadline = math.inf


class Recovery:
    """Checks the database for messages and case versions that this node has not seen."""

    def __init__(
        self, store: Store, feeds: Feeds, cases: Cases, cluster: Cluster, rng: random.Random
    ) -> None:
        self.tracker = FrameTracker()
        self.recheck_count = 0
        self.recheck = PeriodicTask("check for missed messages", self._recheck, self._interval_s)
        self._store = store
        self._feeds = feeds
        self._cases = cases
        self._cluster = cluster
        self._rng = rng
        self._now = asyncio.get_running_loop().time
        self._checked_ms: int | None = None  # database time up to which changes have been checked
        self._cursor = 0  # position in the rotation through the followed conversations
        self._timer: asyncio.TimerHandle | None = None
        self._follow_up_timer: asyncio.TimerHandle | None = None
        feeds.on_recovered = self._on_recovered

    def on_frame(self, node: int, incarnation: int, origin_seq: int) -> None:
        self.tracker.on_frame(node, incarnation, origin_seq, self._now())
        self._arm_timer()

    def on_heartbeat(self, node: int, incarnation: int, origin_seq: int) -> None:
        self.tracker.on_heartbeat(node, incarnation, origin_seq, self._now())
        self._arm_timer()

    def forget(self, node: int) -> None:
        self.tracker.forget(node)

    def _arm_timer(self) -> None:
        if self._timer is None and self.tracker.next_due != math.inf:
            self._timer = asyncio.get_running_loop().call_at(self.tracker.next_due, self._on_timer)

    def _on_timer(self) -> None:
        self._timer = None
        if self.tracker.check_for_missed(self._now()):
            self.recheck.run_soon()
        self._arm_timer()

    # Rechecks.

    def _interval_s(self) -> float:
        if self._cluster.is_partitioned:
            return QUICK_RECHECK_S
        return RECHECK_S * self._rng.uniform(0.8, 1.2)

    def _on_recovered(self) -> None:
        """Recheck again soon, since more frames may have been lost."""
        if self._follow_up_timer is None or self._follow_up_timer.when() <= self._now():
            loop = asyncio.get_running_loop()
            self._follow_up_timer = loop.call_later(QUICK_RECHECK_S, self.recheck.run_soon)

    async def _recheck(self) -> None:
        if self._feeds.is_idle:
            self._checked_ms = None  # new feeds start at the latest message
            return
        self.recheck_count += 1
        now_ms = await self._store.time_ms()
        checked_ms = self._checked_ms or self._feeds.delivery_start_ms(now_ms)
        await self._recheck_since(min(now_ms, checked_ms) - LOOK_BACK_MS)
        await self._recheck_next_batch()
        self._checked_ms = now_ms

    async def _recheck_since(self, since_ms: int) -> None:
        limit = BATCH_ROWS
        while True:
            states = await self._store.read(conversations.changed_since, since_ms, limit)
            self._reconcile(states)
            if len(states) < limit:
                return
            if states[-1].updated_at_ms == since_ms:
                limit *= 2  # all rows have the same timestamp
            since_ms = states[-1].updated_at_ms

    async def _recheck_next_batch(self) -> None:
        followed = self._feeds.conversations()
        if self._cursor >= len(followed):
            self._cursor = 0
        batch = followed[self._cursor : self._cursor + CONVERSATIONS_PER_RECHECK]
        self._cursor += CONVERSATIONS_PER_RECHECK
        self._reconcile(await self._store.read(conversations.get_states, batch))

    def _reconcile(self, states: Sequence[ConversationState]) -> None:
        self._feeds.reconcile(states)
        self._cases.reconcile(states)
