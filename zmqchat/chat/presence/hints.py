"""Sends the desks on all nodes hints about e-mail.

A lost frame is not repeated. Desks then find a reply through `DeskLists.on_frames_lost`.
"""

from __future__ import annotations

from collections.abc import Sequence

from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.mesh.bus import Bus
from zmqchat.protocol.client_frames import encode_drafts, encode_lists, text_frame
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind
from zmqchat.protocol.server_events import DraftAuthor


class HintRelay:
    """Reports who has a draft, and replies that arrive outside their conversation."""

    def __init__(self, hub: Hub, bus: Bus) -> None:
        self._hub = hub
        self._bus = bus

    def publish_drafts(self, conversation: str, drafts: list[DraftAuthor]) -> None:
        self._publish(conversation, encode_drafts(conversation, drafts))

    def publish_reply(self, conversation: str) -> None:
        self._publish(conversation, encode_lists(replied=conversation))

    def _publish(self, conversation: str, body: bytes) -> None:
        frame = ChatFrame(ChatKind.HINT, Audience.DESK, conversation, 0, body)
        self._bus.publish_chat(frame)
        self.on_chat(frame)

    def on_chat(self, frame: ChatFrame) -> None:
        event = text_frame(frame.body)

        def push(agents: Sequence[Session]) -> None:
            for agent in agents:
                if agent.v1 and agent.batcher is not None:  # desks ask for batches
                    agent.push_about(frame.conversation, event)

        self._hub.send(frame.conversation, Audience.DESK, push)
