"""Sends waiting customers their position in the queue.

Each team has its own queue of unassigned live chats. Every node reads the queues
from the database, so lost frames do not affect the positions.
"""

import collections
from collections.abc import Callable

from zmqchat.chat.queue import WaitingQueue
from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.protocol.client_frames import queue_frame
from zmqchat.settings.live import LiveSettings
from zmqchat.store.queue.reader import QueueFilter
from zmqchat.tasks import PeriodicTask, run_in_batches

POLL_INTERVAL_S = 1.5


class QueuePositions:
    """Pushes a QUEUE event to each local session whose position has changed."""

    def __init__(
        self, settings: LiveSettings, queue: WaitingQueue, hub: Hub, now_ms: Callable[[], int]
    ) -> None:
        self.recheck = PeriodicTask(
            "read the queue",
            self.refresh,
            lambda: POLL_INTERVAL_S,
            is_needed=lambda: (
                settings.config.routing.show_queue_position or bool(self._sent_positions)
            ),
        )
        self._settings = settings
        self._queue = queue
        self._now_ms = now_ms
        self._hub = hub
        self._sent_positions: dict[Session, int] = {}

    async def refresh(self) -> None:
        is_needed = self._settings.config.routing.show_queue_position and len(self._hub) > 0
        positions = await self._read_positions() if is_needed else {}
        previous, self._sent_positions = self._sent_positions, positions
        changed = {session for session, _ in previous.items() ^ positions.items()}
        await run_in_batches(changed, self._push)

    async def _read_positions(self) -> dict[Session, int]:
        queue_lengths: collections.Counter[str | None] = collections.Counter()
        positions = {}
        unassigned = QueueFilter(assignee="", with_dormant=False)
        for entry in await self._queue.read_here(self._now_ms(), unassigned):
            is_for_all = self._settings.teams.responsible_for(entry.team) is None
            queue_key = None if is_for_all else entry.team
            for session in self._hub.sessions_by_user(entry.conversation):
                if session.v1 and not session.is_agent:
                    positions[session] = queue_lengths[queue_key]
            queue_lengths[queue_key] += 1
        return positions

    def _push(self, session: Session) -> None:
        if session in self._hub.sessions_by_user(session.user):  # it may have closed
            session.push(queue_frame(self._sent_positions.get(session)))
