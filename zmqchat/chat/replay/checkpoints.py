"""Computes *checkpoints*: how far this node has given its desks everything.

A pong alone proves nothing, since a node without mesh and database still answers pings. So the
checkpoint moves to a time only after every poll of the database has succeeded since then, and
whatever they found has reached the outboxes. A pong carries it through the same outbox.
"""

import asyncio
import hmac
import math
import time
from collections.abc import Callable, Sequence

import msgspec

from zmqchat.chat.poll_position import lower_position
from zmqchat.chat.presence.hint_log import HintLog
from zmqchat.chat.sessions.event_filter import EventFilter
from zmqchat.chat.sessions.hub import Session
from zmqchat.cluster.cluster import Cluster
from zmqchat.config.printing import shared_hashes
from zmqchat.protocol.server_events import Checkpoint
from zmqchat.settings.live import LiveSettings
from zmqchat.tasks import PeriodicTask

ADVANCE_S = 2.0
STAGE_POLL_S = 0.05


class Checkpoints:
    """``polls`` find the changes whose frames were lost.

    ``stages`` say whether events are waiting for a read, on their way from there to the filter.
    """

    def __init__(
        self,
        settings: LiveSettings,
        cluster: Cluster,
        hints: HintLog,
        event_filter: EventFilter,
        *,
        polls: Sequence[PeriodicTask],
        stages: Sequence[Callable[[], bool]],
        now_ms: Callable[[], int],
        secret: bytes,
    ) -> None:
        self.recheck = PeriodicTask(
            "advance the desks' checkpoint", self._advance, lambda: ADVANCE_S
        )
        self.now_ms = now_ms
        self._settings = settings
        self._file_hashes = shared_hashes(settings.file_config)
        self._peers = cluster.peers
        self._hints = hints
        self._filter = event_filter
        self._polls = polls
        self._stages = stages
        self._secret = secret
        self._time_ms = 0
        self._polled_at = -math.inf  # the same moment by `time.monotonic`
        self._hint_ms = 0  # later, since hints wait for no poll
        self._hint_at = time.monotonic()
        self._hashed: tuple[object, ...] = ()
        self._settings_hash = b""

    def get(self, session: Session) -> Checkpoint:
        # A desk loads or replays everything from before its session.
        start_ms, now_ms = session.since_ms, self.now_ms()
        time_ms = self._time_ms and lower_position(self._time_ms, self._polled_at, now_ms)
        hint_ms = 0
        if self._hints.has_received_all(start_ms, now_ms, self._peers.running):
            hint_ms = max(lower_position(self._hint_ms, self._hint_at, now_ms), start_ms)
        return Checkpoint(max(time_ms, start_ms), self.hash_settings(session), hint_ms)

    def holds_hints(self, since_ms: int) -> bool:
        return self._hints.holds_all(since_ms, self.now_ms(), self._peers.running)

    def hash_settings(self, session: Session) -> str:
        """Hash the settings, the staff and this agent's access, alike on all nodes."""
        settings, staff = self._settings, self._settings.teams.staff
        if self._hashed != (settings.merged, staff):
            self._hashed = (settings.merged, staff)
            members = {name: one._replace(changed_at_ms=0) for name, one in staff.items()}
            stored = sorted((str(card), row.value) for card, row in settings.stored_cards.items())
            shared = (stored, self._file_hashes, settings.merged.connected, members)
            self._settings_hash = self._hash(shared)
        return self._hash((self._settings_hash, session.viewer)).hex()

    def _hash(self, value: object) -> bytes:
        # Keyed, so that an agent cannot test guesses about the settings.
        encoded = msgspec.json.encode(("checkpoint", value), order="deterministic")
        return hmac.digest(self._secret, encoded, "sha256")[:8]

    async def _advance(self) -> None:
        now_ms, now_at = self.now_ms(), time.monotonic()
        self._hints.expire(now_ms)
        polled_at = min(poll.last_success_began for poll in self._polls)
        time_ms = self._time_ms
        if polled_at > self._polled_at:
            time_ms = now_ms - math.ceil((now_at - polled_at) * 1000)
        for is_waiting in self._stages:
            while is_waiting():  # noqa: ASYNC110 - an event would cost time for every message
                await asyncio.sleep(STAGE_POLL_S)
        await self._filter.wait_for_queued()
        self._time_ms, self._polled_at = time_ms, polled_at
        self._hint_ms, self._hint_at = now_ms, now_at
