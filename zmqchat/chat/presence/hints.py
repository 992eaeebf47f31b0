"""Sends agents on all nodes *hints*: events that cannot be found by time in the database.

They report a changed customer, who has a draft, and a reply that arrived outside its conversation.
A lost frame is not repeated. Desks then find a reply through `DeskLists.on_frames_lost`, and the
rest when they open the conversation or reconnect.
"""

from collections.abc import Callable, Sequence

import msgspec

from zmqchat.chat.presence.hint_log import Hint, HintLog
from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.cluster.members import Transition
from zmqchat.mesh.bus import Bus
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.client_frames import encode_customer, encode_drafts, encode_lists, text_frame
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind, Header
from zmqchat.protocol.server_events import DraftAuthor


class _Event(msgspec.Struct):
    """Only the key of an event."""

    key: int


class HintRelay:
    """Publishes, delivers and logs hints."""

    def __init__(self, hub: Hub, bus: Bus, now_ms: Callable[[], int]) -> None:
        self.log = HintLog(now_ms())
        self._hub = hub
        self._bus = bus
        self._now_ms = now_ms

    def publish_customer(self, customer: str, display_name: str) -> None:
        """Notify agents that the name or details of a customer have changed."""
        self._publish(customer, encode_customer(customer, display_name))

    def publish_drafts(self, conversation: str, drafts: list[DraftAuthor]) -> None:
        self._publish(conversation, encode_drafts(conversation, drafts))

    def publish_reply(self, conversation: str) -> None:
        self._publish(conversation, encode_lists(replied=conversation))

    def _publish(self, conversation: str, body: bytes) -> None:
        frame = ChatFrame(ChatKind.HINT, Audience.DESK, conversation, 0, body)
        self._bus.publish_chat(frame)
        self.on_chat(frame)

    def on_chat(self, frame: ChatFrame) -> None:
        try:
            key = msgspec.json.decode(frame.body, type=_Event).key
        except ValueError, RecursionError, msgspec.DecodeError:
            return
        conversation, event = frame.conversation, text_frame(frame.body)
        self.log.add(Hint(conversation, key, event, self._now_ms()))

        def push(agents: Sequence[Session]) -> None:
            for agent in agents:
                is_desk = agent.batcher is not None  # desks ask for batches
                if agent.v1 and (is_desk or (key == Key.CUSTOMER and agent.outbox.has_room())):
                    agent.push_about(conversation, event)

        self._hub.send(conversation, Audience.DESK, push)

    # Whether the log is complete.

    def on_loss(self) -> None:
        self.log.on_loss(self._now_ms())

    def on_heartbeat(self, header: Header) -> None:
        self.log.on_heartbeat(header.node, header.incarnation, self._now_ms())

    def on_ended(self, node: int) -> None:
        self.log.on_ended(node, self._now_ms())

    def on_member_event(self, transition: Transition, node: int) -> None:
        if transition is Transition.LEFT:
            self.on_ended(node)
        elif transition is Transition.FORGOTTEN:
            self.log.forget(node, self._now_ms())
