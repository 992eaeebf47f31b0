"""Mesh frames: round trips and malformed input."""

import dataclasses
import tracemalloc
import zlib

import msgspec
import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from zmqchat.errors import BadFrame
from zmqchat.protocol.mesh_codec import (
    COMPRESS_OVER_BYTES,
    DROP_REASONS,
    MAX_FRAME_BYTES,
    TOPIC_CHAT,
    TOPIC_HEARTBEAT,
    TOPIC_PRESENCE,
    TOPIC_TAKEOVER,
    Codec,
    cluster_tag,
    node_topic,
)
from zmqchat.protocol.mesh_frames import (
    MAX_CHUNKS,
    MAX_INTERVAL_MS,
    MAX_RELAYS,
    AccountChanged,
    Audience,
    ChatFrame,
    ChatKind,
    Control,
    DatabaseChanged,
    Delta,
    Header,
    Heartbeat,
    NodeState,
    Probe,
    ProbeAck,
    SessionEntry,
    Snapshot,
    Suspicion,
    SyncRequest,
    Takeover,
    uses_chat_sockets,
)

MIB = 1024 * 1024

u64 = st.integers(0, 2**64 - 1)
nodes = st.integers(1, 1023)
names = st.text(st.characters(exclude_categories=["Cs"]), max_size=64)
entries = st.builds(SessionEntry, u64, names, st.booleans())
# Bodies that compress and bodies that do not, around the threshold.
bodies = st.one_of(
    st.binary(max_size=300),
    st.builds(bytes.__mul__, st.binary(min_size=1, max_size=9), st.integers(0, 2000)),
    st.binary(min_size=COMPRESS_OVER_BYTES - 2, max_size=COMPRESS_OVER_BYTES + 2),
)
chats = st.builds(
    ChatFrame,
    st.sampled_from(ChatKind),
    st.sampled_from(Audience),
    names,
    u64,
    bodies,
    st.booleans(),
)
controls: st.SearchStrategy[Control] = st.one_of(
    st.builds(
        Heartbeat,
        st.integers(0, MAX_INTERVAL_MS),
        u64,
        u64,
        u64,
        st.sampled_from(NodeState),
        u64,
        u64,
        st.lists(st.tuples(nodes, u64, u64, u64), max_size=MAX_RELAYS),
    ),
    st.builds(Delta, u64, u64, st.lists(entries, max_size=20), st.lists(u64, max_size=20)),
    st.builds(Snapshot, u64, u64, st.integers(1, MAX_CHUNKS), st.lists(entries, max_size=20)),
    st.builds(SyncRequest, u64, u64),
    st.builds(Probe, u64, st.booleans()),
    st.builds(ProbeAck, u64, st.booleans()),
    st.builds(Suspicion, nodes, u64, u64),
    st.builds(Takeover, names, u64, names),
    st.builds(AccountChanged),
    st.builds(DatabaseChanged, st.text(max_size=40)),
)


@dataclasses.dataclass(frozen=True)
class Sent:
    """A frame of node 7, with its content."""

    frame: bytes
    event: ChatFrame | Control


def _sent(event: ChatFrame | Control) -> Sent:
    codec = Codec("c", 7, 3)
    if isinstance(event, ChatFrame):
        return Sent(codec.encode_chat(event), event)
    to_node = None if isinstance(event, Heartbeat | Delta | Suspicion) else 1
    return Sent(codec.encode_control(event, to_node), event)


frames = st.builds(_sent, st.one_of(chats, controls))


def _reader() -> Codec:
    return Codec("c", 1, 1)


def _refused(frame: bytes) -> str:
    """Why a frame is refused."""
    with pytest.raises(BadFrame) as caught:
        _reader().decode(frame)
    assert caught.value.reason in DROP_REASONS
    return caught.value.reason


def _decode_or_refuse(frame: bytes) -> tuple[Header, ChatFrame | Control] | None:
    try:
        return _reader().decode(frame)
    except BadFrame as bad:
        reason = bad.reason
    assert reason in DROP_REASONS
    return None


