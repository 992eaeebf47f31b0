"""The format of an object: a file's chunks, each sealed with AES-256-GCM, without a header.

The nonce is the chunk's number, which is safe because a key seals only one object. A range of the
file is therefore a range of the object. The key is only in the file's row, so deleting the row
erases the file, whatever the bucket retains.
"""

import secrets
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from zmqchat.errors import StartError

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

CHUNK_BYTES = 256 * 1024  # stored objects depend on this value
_TAG_BYTES = 16
_NONCE_BYTES = 12
SEALED_BYTES = CHUNK_BYTES + _TAG_BYTES


class BucketError(StartError):
    """A failed use of the bucket. The text is one line, without secrets."""


class BucketUnavailableError(BucketError):
    """The bucket is unreachable, or rejects requests. This says nothing about its objects."""


class ObjectLostError(BucketError):
    """The bucket responds, but not with the file."""


class ObjectMissingError(ObjectLostError):
    """The bucket has no such object."""

    def __init__(self, name: str) -> None:
        super().__init__(f"files.store: object {name} is missing")


class ObjectDamagedError(ObjectLostError):
    """The object is too short, or was changed."""

    def __init__(self, name: str) -> None:
        super().__init__(f"files.store: object {name} is damaged")


@dataclass(frozen=True)
class Pointer:
    """The columns ``object``, ``secret`` and ``bytes`` of a moved file."""

    name: str
    secret: str = field(repr=False)
    size: int

    @classmethod
    def generate(cls, size: int) -> Pointer:
        return cls(secrets.token_hex(16), secrets.token_hex(32), size)

    @property
    def chunk_count(self) -> int:
        return -(-self.size // CHUNK_BYTES)

    @property
    def object_bytes(self) -> int:
        return self.size + self.chunk_count * _TAG_BYTES

    def chunk_bytes(self, number: int) -> int:
        return min(CHUNK_BYTES, self.size - number * CHUNK_BYTES)

    def locate(self, first: int, count: int) -> range:
        """Return the offsets of these chunks in the object; they end with the file."""
        return range(first * SEALED_BYTES, min((first + count) * SEALED_BYTES, self.object_bytes))


def seal(pointer: Pointer, number: int, chunk: bytes) -> bytes:
    cipher = _make_cipher(pointer)
    return cipher.encrypt(number.to_bytes(_NONCE_BYTES), chunk, _associated_data(pointer))


def unseal(pointer: Pointer, number: int, sealed: bytes | memoryview) -> bytes:
    from cryptography.exceptions import InvalidTag  # noqa: PLC0415 - only with files.store

    try:
        cipher = _make_cipher(pointer)
        return cipher.decrypt(number.to_bytes(_NONCE_BYTES), sealed, _associated_data(pointer))
    except InvalidTag, ValueError:
        raise ObjectDamagedError(pointer.name) from None


def unseal_range(pointer: Pointer, offsets: range, sealed: memoryview) -> list[bytes]:
    """Return the chunks at the ``offsets`` of `Pointer.locate`."""
    starts = enumerate(range(0, len(offsets), SEALED_BYTES), offsets.start // SEALED_BYTES)
    return [unseal(pointer, number, sealed[at : at + SEALED_BYTES]) for number, at in starts]


def _make_cipher(pointer: Pointer) -> AESGCM:
    from cryptography.hazmat.primitives.ciphers import aead  # noqa: PLC0415 - only with files.store

    return aead.AESGCM(bytes.fromhex(pointer.secret))


def _associated_data(pointer: Pointer) -> bytes:
    """Include the size, so that the first chunks cannot pass for a complete file."""
    return b"zmqchat file 1 %d" % pointer.size
