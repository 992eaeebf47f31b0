"""The interface of the bus, which carries frames between nodes.

Guarantees, which the contract tests check for every implementation:

- **Order.** Frames of one origin and class (chat, control) arrive over one link in the order in
  which they were published. With two forwarders a frame arrives twice, and the copies of
  different frames may interleave.
- **Loss.** A frame may be lost without notice: while a link is down or has just connected, or past
  a high-water mark. A frame never arrives in part.
- **Duplicates** are not removed. Every frame is idempotent: it carries a number (seq, presence
  version, beat number, login epoch, watermark, typing counter).
- **Own frames** never reach the node's own sink.
- **Classes.** Control and chat have separate queues: a burst of chat neither drops nor
  delays a beat.
- **Hostile frames** are counted by reason and dropped; they never raise into the sink.
- Nothing here blocks. The sink is called only from the event loop's thread, for at most
  `DRAIN_LIMIT` frames before the loop continues with other work.
"""

from __future__ import annotations

import collections
from collections.abc import Iterable, Sequence
from typing import NamedTuple, Protocol

from zmqchat.protocol.mesh_frames import ChatFrame, Control, Header

DRAIN_LIMIT = 256  # frames taken from one socket in a wake-up

# Why connections to this node were rejected, as labels of a metric.
NO_KEY = "no_key"
WRONG_KEY = "wrong_key"
UNFINISHED = "unfinished"  # half open, or closed by the other end
REFUSALS = (NO_KEY, WRONG_KEY, UNFINISHED)


class Peer(NamedTuple):
    """The address of another node."""

    node: int  # row number in the database, 1 to 1,023
    name: str
    mesh: str  # endpoint of its PUB socket, as tcp://host:port; unused through forwarders


class Sink(Protocol):
    """Receives frames and link changes from the bus."""

    def on_chat(self, header: Header, chat: ChatFrame) -> None:
        """Handle a conversation event; must not raise."""

    def on_control(self, header: Header, control: Control) -> None:
        """Handle a heartbeat, or a frame about presence or logins; must not raise."""

    def on_link(self, node: int, *, up: bool, refused: bool = False) -> None:
        """Handle a link from a peer that is up, or was lost; must not raise.

        All frames that arrived over the link were delivered before. ``refused``: the peer's
        machine answers, but its port is closed; this may follow a plain loss. With forwarders, the
        link is up while any forwarder has one; links lost because a forwarder stopped are not
        reported.
        """

    def on_connected(self) -> None:
        """Handle a connection from another node, which may be a new one; must not raise.

        Not called with forwarders, where nodes do not connect to each other.
        """

    def on_forwarders(self, *, up: bool) -> None:
        """Handle the first complete link to a forwarder, or the loss of the last one.

        Complete: control frames can be sent and received. Not called without forwarders.
        """


class BusCounts:
    """Counters of a bus since it was created, exported by `web.metrics`."""

    def __init__(self) -> None:
        self.sent = 0
        self.received = 0
        self.dropped: collections.Counter[str] = collections.Counter()  # by reason
        self.broken_links = 0  # links that libzmq gave up, for example after a frame too large
        self.repaired_links = 0  # of those, connected again
        self.refused: collections.Counter[str] = collections.Counter()  # connections, by reason


class Bus(Protocol):
    """Carries frames; see the guarantees of this module."""

    counts: BusCounts

    @property
    def endpoint(self) -> str:
        """The address for peers, with the bound port; "" if peers do not connect to this node."""

    @property
    def chat_oseq(self) -> int:
        """The number of the last published chat frame, for heartbeats."""

    @property
    def forwarders_up(self) -> Sequence[bool]:
        """Whether the link to each forwarder is complete, in their order; empty without any."""

    def start(self, sink: Sink) -> None:
        """Start receiving, beginning with frames that have already arrived."""

    def follow(self, peers: Iterable[Peer]) -> None:
        """Receive from exactly these peers; call this again after every change."""

    def publish_chat(self, chat: ChatFrame) -> None:
        """Send a conversation event to all connected nodes."""

    def publish_control(self, control: Control, to_node: int | None = None) -> None:
        """Send a control frame to all nodes, or to one.

        Frames for which `mesh_frames.uses_chat_sockets` is true use the sockets of chat frames.
        """

    def close(self) -> None:
        """Send queued frames for at most a second, then close all sockets."""
