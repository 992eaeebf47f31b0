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
import math
import random
from collections.abc import Sequence

from zmqchat.chat.cases import Cases
from zmqchat.chat.messages.feeds import Feeds
from zmqchat.chat.messages.frame_tracker import FrameTracker
from zmqchat.cluster.cluster import Cluster
from zmqchat.store.database import Store
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.messages import conversations, versions
from zmqchat.store.messages.versions import ConversationVersion
from zmqchat.tasks import PeriodicTask, jittered

RECHECK_S = 5.0
QUICK_RECHECK_S = 0.5
BATCH_ROWS = 1000
# Each recheck also covers some of the conversations that local sessions follow. They are checked in
# rotation, regardless of their timestamps, which only a clock jump or a stalled commit requires.
CONVERSATIONS_PER_RECHECK = 50  # more if a rotation would take over `RECHECKS_PER_ROTATION`
MAX_CONVERSATIONS_PER_RECHECK = 500
RECHECKS_PER_ROTATION = 12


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
        return jittered(RECHECK_S, self._rng)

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
            states = await self._store.read(versions.changed_since, since_ms, limit)
            await self._reconcile(states)
            if len(states) < limit:
                return
            if states[-1].updated_at_ms == since_ms:
                limit *= 2  # all rows have the same timestamp
            since_ms = states[-1].updated_at_ms

    async def _recheck_next_batch(self) -> None:
        followed = self._feeds.conversations()
        if self._cursor >= len(followed):
            self._cursor = 0
        count = max(CONVERSATIONS_PER_RECHECK, math.ceil(len(followed) / RECHECKS_PER_ROTATION))
        batch = followed[self._cursor : self._cursor + min(count, MAX_CONVERSATIONS_PER_RECHECK)]
        self._cursor += len(batch)
        await self._reconcile(await self._store.read(versions.read, batch))

    async def _reconcile(self, states: Sequence[ConversationVersion]) -> None:
        self._feeds.reconcile(states)
        behind = [
            state.conversation
            for state in states
            if self._cases.is_behind(state.conversation, state.case_version)
        ]
        if behind:
            self._cases.reconcile(await self._store.read(conversations.get_states, behind))
