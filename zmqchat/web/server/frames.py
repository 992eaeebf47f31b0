"""Parses client WebSocket frames (RFC 6455), processing all buffered frames in one pass."""

import enum
from collections.abc import Callable
from typing import NamedTuple

from zmqchat.errors import CloseCode

_FIN = 0x80
_RESERVED = 0x70
_OPCODE = 0x0F
_MASKED = 0x80
_FINAL_TEXT = 0x81  # FIN bit plus text opcode, by far the most common case


class Opcode(enum.IntEnum):
    """Frame types; 0x8 and above are control frames."""

    CONTINUATION = 0x0
    TEXT = 0x1
    BINARY = 0x2
    CLOSE = 0x8
    PING = 0x9
    PONG = 0xA


class Violation(NamedTuple):
    """A protocol violation by the peer. The caller must close with ``code`` and stop reading."""

    code: int
    text: str


MAX_FRAGMENTS = 256  # per message; each costs as much to parse as a short message
_CLOSE_CODES = frozenset({1000, 1001, 1002, 1003, *range(1007, 1015), *range(3000, 5000)})

ReceivedMessage = bytes | tuple[Opcode, bytes] | Violation
Unmask = Callable[[bytes, bytes], bytes]

PROTOCOL_ERROR = 1002


class FrameReader:
    """Splits a client's bytes into messages and control frames.

    The ``unmask`` function takes a 4-byte mask and the masked payload. Text messages are returned
    as bytes without UTF-8 validation, and control frames as (opcode, payload). Binary messages are
    reported as a `Violation`.
    """

    __slots__ = (
        "_fragment_count",
        "_fragments",
        "_frame_size",
        "_max_bytes",
        "_partial",
        "_unmask",
    )

    def __init__(self, unmask: Unmask, max_bytes: int) -> None:
        self._unmask = unmask
        self._max_bytes = max_bytes
        self._partial = bytearray()  # an incomplete frame
        self._frame_size = 0  # full size of the incomplete frame, 0 if unknown
        self._fragments: bytearray | None = None
        self._fragment_count = 0  # number of fragments in the current message

    def feed(self, data: bytes) -> list[ReceivedMessage]:
        """Add received bytes; return the complete messages, up to the first violation."""
        buffer = data
        if self._partial:
            self._partial += data
            if len(self._partial) < self._frame_size:
                return []
            buffer, self._partial = bytes(self._partial), bytearray()
        self._frame_size = 0
        position, end = 0, len(buffer)
        received: list[ReceivedMessage] = []
        while end - position >= 2:
            first_byte, second_byte = buffer[position], buffer[position + 1]
            size = second_byte & 0x7F
            start = position + 2
            if size >= 126:
                width = 2 if size == 126 else 8
                if end < start + width:
                    break
                size = int.from_bytes(buffer[start : start + width], "big")
                start += width
            if (violation := self._check_header(first_byte, second_byte, size)) is not None:
                return [*received, violation]
            stop = start + 4 + size
            if stop > end:
                self._frame_size = stop - position
                break
            payload = self._unmask(buffer[start : start + 4], buffer[start + 4 : stop])
            position = stop
            if first_byte == _FINAL_TEXT and self._fragments is None:
                received.append(payload)
            elif (message := self._assemble(first_byte, payload)) is not None:
                received.append(message)
                if isinstance(message, Violation):
                    return received
        if position < end:
            self._partial += buffer[position:]
        return received

    def _check_header(self, first_byte: int, second_byte: int, size: int) -> Violation | None:
        """Validate a frame header before the payload has arrived."""
        if not second_byte & _MASKED:
            return Violation(PROTOCOL_ERROR, "client frames must be masked")
        if first_byte == _FINAL_TEXT and size <= self._max_bytes:
            return None
        if first_byte & _RESERVED:
            return Violation(PROTOCOL_ERROR, "a reserved bit is set")
        if first_byte & 0x08:
            if size > 125 or not first_byte & _FIN:
                return Violation(PROTOCOL_ERROR, "a control frame is too long or fragmented")
        elif size + len(self._fragments or b"") > self._max_bytes:
            text = f"message size {size} exceeds the limit of {self._max_bytes} bytes"
            return Violation(CloseCode.TOO_BIG, text)
        return None

    def _assemble(self, first_byte: int, payload: bytes) -> ReceivedMessage | None:
        """Process a control frame or fragment; return None if the message is still incomplete."""
        opcode = first_byte & _OPCODE
        if opcode == Opcode.CLOSE and (violation := _check_close(payload)) is not None:
            return violation
        if opcode in (Opcode.CLOSE, Opcode.PING, Opcode.PONG):
            return Opcode(opcode), payload
        if opcode == Opcode.BINARY:
            return Violation(CloseCode.UNSUPPORTED_DATA, "binary frames are not supported")
        if opcode not in (Opcode.TEXT, Opcode.CONTINUATION):
            return Violation(PROTOCOL_ERROR, f"unknown opcode {opcode}")
        if (opcode == Opcode.TEXT) is not (self._fragments is None):
            return Violation(PROTOCOL_ERROR, "unexpected text or continuation frame")
        if self._fragments is None:
            self._fragments, self._fragment_count = bytearray(), 0
        self._fragments += payload
        self._fragment_count += 1
        if self._fragment_count > MAX_FRAGMENTS:
            return Violation(CloseCode.TOO_BIG, f"message has more than {MAX_FRAGMENTS} frames")
        if not first_byte & _FIN:
            return None
        message, self._fragments = bytes(self._fragments), None
        return message


def _check_close(payload: bytes) -> Violation | None:
    """Validate a close frame: it must be empty, or have a valid code and a reason in UTF-8."""
    if payload and int.from_bytes(payload[:2], "big") not in _CLOSE_CODES:
        return Violation(PROTOCOL_ERROR, "invalid code in a close frame")
    try:
        payload[2:].decode()
    except UnicodeDecodeError:
        return Violation(CloseCode.INVALID_TEXT, "the close reason is not valid UTF-8")
    return None
