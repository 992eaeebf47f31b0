"""The topics that a node subscribes to, and the dispatch of the frames that it receives."""

from zmqchat.errors import BadFrame
from zmqchat.mesh.bus import BusCounts, Sink
from zmqchat.mesh.seal import Seal
from zmqchat.protocol.mesh_codec import (
    TOPIC_CHAT,
    TOPIC_HEARTBEAT,
    TOPIC_PRESENCE,
    TOPIC_TAKEOVER,
    Codec,
    node_topic,
)
from zmqchat.protocol.mesh_frames import ChatFrame


def chat_topics(node: int) -> tuple[bytes, ...]:
    """Return the ZeroMQ topics for chat frames and for probes that test this node's chat link."""
    return (TOPIC_CHAT, node_topic(node, via_chat_link=True))


def control_topics(node: int) -> tuple[bytes, ...]:
    """Return the ZeroMQ topics for control frames, including frames addressed to this node."""
    return (TOPIC_HEARTBEAT, TOPIC_PRESENCE, TOPIC_TAKEOVER, node_topic(node))


class FrameDispatcher:
    """Decodes other nodes' frames and passes them to ``sink``. Counts invalid frames."""

    def __init__(self, codec: Codec, counts: BusCounts, seal: Seal | None = None) -> None:
        self._codec = codec
        self._seal = seal
        self._topics = frozenset(chat_topics(codec.node) + control_topics(codec.node))
        self._counts = counts
        self._sink: Sink | None = None

    def open(self, sink: Sink) -> None:
        self._sink = sink

    def unseal(self, message: bytes) -> bytes | None:
        """Return the frame or parcel in a ZeroMQ message, or None if the message is dropped."""
        if self._seal is None:
            return message
        try:
            return self._seal.open(message, self._topics)
        except BadFrame as error:
            self._counts.dropped[error.reason] += 1
        origin = self._seal.claimed_origin(message)
        if origin is not None and self._sink is not None:
            self._sink.on_unreadable(origin)
        return None

    def dispatch(self, frame: bytes | None) -> None:
        """Handle a frame. None stands for a message that `unseal` has dropped."""
        if frame is None:
            return
        try:
            decoded = self._codec.decode(frame)
        except BadFrame as error:
            self._counts.dropped[error.reason] += 1
            return
        if decoded is None or self._sink is None:
            return
        self._counts.received += 1
        header, event = decoded
        if isinstance(event, ChatFrame):
            self._sink.on_chat(header, event)
        else:
            self._sink.on_control(header, event)