# -- round trips --------------------------------------------------------------------------------


@given(st.lists(chats, min_size=1, max_size=5), nodes, u64)
def test_chat_frame_round_trip(events: list[ChatFrame], node: int, incarnation: int) -> None:
    """Frames are numbered consecutively, except for typing."""
    writer, reader = Codec("c", node, incarnation), Codec("c", node % 1023 + 1, 1)
    counted = 0
    for event in events:
        lasts = event.kind is not ChatKind.TYPING
        counted += lasts
        frame = writer.encode_chat(event)
        assert frame.startswith(TOPIC_CHAT)
        assert reader.decode(frame) == (Header(node, incarnation, counted * lasts), event)
    assert (writer.chat_oseq, writer.control_oseq) == (counted, 0)


@given(st.lists(controls, min_size=1, max_size=5), nodes, u64)
def test_control_frame_round_trip(events: list[Control], node: int, incarnation: int) -> None:
    """Control frames are numbered separately."""
    writer, reader = Codec("c", node, incarnation), Codec("c", node % 1023 + 1, 1)
    for number, event in enumerate(events, start=1):
        frame = writer.encode_control(event, to_node=reader.node)
        assert frame.startswith(node_topic(reader.node, via_chat_link=uses_chat_sockets(event)))
        assert reader.decode(frame) == (Header(node, incarnation, number), event)
    assert (writer.chat_oseq, writer.control_oseq) == (0, len(events))


def test_broadcast_topics() -> None:
    codec = Codec("c", 7, 3)
    assert codec.encode_control(Heartbeat(1, 1, 1, 1, NodeState.UP, 1)).startswith(TOPIC_HEARTBEAT)
    assert codec.encode_control(Delta(1, 2, [], [])).startswith(TOPIC_PRESENCE)
    assert codec.encode_control(Takeover("u1", 2, "s")).startswith(TOPIC_TAKEOVER)


@given(nodes, nodes)
def test_no_node_topic_is_prefix_of_another(one: int, other: int) -> None:
    """Subscriptions match by prefix: node 1 must not receive frames for node 10."""
    assert node_topic(one).startswith(node_topic(other)) == (one == other)


@given(frames)
def test_own_frames_are_ignored(sent: Sent) -> None:
    """A forwarder echoes frames to their origin."""
    assert Codec("c", 7, 3).decode(sent.frame) is None


@given(frames)
def test_frames_of_another_incarnation_with_the_own_number_are_decoded(sent: Sent) -> None:
    """They come from a copy of this node, which must be reported."""
    assert Codec("c", 7, 999).decode(sent.frame) is not None


@pytest.mark.parametrize("size", [0, 1, COMPRESS_OVER_BYTES, COMPRESS_OVER_BYTES + 1])
def test_only_bodies_above_threshold_are_compressed(size: int) -> None:
    frame = _sent(ChatFrame(ChatKind.MESSAGE, Audience.ALL, "c", 1, b"x" * size)).frame
    assert (len(frame) < size) == (size > COMPRESS_OVER_BYTES)


@given(st.integers(0, 5), st.binary(min_size=1, max_size=9))
def test_bodies_up_to_the_limit_pass(below: int, pattern: bytes) -> None:
    """Just below and at the limit, compressed."""
    body = (pattern * MAX_FRAME_BYTES)[: MAX_FRAME_BYTES - below]
    sent = _sent(ChatFrame(ChatKind.MESSAGE, Audience.ALL, "c", 1, body))
    decoded = _reader().decode(sent.frame)
    assert decoded is not None
    assert decoded[1] == sent.event


def test_oversized_body_is_rejected_and_uses_no_oseq() -> None:
    codec = Codec("c", 7, 3)
    with pytest.raises(ValueError, match=f"{MAX_FRAME_BYTES + 1} bytes exceeds {MAX_FRAME_BYTES}"):
        codec.encode_chat(
            ChatFrame(ChatKind.MESSAGE, Audience.ALL, "c", 1, bytes(MAX_FRAME_BYTES + 1))
        )
    long_name = SessionEntry(1, "x" * MAX_FRAME_BYTES, is_agent=False)
    with pytest.raises(ValueError, match=f"exceeds {MAX_FRAME_BYTES}"):
        codec.encode_control(Snapshot(1, 0, 1, [long_name]), to_node=1)
    assert (codec.chat_oseq, codec.control_oseq) == (0, 0)


