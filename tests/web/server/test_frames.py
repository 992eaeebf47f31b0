"""RFC 6455 frames: incremental parsing and protocol violations."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.web.raw_sockets import frame, unmask
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_frames import text_frame
from zmqchat.web.server.frames import (
    MAX_FRAGMENTS,
    PROTOCOL_ERROR,
    FrameReader,
    Opcode,
    Violation,
)

MAX = 1000


def reader(max_bytes: int = MAX) -> FrameReader:
    """A reader as a server makes it."""
    return FrameReader(unmask, max_bytes)


texts = st.lists(st.binary(max_size=300), max_size=8)


@given(texts, st.lists(st.integers(1, 40), max_size=20))
def test_messages_survive_any_split_of_the_stream(payloads: list[bytes], cuts: list[int]) -> None:
    """However the bytes arrive, the messages come out complete and in order."""
    stream = b"".join(frame(payload) for payload in payloads)
    pieces, rest = [], stream
    for cut in cuts:
        pieces.append(rest[:cut])
        rest = rest[cut:]
    received = []
    frames = reader()
    for piece in [*pieces, rest]:
        received += frames.feed(piece)
    assert received == payloads


def test_fragments_are_reassembled_around_a_ping() -> None:
    """A control frame may arrive between the fragments of a message."""
    stream = frame(b"he", fin=False) + frame(b"!", 0x9) + frame(b"llo", 0x0)
    assert reader().feed(stream) == [(Opcode.PING, b"!"), b"hello"]


@pytest.mark.parametrize(
    ("stream", "code"),
    [
        (b"\x81\x02hi", PROTOCOL_ERROR),  # not masked
        (frame(b"x", 0x41), PROTOCOL_ERROR),  # a reserved bit
        (frame(b"x", 0x3), PROTOCOL_ERROR),  # a reserved opcode
        (frame(b"x", 0x0), PROTOCOL_ERROR),  # nothing to continue
        (frame(b"a", fin=False) + frame(b"b"), PROTOCOL_ERROR),  # unfinished message
        (frame(b"x", 0x9, fin=False), PROTOCOL_ERROR),  # a fragmented ping
        (frame(b"x" * 126, 0x9), PROTOCOL_ERROR),  # a long ping
        (frame(b"x", 0x2), CloseCode.UNSUPPORTED_DATA),
        (frame(b"x" * (MAX + 1)), CloseCode.TOO_BIG),
        (frame(b"x" * MAX, fin=False) + frame(b"x", 0x0), CloseCode.TOO_BIG),
        (b"\x81\xff\xff\xff\xff\xff\xff\xff\xff\xff", CloseCode.TOO_BIG),  # header alone
        (frame(b"", fin=False) + frame(b"", 0x0, fin=False) * MAX_FRAGMENTS, CloseCode.TOO_BIG),
        (frame(b"\x03", 0x8), PROTOCOL_ERROR),  # half a code
        (frame(b"\x03\xed", 0x8), PROTOCOL_ERROR),  # 1005 means "no code" and is never sent
        (frame(b"\x13\x88", 0x8), PROTOCOL_ERROR),  # 5000
        (frame(b"\x03\xe8\xff", 0x8), CloseCode.INVALID_TEXT),
    ],
)
def test_invalid_frames_are_violations(stream: bytes, code: int) -> None:
    """The last item received carries the close code."""
    last = reader().feed(stream)[-1]
    assert isinstance(last, Violation)
    assert last.code == code


@pytest.mark.parametrize("payload", [b"", b"\x03\xe8", b"\x0f\xa1\xc3\xa9t\xc3\xa9"])
def test_close_frames_are_passed_through(payload: bytes) -> None:
    """With no code, a standard code, or an application code and a reason."""
    assert reader().feed(frame(payload, 0x8)) == [(Opcode.CLOSE, payload)]


def test_messages_before_a_violation_are_kept() -> None:
    """Even when they arrive in the same chunk."""
    received = reader().feed(frame(b"good") + frame(b"bad", 0x2))
    assert received[0] == b"good"
    assert isinstance(received[1], Violation)


@given(st.binary(max_size=400))
def test_any_bytes_are_read_or_refused(data: bytes) -> None:
    """Random bytes never raise."""
    reader().feed(data)


@pytest.mark.parametrize("size", [0, 125, 126, 65535, 65536])
def test_server_frame_encodes_its_length(size: int) -> None:
    """Covers all three length encodings."""
    payload = b"x" * size
    framed = text_frame(payload)
    assert framed[0] == 0x81
    assert framed.endswith(payload)
    assert len(framed) - size == (2 if size < 126 else 4 if size < 65536 else 10)
