"""Seals the frames of a mesh without keys, so that other local programs cannot read or forge them.

Each ZeroMQ message, which is a frame or a parcel, is encrypted with AES-256-GCM::

    topic    as in `mesh_codec`
    header   version u8, padding 3 bytes, cluster tag u32, node u16, incarnation u64, salt 16 bytes
    nonce    a counter, 12 bytes
    body     the encrypted message, and its authentication tag

The messages with one topic and header are a *stream*. Its key is derived from the cluster secret,
the topic and the header, which authenticates both. The salt is random for each run of a node, so a
counter is never used twice with one key, even if a copied database repeats an incarnation.

A receiver accepts each counter of a stream once, which drops replays. There is no handshake, so a
forwarder needs no secret. A node that starts later can therefore be sent a recorded message once,
which is like a late frame; `cluster.admission` drops those of earlier incarnations.
"""

import array
import itertools
import secrets
import struct
from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING, NamedTuple

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from zmqchat.errors import BadFrame
from zmqchat.protocol.mesh_codec import STRANGER, VERSION, Codec, topic_length
from zmqchat.protocol.mesh_frames import MAX_NODE, Header

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

SEALED_VERSION = 2  # in the place of a frame's version
# A message may arrive this many messages late, since two forwarders can overtake each other.
REPLAY_WINDOW = 512
MAX_STREAMS = 6 * MAX_NODE  # a node subscribes to six topics

_ORIGIN = struct.Struct(">B3xIHQ")  # an unsealed frame has these fields at the same offsets
_SALT_BYTES = 16
_HEADER_BYTES = _ORIGIN.size + _SALT_BYTES
_NONCE_BYTES = 12


class _Outgoing(NamedTuple):
    prefix: bytes  # topic and header
    cipher: AESGCM
    counters: Iterator[int]


class _Incoming(NamedTuple):
    cipher: AESGCM
    accepted: array.array[int]  # the highest counter for each remainder of `REPLAY_WINDOW`


class Seal:
    """Seals with the cluster ``secret``, and also opens what the ``previous`` one has sealed."""

    def __init__(self, codec: Codec, secret: bytes, previous: bytes | None = None) -> None:
        self._secrets = (secret,) if previous is None else (secret, previous)
        self._tag = codec.tag
        origin = _ORIGIN.pack(SEALED_VERSION, codec.tag, codec.node, codec.incarnation)
        self._header = origin + secrets.token_bytes(_SALT_BYTES)
        self._outgoing: dict[bytes, _Outgoing] = {}  # by topic
        self._incoming: dict[bytes, _Incoming] = {}  # by topic and header

    def seal(self, message: bytes) -> bytes:
        topic = message[: topic_length(message)]
        if (stream := self._outgoing.get(topic)) is None:
            prefix = topic + self._header
            stream = _Outgoing(prefix, _derive_cipher(self._secrets[0], prefix), itertools.count(1))
            self._outgoing[topic] = stream
        prefix, cipher, counters = stream
        nonce = next(counters).to_bytes(_NONCE_BYTES)
        return prefix + nonce + cipher.encrypt(nonce, message, None)

    def open(self, sealed: bytes, topics: Collection[bytes]) -> bytes | None:
        """Return the message, or None if it is a repeat or this node's own.

        Raises `BadFrame` if it cannot be opened, or is sealed for none of these ``topics``.
        """
        start = topic_length(sealed)
        nonce_at = start + _HEADER_BYTES
        body_at = nonce_at + _NONCE_BYTES
        prefix, nonce, body = sealed[:nonce_at], sealed[nonce_at:body_at], sealed[body_at:]
        if prefix[start:] == self._header:
            return None
        # ZeroMQ filters only the first part of a multipart message by topic.
        if not body or sealed[:start] not in topics:
            raise self._refusal(sealed)
        stream = self._incoming.get(prefix)
        for cipher in (stream.cipher,) if stream else self._derive_ciphers(prefix):
            try:
                message = cipher.decrypt(nonce, body, None)
            except InvalidTag:
                continue
            accepted = (stream or self._add_stream(prefix, cipher)).accepted
            counter = int.from_bytes(nonce)
            if counter <= accepted[counter % REPLAY_WINDOW]:
                return None
            accepted[counter % REPLAY_WINDOW] = counter
            return message
        raise self._refusal(sealed)

    def claimed_origin(self, message: bytes) -> Header | None:
        """Return the node of this cluster that a message names as its origin. This is no proof."""
        tag, origin = _read_origin(message)
        return origin if tag == self._tag else None

    def _refusal(self, message: bytes) -> BadFrame:
        tag, _ = _read_origin(message)
        return BadFrame(STRANGER if tag in (None, self._tag) else "cluster")

    def _derive_ciphers(self, prefix: bytes) -> Iterator[AESGCM]:
        return (_derive_cipher(secret, prefix) for secret in self._secrets)

    def _add_stream(self, prefix: bytes, cipher: AESGCM) -> _Incoming:
        if len(self._incoming) >= MAX_STREAMS:
            del self._incoming[next(iter(self._incoming))]
        stream = self._incoming[prefix] = _Incoming(cipher, array.array("Q", [0]) * REPLAY_WINDOW)
        return stream


def _derive_cipher(secret: bytes, prefix: bytes) -> AESGCM:
    """The library is loaded late, since a node with mesh keys does not need it."""
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # noqa: PLC0415

    return AESGCM(HKDF(SHA256(), 32, salt=None, info=b"zmqchat mesh " + prefix).derive(secret))


def _read_origin(message: bytes) -> tuple[int, Header] | tuple[None, None]:
    """Read the cluster tag and the origin of a sealed message or an unsealed frame."""
    start = topic_length(message)
    if len(message) >= start + _ORIGIN.size:
        version, tag, node, incarnation = _ORIGIN.unpack_from(message, start)
        if version in (VERSION, SEALED_VERSION) and node <= MAX_NODE:
            return tag, Header(node, incarnation, 0)
    return None, None
