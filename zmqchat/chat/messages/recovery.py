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

Some rechecks end with a *sweep*, which forgets idle conversations: their feeds, and which of their
cases and rows were sent. Only a successful recheck proves that no older message is still owed.
"""

import asyncio
import math
from collections.abc import Callable, Sequence

from zmqchat.chat.cases import Cases
from zmqchat.chat.lists.rows import RowSender
from zmqchat.chat.messages.feeds import Feeds
from zmqchat.chat.messages.frame_tracker import FrameTracker
from zmqchat.chat.poll_position import PollPosition
from zmqchat.cluster.cluster import Cluster
from zmqchat.store.database import Store
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.messages import conversations, versions
from zmqchat.store.messages.versions import ConversationVersion
from zmqchat.tasks import PeriodicTask

RECHECK_S = 5.0
QUICK_RECHECK_S = 0.5
BATCH_ROWS = 1000
# Each recheck also covers some of the conversations that local sessions follow. They are checked in
# rotation, regardless of their timestamps, which only a clock jump or a stalled commit requires.
CONVERSATIONS_PER_RECHECK = 50  # more if a rotation would take over `RECHECKS_PER_ROTATION`
MAX_CONVERSATIONS_PER_RECHECK = 500
RECHECKS_PER_ROTATION = 12
SWEEPS_PER_IDLE_TIME = 4


class Recovery:
    """Checks the database for messages and case versions that this node has not seen."""

    def __init__(
        self,
        store: Store,
        feeds: Feeds,
        cases: Cases,
        rows: RowSender,
        cluster: Cluster,
        *,
        on_certain_loss: Callable[[], None],
    ) -> None:
        self.tracker = FrameTracker(on_certain_loss)
        self.recheck_count = 0
        self.recheck = PeriodicTask("check for missed messages", self._recheck, self._interval_s)
        self._store = store
        self._feeds = feeds
        self._cases = cases
        self._rows = rows
        self._cluster = cluster
        self._now = asyncio.get_running_loop().time
        self._position = PollPosition(store, LOOK_BACK_MS)
        self._swept_at = self._now()
        self._cursor = 0  # position in the rotation through the followed conversations
        self._timer: asyncio.TimerHandle | None = None
        self._follow_up_timer: asyncio.TimerHandle | None = None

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
        return QUICK_RECHECK_S if self._cluster.is_partitioned else RECHECK_S

    def on_recovered(self) -> None:
        """Recheck again soon, since more frames may have been lost."""
        if self._follow_up_timer is None or self._follow_up_timer.when() <= self._now():
            loop = asyncio.get_running_loop()
            self._follow_up_timer = loop.call_later(QUICK_RECHECK_S, self.recheck.run_soon)

    async def _recheck(self) -> None:
        if self._feeds.is_idle:
            self._position.skip()  # new feeds start at the latest message
            return
        self.recheck_count += 1
        window = await self._position.begin(self._feeds.delivery_start_ms())
        await self._recheck_since(window.since_ms)
        if await self._feeds.lower_start(window):
            await self._recheck_since(window.since_ms)
        await self._recheck_next_batch()
        self._position.finish(window)
        idle_s = self._feeds.forget_after_s
        if self._now() - self._swept_at >= idle_s / SWEEPS_PER_IDLE_TIME:
            await self._sweep(window.now_ms - max(round(idle_s * 1000), LOOK_BACK_MS))
            self._swept_at = self._now()

    async def _recheck_since(self, since_ms: int) -> None:
        limit = BATCH_ROWS
        while True:
            states = await self._store.poll(versions.changed_since, since_ms, limit)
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
        if batch:
            await self._reconcile(await self._store.read(versions.read, batch))

    async def _reconcile(self, states: Sequence[ConversationVersion]) -> None:
        self._feeds.reconcile(states)
        behind = [state.conversation for state in states if self._is_case_owed(state)]
        if behind:
            self._cases.reconcile(await self._store.read(conversations.get_states, behind))

    def _is_case_owed(self, state: ConversationVersion) -> bool:
        name = state.conversation
        if not self._cases.is_behind(name, state.case_version):
            return False
        is_recent = state.updated_at_ms >= self._feeds.forgotten_before_ms
        return is_recent or name in self._cases.sent_versions  # forgotten is not "never sent"

    # Sweeps.

    async def _sweep(self, before_ms: int) -> None:
        known = set(self._feeds.conversations()).union(self._cases.sent_versions)
        names = [name for name in known if not self._feeds.has_customer(name)]
        for start in range(0, len(names), BATCH_ROWS):
            batch = names[start : start + BATCH_ROWS]
            states = await self._store.read(versions.read, batch)
            await self._reconcile(states)
            self._forget_idle(batch, states, before_ms)

    def _forget_idle(
        self, names: list[str], states: Sequence[ConversationVersion], before_ms: int
    ) -> None:
        for state in states:
            has_changed = self._cases.sent_versions.get(state.conversation, 0) > state.case_version
            if state.updated_at_ms < before_ms and not has_changed:
                self._forget_if_settled(state)
        for name in set(names) - {one.conversation for one in states}:  # erased, or never wrote
            self._forget_if_settled(ConversationVersion(name, 0, 0, 0))

    def _forget_if_settled(self, state: ConversationVersion) -> None:
        if self._feeds.forget_if_settled(state):
            self._cases.forget(state.conversation)
            self._rows.forget(state.conversation)
