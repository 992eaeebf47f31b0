"""Reads ZeroMQ sockets from the event loop, and passes on the frames of other nodes.

The descriptor of a ZeroMQ socket is edge-triggered: it becomes readable when something happened,
and any call on the socket (connect, reading or setting an option) clears that, whether or not
frames are waiting. So:

- a socket is always read until it is empty;
- after any other call on it, `SocketReader.schedule` must be called to read it again.

After `DRAIN_LIMIT` items the rest is read in the next event-loop iteration, so that other work can
run. Every subscriber must be read: an unread one does not even repeat its subscriptions to a
publisher that restarted.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Generic, TypeVar

import zmq

from zmqchat.errors import BadFrame
from zmqchat.mesh.bus import DRAIN_LIMIT, BusCounts, Sink
from zmqchat.protocol.mesh_codec import (
    TOPIC_BEAT,
    TOPIC_CHAT,
    TOPIC_PRESENCE,
    TOPIC_TAKEOVER,
    Codec,
    node_topic,
)
from zmqchat.protocol.mesh_frames import ChatFrame

T = TypeVar("T")


class SocketReader(Generic[T]):
    """Reads a socket in the event loop, and calls ``handle`` with each item.

    ``receive`` returns one item without waiting, or raises `zmq.Again` if there is none.
    """

    def __init__(
        self, socket: zmq.SyncSocket, receive: Callable[[], T], handle: Callable[[T], None]
    ) -> None:
        self._descriptor = socket.fileno()
        self._receive = receive
        self._handle = handle
        self._loop: asyncio.AbstractEventLoop | None = None
        self._scheduled = False

    def start(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._loop.add_reader(self._descriptor, self._on_readable)
        self.schedule()

    def schedule(self) -> None:
        """Read soon even if the descriptor is not readable; needed after any call on the socket."""
        if self._loop is not None and not self._scheduled:
            self._scheduled = True
            self._loop.call_soon(self.run)

    def run(self) -> None:
        """Read now, at most `DRAIN_LIMIT` items; the rest is scheduled."""
        if self._loop is None:
            return
        empty = False
        try:
            empty = self._read_batch()
        finally:  # also after an error of `handle`, the other items must be read
            self._scheduled = False
            if not empty:
                self.schedule()

    def stop(self) -> None:
        if self._loop is not None:
            self._loop.remove_reader(self._descriptor)
            self._loop = None

    def _on_readable(self) -> None:
        if not self._scheduled:
            self.run()

    def _read_batch(self) -> bool:
        receive, handle = self._receive, self._handle
        for _ in range(DRAIN_LIMIT):
            try:
                item = receive()
            except zmq.Again:
                return True
            handle(item)
        return False


def chat_topics(node: int) -> tuple[bytes, ...]:
    """Topics of chat frames, and of probes that test the chat link to this node."""
    return (TOPIC_CHAT, node_topic(node, with_chat=True))


def control_topics(node: int) -> tuple[bytes, ...]:
    """Topics of control frames, including those for this node only."""
    return (TOPIC_BEAT, TOPIC_PRESENCE, TOPIC_TAKEOVER, node_topic(node))


class FrameDispatcher:
    """Decodes frames for a sink; drops this node's own, and drops and counts invalid ones."""

    def __init__(self, codec: Codec, counts: BusCounts) -> None:
        self._decode = codec.decode
        self._counts = counts
        self._sink: Sink | None = None

    def open(self, sink: Sink) -> None:
        self._sink = sink

    def dispatch(self, frame: bytes) -> None:
        try:
            decoded = self._decode(frame)
        except BadFrame as bad:
            self._counts.dropped[bad.reason] += 1
            return
        if decoded is None or self._sink is None:
            return
        self._counts.received += 1
        header, event = decoded
        if isinstance(event, ChatFrame):
            self._sink.on_chat(header, event)
        else:
            self._sink.on_control(header, event)