# -- malformed input ----------------------------------------------------------------------------


@given(st.binary(max_size=400))
def test_random_bytes_are_rejected(noise: bytes) -> None:
    _refused(noise)


@given(
    st.sampled_from([TOPIC_CHAT, TOPIC_HEARTBEAT, node_topic(1)]), st.integers(0, 6), st.binary()
)
def test_random_body_after_valid_header_is_rejected_or_decoded(
    topic: bytes, frame_type: int, noise: bytes
) -> None:
    header = b"\x01" + bytes([frame_type, noise[0] if noise else 0, 0])
    tag = cluster_tag("c").to_bytes(4, "big")
    _decode_or_refuse(topic + header + tag + b"\0\7" + bytes(16) + noise)


@given(frames, st.data())
def test_truncated_frame_is_rejected_or_has_shorter_chat_body(
    sent: Sent, data: st.DataObject
) -> None:
    length = data.draw(st.integers(0, len(sent.frame) - 1))
    decoded = _decode_or_refuse(sent.frame[:length])
    if decoded is not None:
        event = decoded[1]
        assert isinstance(event, ChatFrame)
        assert isinstance(sent.event, ChatFrame)
        assert sent.event.body.startswith(event.body)
        assert len(event.body) < len(sent.event.body)


@given(frames, st.data())
def test_flipped_bits_are_rejected_or_decoded(sent: Sent, data: st.DataObject) -> None:
    flipped = bytearray(sent.frame)
    for place in data.draw(st.lists(st.integers(0, 8 * len(flipped) - 1), min_size=1, max_size=4)):
        flipped[place // 8] ^= 1 << place % 8
    _decode_or_refuse(bytes(flipped))


@given(frames, st.binary(min_size=1, max_size=20))
def test_trailing_bytes_in_control_frame_are_rejected(sent: Sent, tail: bytes) -> None:
    """They cannot be detected after an uncompressed chat body."""
    if isinstance(sent.event, ChatFrame) and len(sent.event.body) <= COMPRESS_OVER_BYTES:
        return
    assert _refused(sent.frame + tail) in {"malformed", "too_large"}


@given(frames, st.integers(0, 255).filter(lambda version: version != 1))
def test_other_version_is_rejected_before_parsing(sent: Sent, version: int) -> None:
    place = sent.frame.index(b"/", 2 if sent.frame.startswith(b"n/") else 0) + 1
    frame = sent.frame[:place] + bytes([version]) + sent.frame[place + 1 :]
    assert _refused(frame) == "version"


@given(chats, names.filter(lambda name: name != "c"))
@example(ChatFrame(ChatKind.MESSAGE, Audience.ALL, "c", 1, b""), "C")
def test_other_cluster_is_rejected(event: ChatFrame, cluster: str) -> None:
    assert _refused(Codec(cluster, 7, 3).encode_chat(event)) == "cluster"


PLAIN = _sent(ChatFrame(ChatKind.MESSAGE, Audience.ALL, "customer", 1, b"{}")).frame
BEAT = _sent(Heartbeat(500, 1, 1, 0, NodeState.UP, 0)).frame
_HEADER_END = len(TOPIC_CHAT) + 26


def _with(frame: bytes, place: int, value: bytes) -> bytes:
    return frame[:place] + value + frame[place + len(value) :]


@pytest.mark.parametrize(
    ("frame", "reason"),
    [
        (b"", "truncated"),
        (b"n/1", "truncated"),
        (b"n/" + b"1" * 1000, "truncated"),
        (PLAIN[:_HEADER_END], "truncated"),
        (_with(PLAIN, 3, b"\x00"), "type"),
        (_with(PLAIN, 3, b"\x63"), "type"),
        (_with(PLAIN, 3, b"\x02"), "malformed"),  # a chat body labelled as a beat
        (_with(PLAIN, _HEADER_END, b"\x63"), "type"),  # kind
        (_with(PLAIN, _HEADER_END, b"\x06"), "type"),  # the next kind, of a newer node
        (_with(PLAIN, _HEADER_END + 1, b"\x63"), "type"),  # audience
        (_with(PLAIN, _HEADER_END + 1, b"\x03"), "type"),  # the next audience
        (_with(PLAIN, _HEADER_END + 10, b"\xff\xff"), "truncated"),  # wrong name length
        (_with(PLAIN, _HEADER_END + 12, b"\xff"), "malformed"),  # the name is not UTF-8
        (_with(PLAIN, 4, b"\x01"), "malformed"),  # falsely flagged as compressed
        (_with(BEAT, 4, b"\x01"), "malformed"),
        (BEAT[:_HEADER_END], "malformed"),
        (BEAT[:_HEADER_END] + b"\xdd\xff\xff\xff\xff", "malformed"),  # 4,294,967,295 elements
        (BEAT[:_HEADER_END] + b"\x91" * 100_000, "malformed"),  # deeply nested
        (BEAT[:_HEADER_END] + b"\x96\xff\x01\x01\x01\x00\x01", "malformed"),  # a negative interval
        (BEAT[:_HEADER_END] + b"\x96\x01\x01\x01\x01\x63\x01", "malformed"),  # an unknown state
        (PLAIN + bytes(MAX_FRAME_BYTES), "too_large"),
    ],
)
def test_drop_reason_matches_defect(frame: bytes, reason: str) -> None:
    """Operators count dropped frames by reason."""
    assert _refused(frame) == reason


# -- memory --------------------------------------------------------------------------------------


def _peak_bytes(frame: bytes) -> int:
    """Return the peak memory for decoding a frame, excluding the frame."""
    tracemalloc.start()
    try:
        _decode_or_refuse(frame)
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def _compressed(frame: bytes, body: bytes) -> bytes:
    return _with(frame, 4, b"\x01") + zlib.compress(body)


@pytest.mark.parametrize("frame", [PLAIN[:-2], BEAT[:_HEADER_END]], ids=["chat", "control"])
def test_compression_bomb_is_not_inflated(frame: bytes) -> None:
    bomb = _compressed(frame, bytes(32 * MIB))
    assert _refused(bomb) == "too_large"
    assert _peak_bytes(bomb) < 4 * MIB


@pytest.mark.parametrize("tail", [zlib.compress(bytes(32 * MIB)), b"x"], ids=["bomb", "byte"])
def test_trailing_bytes_after_compressed_body_are_rejected(tail: bytes) -> None:
    frame = _compressed(PLAIN[:-2], b"{}") + tail
    assert _refused(frame) == "malformed"
    assert _peak_bytes(frame) < 4 * MIB


@pytest.mark.parametrize(
    "body",
    [
        b"\xdd\xff\xff\xff\xff" + bytes(1000),
        b"\xdf\xff\xff\xff\xff" + bytes(1000),
        b"\x94\x00\x00\x01\xdd\xff\xff\xff\xff" + b"\x93\x00\xa0\xc2" * 1000,
        b"\x94\x00\x00\x01\xdd\x00\x01\xf0\x00" + b"\x93\x00\xa0\xc2" * 0x1F000,
        b"\x94\x00\x00\x01\x91\x93\x00\xdb\xff\xff\xff\xff",
        b"\x91" * MAX_FRAME_BYTES,
    ],
    ids=["array", "map", "sessions that lie", "sessions that are there", "name", "nesting"],
)
def test_control_body_memory_is_bounded(body: bytes) -> None:
    """Forged lengths allocate nothing, and the largest valid list stays within bounds."""
    snapshot = _with(_sent(Snapshot(1, 0, 1, [])).frame, 0, b"n/1/")
    start = len(snapshot) - len(msgspec.msgpack.encode(Snapshot(1, 0, 1, [])))
    assert _peak_bytes(snapshot[:start] + body) < 32 * MIB
