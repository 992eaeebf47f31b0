"""Sends a PAUSE event to an agent's own pages, so that they need not ask before a sound."""

from collections.abc import Callable

from zmqchat.chat.polls import DatabasePolls
from zmqchat.chat.sessions.hub import Session
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.client_frames import pause_frame
from zmqchat.settings.live import LiveSettings
from zmqchat.store.database import Store
from zmqchat.store.notifications import alert_preferences

_NOTHING_SENT = -1


class PauseReporter:
    """Reports the pause of alerts to each new session, and after each change."""

    def __init__(
        self, settings: LiveSettings, store: Store, polls: DatabasePolls, now_ms: Callable[[], int]
    ) -> None:
        self.recheck = polls.add("check for paused alerts", self._send_changes)
        self._has_accounts = settings.file_config.auth.mode != "open"
        self._store = store
        self._polls = polls
        self._now_ms = now_ms
        self._sent_ends: dict[Session, int | None] = {}

    def open(self, session: Session) -> None:
        is_page = session.v1 and session.batcher is not None  # pages ask for batches
        if self._has_accounts and is_page and session.identity.role is not Role.BOT:
            self._sent_ends[session] = _NOTHING_SENT
            self.recheck.run_soon()

    def close(self, session: Session) -> None:
        self._sent_ends.pop(session, None)

    def on_change(self) -> None:
        """Call this after committing the start or the end of a pause."""
        self._polls.run_on_all_nodes(self.recheck)

    async def _send_changes(self) -> None:
        # A session that opens during the read may know a newer state, so it waits for the next run.
        if not (sessions := list(self._sent_ends)):
            return
        ends = await self._store.poll(alert_preferences.read_pause_ends, self._now_ms())
        for session in sessions:
            end = ends.get(session.user)
            if session in self._sent_ends and self._sent_ends[session] != end:
                self._sent_ends[session] = end
                session.push(pause_frame(end))
