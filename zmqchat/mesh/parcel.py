"""Parcels: batches of chat frames in one ZeroMQ message.

Chat frames published in the same event-loop iteration, for example after a commit, are sent as one
parcel. Separate sends would wake a ZeroMQ thread each time, which costs more than encoding.
"""

from __future__ import annotations

import collections
import functools
from collections.abc import Iterator, Sequence

import zmq

from zmqchat.protocol.mesh_codec import TOPIC_CHAT

# A parcel is sent once it reaches this size. ZeroMQ's queue limits count messages, not bytes, so
# this size bounds the memory used for a peer that has stopped reading.
PARCEL_BYTES = 4096
# A zero byte after the ZeroMQ topic marks a parcel; a single frame has its version number there.
_PARCEL_PREFIX = TOPIC_CHAT + b"\0"
_LENGTH_BYTES = 4  # size of the length prefix in bytes


def pack(frames: Sequence[bytes]) -> bytes:
    """Join length-prefixed chat frames into a parcel; return a single frame unchanged."""
    if len(frames) == 1:
        return frames[0]
    pieces = [_PARCEL_PREFIX]
    for frame in frames:
        pieces += (len(frame).to_bytes(_LENGTH_BYTES, "big"), frame)
    return b"".join(pieces)


def is_parcel(message: bytes) -> bool:
    return message.startswith(_PARCEL_PREFIX)


def unpack(parcel: bytes) -> Iterator[bytes]:
    """Yield the frames of a parcel; if the parcel is truncated, so is the last frame."""
    start = len(_PARCEL_PREFIX)
    while start < len(parcel):
        end = start + _LENGTH_BYTES + int.from_bytes(parcel[start : start + _LENGTH_BYTES], "big")
        yield parcel[start + _LENGTH_BYTES : end]
        start = end


class Unpacker:
    """Receives parcels, and returns one frame at a time."""

    def __init__(self, socket: zmq.SyncSocket) -> None:
        self._receive = functools.partial(socket.recv, zmq.DONTWAIT)
        self._frames: collections.deque[bytes] = collections.deque()

    def __call__(self) -> bytes:
        while not self._frames:
            message = self._receive()
            if not is_parcel(message):
                return message
            self._frames.extend(unpack(message))
        return self._frames.popleft()
