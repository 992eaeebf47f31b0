"""Sends changed delivery states to the agents on this node.

Like edits, they are read from the database: every few seconds, and immediately after a
``DatabaseChanged`` frame. A lost frame only causes a delay.
"""

from collections.abc import Sequence

from zmqchat.chat.cases import Cases
from zmqchat.chat.poll_position import PollPosition
from zmqchat.chat.polls import DatabasePolls
from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.protocol.client_frames import delivery_frame
from zmqchat.protocol.delivery import DeliveryReport
from zmqchat.protocol.mesh_frames import Audience
from zmqchat.settings.live import LiveSettings
from zmqchat.store.database import Store
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.messages import delivery_states


class DeliveryReporter:
    """Notifies agents of delivery states, and of the case changes that they cause."""

    def __init__(
        self, settings: LiveSettings, store: Store, hub: Hub, cases: Cases, polls: DatabasePolls
    ) -> None:
        self.recheck = polls.add("check for delivery states", self._poll)
        self._settings = settings
        self._store = store
        self._hub = hub
        self._cases = cases
        self._polls = polls
        self._position = PollPosition(store, LOOK_BACK_MS)
        self._reported: set[tuple[object, ...]] = set()

    def publish(self, conversation: str, recorded: delivery_states.Recorded) -> None:
        """Call this after committing a channel's results."""
        if recorded.has_changed:
            self._polls.run_on_all_nodes(self.recheck)
        for update in recorded.case_updates:
            self._cases.publish(conversation, *update)
        for other, update in recorded.elsewhere:
            self._cases.publish(other, *update)

    async def _poll(self) -> None:
        can_leave = (
            self._settings.config.mail.server or self._store.transactions.events.has_channels
        )
        if self._hub.agents and can_leave:
            window = await self._position.begin()
            reports = await self._store.poll(delivery_states.changed_since, window.since_ms)
            recent = {(r.conversation, r.seq, r.channel, r.state, r.time): r for r in reports}
            for key, report in recent.items():
                if key not in self._reported:
                    self._send(report)
            self._reported = set(recent)
            self._position.finish(window)
        else:
            self._position.skip()

    def _send(self, report: DeliveryReport) -> None:
        event = delivery_frame(report)

        def push(agents: Sequence[Session]) -> None:
            for agent in agents:
                if agent.v1:
                    agent.push(event)

        self._hub.send(report.conversation, Audience.DESK, push)
